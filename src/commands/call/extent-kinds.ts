/**
 * What a command reads or removes. `value`: all of the first argument's value, or as much as `LIMIT` lets it. `range`: from the rank in
 * argument 2 to that in argument 3, unless options make them something else. `bytes`: every byte of the first argument's value. `end`: the bytes
 * of the list's element at one end. `excess`: what a stream has beyond the length in its options. `count`: as many elements as argument 2 says.
 * `all`: all values of all its keys. `counted`: as many elements of its keys as the option COUNT says.
 * `script`: what the script does that argument 1
 * names by its digest, `scriptText`: by its text, and `function`: what the function of that name does.
 */
export const Extent = {
  unknown: 0, value: 1, range: 2, bytes: 3, end: 4, excess: 5, count: 6, all: 7, counted: 8, script: 9, scriptText: 10, function: 11,
} as const;
export type Extent = (typeof Extent)[keyof typeof Extent];
