/** How `tessera benchmark` divides hosts that the tests do not have. */
import { expect, test } from 'vitest';
import { contestantsOf } from '../../../../src/cli/benchmark/contestants.ts';
import { type Cpu, type Host, planFor } from '../../../../src/cli/benchmark/plan.ts';

function hostOf(cores: number, cpu: (id: number) => Partial<Cpu> = () => ({})): Host {
  const cpus = Array.from({ length: cores }, (_, id) => ({ id, socket: 0, core: id, busy: 0, ...cpu(id) }));
  return { cpus, cores, freeBytes: 2 ** 40 };
}

test.each([
  [1, [1]],
  [2, [1, 2]],
  [4, [1, 2, 4]],
  [12, [1, 2, 4, 6]],
  [64, [1, 2, 4, 8, 16, 32]],
  [384, [1, 4, 16, 32, 64, 128]],
])('%i cores are measured at %j', (cores, coreCounts) => {
  expect(planFor(hostOf(cores))).toMatchObject({ coreCounts, notes: [] });
});

test('servers and load generator get a socket each, and hyperthreads come last', () => {
  const { serverCpus, generatorCpus, notes } = planFor(hostOf(64, (id) => ({ socket: id % 2, core: id % 32 })));
  expect(serverCpus).toEqual(Array.from({ length: 32 }, (_, i) => 2 * i));
  expect(generatorCpus).toEqual(serverCpus.map((id) => id + 1));
  expect(notes).toEqual([expect.stringContaining('more than 16 cores use hyperthreads')]);
});

test('under a quota it takes as many idle physical cores as are paid for', () => {
  const host = { ...hostOf(64, (id) => ({ core: id >> 1, busy: id < 20 ? 1 : 0 })), cores: 8 };
  expect(planFor(host)).toMatchObject({
    serverCpus: [20, 22, 24, 26],
    generatorCpus: [28, 30, 32, 34],
    notes: ["A CPU quota allows 8 of this host's 64 cores."],
  });
  expect(() => planFor(host, [16, 1])).toThrow('cannot measure 16 cores: this process may use 8');
});

test('little memory shortens the default list, and fails a given one', () => {
  const host = { ...hostOf(64), freeBytes: 2 ** 31 };
  expect(planFor(host)).toMatchObject({ coreCounts: [1, 2, 4], notes: [expect.stringContaining('stops at 4 cores')] });
  expect(() => planFor(host, [1, 32])).toThrow('of memory');
  expect(() => planFor({ ...host, freeBytes: 2 ** 28 })).toThrow('it needs about 860');
});

test('the peer also gets I/O threads, but never on cores of the load generator', () => {
  const contestants = contestantsOf(planFor(hostOf(4)), { product: 'Redis', version: '7.0.15', program: 'peer' });
  expect(contestants.map(({ name, sharesCores, directives }) => [name, sharesCores, directives['io-threads']])).toEqual(
    [
      ['Tessera, 1 core', false, 1],
      ['Tessera, 2 cores', false, 2],
      ['Tessera, 4 cores', true, 4],
      ['Redis 7.0.15, 1 core', false, undefined],
      ['Redis 7.0.15, 2 cores', false, 2],
    ],
  );
});
