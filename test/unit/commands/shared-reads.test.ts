/** Reads that share a shard's lock must not write to its memory, whatever the encoding of their value. */
import { expect, it } from 'vitest';
import { sharesLock } from '../../../src/commands/table/command.ts';
import { flagsOf, fullNames } from '../../../src/commands/table/table.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { CommandBench } from './command-bench.ts';
import { commandsOf, largeSize, ofAnyType, values } from './shared-examples.ts';

it('has an example of each', () => {
  const tested = Object.values(values).flatMap(([, reads]) => commandsOf(`${reads},${ofAnyType}`));
  const shared = fullNames.filter((_, id) => (flagsOf[id]! & sharesLock) !== 0);
  expect(shared.filter((name) => !tested.some((words) => words[0] === name))).toEqual([]);
  expect(shared).toEqual(expect.arrayContaining(['get', 'mget', 'hgetall', 'zrange', 'exists']));
});

/** The whole arena is compared, so it has no head start. */
const makeArena = () => Arena.create({ initialBytes: 2 ** 20, maxBytes: 2 ** 23 });

it.each(Object.entries(values))('leaves the memory of a small and a large %s as it is', (_, [writes, reads]) => {
  for (const size of [3, largeSize]) {
    const bench = new CommandBench({ makeArena, limits: { listMaxListpackSize: 8, listCompressDepth: 1 } });
    for (let i = 0; i < size; i++) for (const words of commandsOf(writes.replaceAll('#', `${i}`))) bench.run(words);
    const { arena } = bench.keyspaces[0]!;
    // The bench closes the last written collection before each command.
    arena.open(0);
    const before = Buffer.from(arena.u8);
    for (const words of commandsOf(`${reads},${ofAnyType}`)) {
      expect(bench.run(words)).not.toMatch(/^-/);
      expect(before.equals(arena.u8), `${words.join(' ')} of ${size}`).toBe(true);
    }
  }
});
