/** Adds a number to a short ascending list. Unlike `sort` and `splice`, it allocates nothing. */
export function insertSorted(numbers: number[], added: number): void {
  let at = numbers.push(added) - 1;
  for (; at > 0 && numbers[at - 1]! > added; at--) numbers[at] = numbers[at - 1]!;
  numbers[at] = added;
}
