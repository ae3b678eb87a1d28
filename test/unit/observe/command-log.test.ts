/** The order of a command log, whose entries come from several threads. */
import { expect, it } from 'vitest';
import { CommandLog } from '../../../src/observe/command-log.ts';

const client = { address: '', name: '', user: '' };

function makeLog(firstRank = 0) {
  const log = new CommandLog('slow', { 'slowlog-log-slower-than': 0, 'slowlog-max-len': 4 } as never);
  const add = (...places: number[]) => {
    for (const at of places)
      log.add(0, at, { id: 0, args: [], lengths: [], argc: 0, rank: (firstRank + at) | 0 }, client);
  };
  return { add, read: () => log.newest(-1).map(({ id, figure }) => `id ${id}: command ${figure}`) };
}

it.each([0, 2 ** 31 - 3])('has the newest commands in their order, however they arrive, from rank %i', (firstRank) => {
  const { add, read } = makeLog(firstRank);
  add(3, 5, 1, 4, 2, 0);
  expect(read().map((line) => line.at(-1))).toEqual(['5', '4', '3', '2']);
  expect(read().map((line) => line.slice(0, 4))).toEqual(['id 5', 'id 4', 'id 3', 'id 2']);
});

it('changes no id that has been read', () => {
  const { add, read } = makeLog();
  add(1);
  expect(read()).toEqual(['id 0: command 1']);
  add(2, 0);
  expect(read()).toEqual(['id 2: command 2', 'id 1: command 0', 'id 0: command 1']);
});
