/** The load that `tessera benchmark --like` makes of a profile. */
import { expect, test } from 'vitest';
import type { Command, Load } from '../../../../src/benchmark/loads.ts';
import { imitate, type Imitation } from '../../../../src/cli/benchmark/imitation.ts';
import type { Profile, Shape } from '../../../../src/cli/benchmark/profile.ts';

const shape: Shape = { type: 'string', nameBytes: 30, elementCount: 1, elementBytes: 333, expires: true };

function like(calls: Record<string, number>, own: Partial<Profile> = {}): Imitation {
  const usual = { name: 'a:1', shapes: [shape], keyCount: 500, clientCount: 1, missShare: 0, hasAof: false };
  return imitate({ ...usual, calls: new Map(Object.entries(calls)), ...own });
}

function commandsOf(load: Load): Command[] {
  return Array.from({ length: 30_000 }, (_, i) => load.exchange(i)).flat();
}

test('commands keep their proportions and sizes, also with transactions and blocking pops', () => {
  const calls = { get: 40, set: 20, lpush: 12, brpop: 8, multi: 10, exec: 10 };
  const { load, missedShare } = like(calls);
  const commands = commandsOf(load);
  const byName = Map.groupBy(commands, ([name]) => String(name).toLowerCase());
  for (const [name, percent] of Object.entries(calls)) {
    expect(Math.abs((100 * byName.get(name)!.length) / commands.length - percent)).toBeLessThan(1);
  }
  expect(byName.get('set')![0]).toEqual(['SET', expect.stringMatching(/^.{30}$/), 'v'.repeat(333), 'EX', 86_400]);
  expect(missedShare).toBe(0);
});

test('it tells what it cannot imitate, and leaves administration out', () => {
  const { notes } = like({ get: 50, evalsha: 20, lpush: 10, brpop: 20, info: 900, 'config|get': 7 });
  expect(notes[0]).toBe('Of the commands, 30% cannot be imitated: EVALSHA 20%, BRPOP 10%.');
  expect(() => like({ info: 3, activity: 9, 'sentinel|masters': 5 })).toThrow('has no calls by applications');
  expect(() => like({ publish: 3 })).toThrow('has only PUBLISH 100%');
  expect(() => like({ ping: 1 })).toThrow('has only PING 100%');
});

test('a huge server gives a small data set, and the notes say so', () => {
  const { notes } = like({ get: 1 }, { keyCount: 1e9, shapes: [{ ...shape, elementBytes: 5e8 }] });
  expect(notes.join(' ')).toMatch(/cut to 1 MB.* 64 string keys in the place of about 1000000000/);
});

test('every list that grows is also trimmed', () => {
  const commands = commandsOf(like({ rpush: 1 }, { shapes: [{ ...shape, type: 'list' }] }).load);
  const keysOf = (wanted: string) => new Set(commands.filter(([name]) => name === wanted).map(([, key]) => key));
  expect(keysOf('RPUSH').size).toBeGreaterThan(50);
  expect(keysOf('LTRIM')).toEqual(keysOf('RPUSH'));
});

test('a server that gives no sample is imitated with its number of keys, and an empty one with a few', () => {
  expect(like({ get: 1, hget: 1 }, { shapes: [], keyCount: 500 }).load.fill()).toHaveLength(500);
  expect(like({ get: 1 }, { shapes: [], keyCount: 0 }).load.fill()).toHaveLength(10);
});

test('pops go to the lists that get pushes', () => {
  const commands = commandsOf(like({ rpush: 1, lpop: 1 }, { shapes: [{ ...shape, type: 'list' }] }).load).slice(1000);
  const keysOf = (wanted: string) => new Set(commands.filter(([name]) => name === wanted).map(([, key]) => key));
  expect(keysOf('LPOP')).toEqual(keysOf('RPUSH'));
});
