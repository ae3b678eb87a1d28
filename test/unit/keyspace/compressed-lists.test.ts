/** Lists under list-compress-depth, beside the same lists without it. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { slotOfKey } from '../../../src/base/slot-of-key.ts';
import { valueAddress } from '../../../src/keyspace/entry.ts';
import { expandedBytes } from '../../../src/keyspace/expanded-bytes.ts';
import { isCompressed } from '../../../src/structures/list-chunk.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { StrictArena } from '../memory/strict-arena.ts';

const seed = Number(process.env['TEST_SEED'] ?? 81);
const elementOf = (number: number): string => `element ${number} `.repeat(number === 40 ? 1000 : 12);

function benchOf(listCompressDepth: number, chunkCount = 0): CommandBench {
  const bench = new CommandBench({ limits: { listCompressDepth, listMaxListpackSize: 4 }, makeArena: (size) => new StrictArena(size) });
  for (let i = 0; i < chunkCount * 4; i++) bench.run(['RPUSH', 'a', elementOf(i)]);
  return bench;
}

function entryOf({ keyspaces }: CommandBench, key: string): number {
  return keyspaces[0]!.find(0, slotOfKey(key), Buffer.from(key), 0, key.length);
}

/** Returns a `z` for each compressed chunk, and a dot for each other one. */
function formOf(bench: CommandBench, key = 'a'): string {
  const { arena, lists } = bench.keyspaces[0]!;
  let form = '';
  lists.quicklists.each(valueAddress(arena, entryOf(bench, key)), (chunk) => { form += isCompressed(arena.i32, chunk) ? 'z' : '.'; });
  return form;
}

describe('list-compress-depth', () => {
  it.each([[0, '......'], [1, '.zzzz.'], [2, '..zz..'], [3, '......']])('of %d leaves the chunks %s', (depth, form) => {
    const bench = benchOf(depth, 6);
    for (let i = 0; i < 24; i++) bench.run(['LPUSH', 'left', elementOf(i)]);
    const dump = bench.runBytes('DUMP a');
    bench.run(['RESTORE', 'restored', '0', dump.subarray(dump.indexOf('\n') + 1, -2)]);
    bench.run('COPY a copied');
    bench.run('LRANGE a 0 -1');
    bench.run(['LSET', 'a', '9', elementOf(99)]);
    bench.run(['LREM', 'a', '0', elementOf(13)]);
    bench.run(['LINSERT', 'a', 'AFTER', elementOf(12), elementOf(98)]);
    expect(['a', 'left', 'restored', 'copied'].map((key) => formOf(bench, key))).toEqual([form, form, form, form]);
    expect(expandedBytes(bench.keyspaces[0]!, entryOf(bench, 'a'))).toBeGreaterThan(24 * elementOf(0).length);
    bench.checkAndFlush();
  });

  it('lets elements be popped and trimmed when the arena is full', () => {
    const [bench, plain] = [benchOf(1, 6), benchOf(0, 6)];
    bench.keyspaces[0]!.arena.tryAlloc = () => 0;
    expect(bench.run(['LREM', 'a', '0', elementOf(13)])).toMatch(/^-OOM/);
    for (const line of ['LTRIM a 5 -6', 'LPOP a', 'RPOP a', 'LRANGE a 0 -1', 'DUMP a', 'LPOP a 11', 'LRANGE a 0 -1']) {
      expect(bench.run(line)).toBe(plain.run(line));
    }
    bench.checkAndFlush();
  });

  it(`changes no reply to random commands (TEST_SEED=${seed})`, () => {
    const random = new Random(seed);
    const [bench, plain] = [benchOf(1, 10), benchOf(0, 10)];
    const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)]!;
    const element = (): string => elementOf(random.below(41));
    const index = (): number => random.below(60) - 30;
    for (let i = 0; i < sized(500, 40_000); i++) {
      const key = pick('a', 'b');
      const words = pick<(string | number)[]>(
        [pick('LPUSH', 'RPUSH'), key, ...Array.from({ length: 1 + random.below(24) }, element)], [pick('LPOP', 'RPOP'), key, random.below(12)],
        ['LINSERT', key, pick('BEFORE', 'AFTER'), element(), element()], ['LSET', key, index(), element()], ['LREM', key, pick(-2, 0, 1), element()],
        ['LTRIM', key, random.below(7), -1 - random.below(7)], ['LMOVE', key, 'a', pick('LEFT', 'RIGHT'), pick('LEFT', 'RIGHT')],
        ['LRANGE', key, index(), index()], ['LINDEX', key, index()], ['LPOS', key, element(), 'RANK', pick(-1, 2)], ['DUMP', key],
        pick(['SORT', key, 'ALPHA'], ['SORT', 'a', 'ALPHA', 'STORE', 'b'], ['COPY', 'b', 'a', 'REPLACE'], ['OBJECT', 'ENCODING', key]),
      ).map(String);
      expect(bench.run(words), `command ${i}: ${words[0]}`).toBe(plain.run(words));
      expect(bench.takeEffects().length).toBe(plain.takeEffects().length);
    }
    bench.checkAndFlush();
  });
});
