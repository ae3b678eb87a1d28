/** Rows of a listpack beside a naive model: an array of names, values and keys. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { ArenaFullError } from '../../../src/memory/arena.ts';
import { countListpack } from '../../../src/structures/listpack-check.ts';
import { ListpackRows } from '../../../src/structures/listpack-rows.ts';
import { ListpackValue } from '../../../src/structures/listpack-value.ts';
import { Listpack } from '../../../src/structures/listpack.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';
import { FailingArena } from './failing-arena.ts';

interface Row {
  readonly name: string;
  readonly value: string;
  readonly key: number;
}

const names = Array.from({ length: 150 }, (_, i) => [`${i - 40}`, `name:${i}`, 'n'.repeat(Math.max(0, i - 2))][i % 3]!);

it.each([true, false])('rows are found, changed and ordered as in the model (by name: %s)', (isByName) => {
  const random = new Random(seed);
  const arena = FailingArena.make();
  const [listpack, rows] = [new Listpack(arena), new ListpackRows()];
  const baselineBytes = arena.usedBytes;
  // Other writers may keep an integer as text.
  const text = new ListpackValue();
  text.setString(Buffer.from(names[0]!), 0, names[0]!.length);
  let addr = [text, valueOf('v'), valueOf('0')].reduce((at, value) => listpack.append(at, value), listpack.create());
  let model: Row[] = [{ name: names[0]!, value: 'v', key: 0 }];
  for (let round = 0; round < roundsOf(500); round++) {
    const count = 1 + random.below(round % 2 === 0 ? 4 : 80);
    rows.open(arena, addr, 3, count, { keyOf: ({ integer }) => integer, isByName });
    for (let left = count; left > 0; left--) {
      model = change(rows, model, random, names[random.below(names.length)]!, round > 20);
    }
    model.sort((a, b) => a.key - b.key || (isByName ? (a.name < b.name ? -1 : 1) : 0));
    expect(rows.count).toBe(model.length);
    addr = rows.write(arena, listpack);
    expect(elementsOf(arena, listpack, addr)).toEqual(model.flatMap(({ name, value, key }) => [name, value, `${key}`]));
  }
  listpack.free(addr);
  expect(arena.usedBytes).toBe(baselineBytes);
});

it('a full arena refuses rows that have grown, and takes those that have shrunk', () => {
  const arena = FailingArena.make();
  const [listpack, rows] = [new Listpack(arena), new ListpackRows()];
  const addr = ['a', 'b'.repeat(200)].reduce((at, name) => listpack.append(at, valueOf(name)), listpack.create());
  arena.failsAfter = 0;
  rows.open(arena, addr, 1, 1);
  rows.add(valueOf('c'.repeat(2 ** 19)));
  expect(() => rows.write(arena, listpack)).toThrow(ArenaFullError);
  expect(elementsOf(arena, listpack, addr)).toEqual(['a', 'b'.repeat(200)]);
  rows.open(arena, addr, 1, 1);
  rows.remove(rows.find(valueOf('b'.repeat(200))));
  expect(elementsOf(arena, listpack, rows.write(arena, listpack))).toEqual(['a']);
});

/** Does something to the row of a name, and returns the model after it. */
function change(rows: ListpackRows, model: Row[], random: Random, name: string, mayRemove: boolean): Row[] {
  const old = model.find((other) => other.name === name);
  const others = model.filter((other) => other !== old);
  const value = 'v'.repeat(random.below(random.below(5) === 0 ? 200 : 3));
  const key = random.below(5) ** 9;
  const row = rows.find(valueOf(name));
  expect(row < 0 ? undefined : textAt(rows, row, 1)).toBe(old?.value);
  if (old === undefined) {
    const added = rows.add(valueOf(name));
    rows.extend(valueOf(value));
    rows.extend(valueOf(`${key}`));
    rows.move(added, key);
    return [...model, { name, value, key }];
  }
  const kind = random.below(mayRemove ? 3 : 2);
  if (kind === 0) {
    rows.replace(row, 1, valueOf(value));
    return model.map((other) => (other === old ? { ...old, value } : other));
  }
  if (kind === 1) rows.setKey(row, valueOf(`${key}`), key);
  else rows.remove(row);
  return kind === 1 ? [...others, { ...old, key }] : others;
}

function valueOf(text: string): ListpackValue {
  const value = new ListpackValue();
  value.setBytes(Buffer.from(`1${text}1`), 1, text.length);
  return value;
}

function textOf(value: ListpackValue): string {
  const bytes = Buffer.alloc(value.byteLength());
  value.writeBytes(bytes, 0);
  return bytes.toString();
}

function textAt(rows: ListpackRows, row: number, column: number): string {
  const value = new ListpackValue();
  rows.read(row, column, value);
  return textOf(value);
}

function elementsOf({ u8 }: FailingArena, listpack: Listpack, addr: number): string[] {
  expect(countListpack(u8.subarray(addr * 8, addr * 8 + listpack.totalBytes(addr)))).toBe(listpack.count(addr));
  const [texts, value] = [[] as string[], new ListpackValue()];
  for (let p = listpack.first(addr); p !== 0; p = listpack.next(addr, p)) {
    listpack.read(addr, p, value);
    texts.push(textOf(value));
  }
  return texts;
}
