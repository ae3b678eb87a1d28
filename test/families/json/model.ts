/** Random documents as plain values, and what JSON commands do to them. A scalar is its canonical text. */
import type { Random } from '../../../src/base/random.ts';

export type Value = string | Value[] | Map<string, Value>;

/** Where a value is. The root is the only element of an array. */
export interface Spot {
  readonly parent: Value[] | Map<string, Value>;
  readonly key: number | string;
}

const scalars = [
  'null', 'true', 'false', '0', '7', '-1', '1234567', '99999999999999', '-9999999999999', '100000000000000', '-9223372036854775808',
  '18446744073709551615', '0.5', '-0.0', '1e21', '1.5e-7', '0.30000000000000004', '""', '"abcd"', '"abcde"', '"\\"\\\\\\n\\u0001"', '"]},"', '"\xc3\xa9"',
];

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)]!;
}

/** Makes a value of about `size` scalars, so that containers lie on both sides of the length up to which they are text. */
export function randomValue(random: Random, size: number): Value {
  if (size <= 1) return random.below(40) === 0 ? `"${'x\\t'.repeat(random.below(500))}"` : pick(random, [...scalars, [], new Map()]);
  const count = 1 + random.below(size);
  const children = Array.from({ length: count }, () => randomValue(random, random.below(Math.ceil(2 * size / count)) - 1));
  return random.below(2) === 0 ? children : new Map(children.map((child) => [randomName(random), child]));
}

export function randomName(random: Random): string {
  return pick(random, ['a', 'b', '', 'q"', 'long name '.repeat(3)]) + (random.below(3) === 0 ? '' : random.below(200));
}

export function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return `[${value.map(textOf).join(',')}]`;
  return `{${[...value].map(([name, child]) => `${JSON.stringify(name)}:${textOf(child)}`).join(',')}}`;
}

export function valueAt({ parent, key }: Spot): Value {
  return Array.isArray(parent) ? parent[key as number]! : parent.get(key as string)!;
}

export function put({ parent, key }: Spot, value: Value): void {
  if (Array.isArray(parent)) parent[key as number] = structuredClone(value);
  else parent.set(key as string, structuredClone(value));
}

/** Makes a path with names, indexes, wildcards and slices, and returns what it selects. */
export function randomPath(random: Random, holder: Value[]): { path: string; spots: Spot[] } {
  let path = '$';
  let spots: Spot[] = [{ parent: holder, key: 0 }];
  for (let left = random.below(5); left > 0; left--) {
    const children = spots.flatMap((spot) => childrenOf(valueAt(spot)));
    if (children.length === 0) break;
    const { key } = pick(random, children);
    const way = random.below(12);
    const isSlice = way === 1 && typeof key === 'number';
    path += way === 0 ? '[*]' : isSlice ? `[${key}::2]` : `[${JSON.stringify(key)}]`;
    spots = children.filter((child) => way === 0
      || (isSlice ? typeof child.key === 'number' && child.key >= key && (child.key - key) % 2 === 0 : child.key === key));
  }
  return { path, spots };
}

export function remove(spots: readonly Spot[]): void {
  const inOrder = spots.toSorted(({ key: a }, { key: b }) =>
    (typeof a !== typeof b ? (typeof a === 'number' ? -1 : 1) : typeof a === 'number' ? (b as number) - a : Number(a > b) - Number(a < b)));
  for (const { parent, key } of inOrder) {
    if (Array.isArray(parent)) parent.splice(key as number, 1);
    else removeMember(parent, key as string);
  }
}

export function patched(target: Value | undefined, patch: Value): Value {
  if (!(patch instanceof Map)) return patch;
  const object = target instanceof Map ? target : new Map<string, Value>();
  for (const [name, value] of patch) {
    if (value !== 'null') object.set(name, patched(object.get(name), value));
    else if (object.has(name)) removeMember(object, name);
  }
  return object;
}

function childrenOf(parent: Value): Spot[] {
  return typeof parent === 'string' ? [] : [...parent.keys()].map((key) => ({ parent, key }));
}

/** The last member takes the place of the one that goes. */
function removeMember(object: Map<string, Value>, name: string): void {
  const members = [...object];
  members[members.findIndex(([other]) => other === name)] = members.at(-1)!;
  object.clear();
  for (const [other, value] of members.slice(0, -1)) object.set(other, value);
}
