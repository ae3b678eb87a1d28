/**
 * Fields and members whose time is over, on a replica or while clients are paused. Reads leave them where they are,
 * and answer as a primary does, which removes them.
 */
import { describe, expect, test } from 'vitest';
import { Setting } from '../../../../src/channel/control.ts';
import { roundsOf, sized } from '../../../support/long-run.ts';
import { CommandBench } from '../command-bench.ts';

const names = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const sorted = (reply: unknown) => (Array.isArray(reply) ? reply.flat(2).toSorted() : reply);

/** `h` and `s` have `over` elements whose time is over, one that expires later, and `kept` that never do. */
function open(over: number, kept: number, isHeld: boolean) {
  const bench = new CommandBench({ shards: 3 });
  const all = [...names('over', over), 'later', ...names('kept', kept)];
  bench.run(['HSET', 'h', ...all.flatMap((name) => [name, `${name} value`])]);
  bench.run(['SADD', 's', ...all]);
  bench.run('SADD other over0 kept0 else');
  for (const [ms, some] of [
    ['50', names('over', over)],
    ['5000', ['later']],
  ] as const) {
    expect(bench.read(['HPEXPIRE', 'h', ms, 'FIELDS', `${some.length}`, ...some])).toEqual(some.map(() => 1));
    expect(bench.read(['SPEXPIRE', 's', ms, 'MEMBERS', `${some.length}`, ...some])).toEqual(some.map(() => 1));
  }
  bench.takeEffects();
  bench.nowMs += 100;
  if (isHeld) bench.control.settings[Setting.pausedUntilMs] = Infinity;
  return bench;
}

const reads =
  `HGET h over0, HGET h later, HMGET h kept0 over0 later, HEXISTS h over0, HSTRLEN h over0, HLEN h, HGETALL h,
  HKEYS h, HVALS h, HSCAN h 0 COUNT 5000, HPTTL h FIELDS 3 over0 later kept0, HRANDFIELD h 5000 WITHVALUES, SCARD s,
  SISMEMBER s over0, SMISMEMBER s over0 later kept0, SMEMBERS s, SSCAN s 0 COUNT 5000, SRANDMEMBER s 5000,
  SPTTL s MEMBERS 3 over0 later kept0, SINTER s other, SINTER other s, SUNION s other, SDIFF s other, SDIFF other s,
  SINTERCARD 2 s other, SUNIONCARD 2 s other, SDIFFCARD 2 other s, ZUNION 2 s other, ZINTER 2 other s, ZDIFF 2 other s,
  ZINTERCARD 1 s, SORT_RO s ALPHA, SORT_RO s BY nosort, EXISTS h s, TYPE h, TOUCH h s`.split(/,\s+/);

describe.each([
  [3, 5],
  [sized(600, 900), 2],
  [sized(300, 400), sized(300, 400)],
])('with %i elements that are over, and %i that stay', (over, kept) => {
  test('reads answer as if they were removed, and the primary can still extend their time', () => {
    const [held, primary] = [open(over, kept, true), open(over, kept, false)];
    for (const line of reads) expect([line, sorted(held.read(line))]).toEqual([line, sorted(primary.read(line))]);
    expect(held.effects()).toEqual([]);
    const stream = ['HPERSIST h FIELDS 1 over0', 'SPERSIST s MEMBERS 1 over0'];
    held.replay(stream.map((line) => ({ db: 0, words: line.split(' ').map((word) => Buffer.from(word)) })));
    expect([held.read('HGET h over0'), held.read('SISMEMBER s over0')]).toEqual(['over0 value', 1]);
    held.checkAndFlush();
  });

  test.each(['HRANDFIELD h', 'SRANDMEMBER s'])('%s draws only live elements', (command) => {
    const bench = open(over, kept, true);
    const live = new Set(['later', ...names('kept', kept)]);
    for (let round = 0; round < roundsOf(20); round++) {
      expect(live).toContain(bench.read(command));
      for (const count of [1, 2, kept, -1, -2]) {
        const drawn = bench.read(`${command} ${count}`) as string[];
        expect(drawn.filter((name) => live.has(name))).toHaveLength(Math.abs(count));
      }
    }
    expect(new Set(bench.read(`${command} -10000`) as string[])).toEqual(live);
    expect(bench.effects()).toEqual([]);
  });
});

test("a read on a writable replica keeps a hash with its own expiry, though all fields' times are over", () => {
  const bench = new CommandBench();
  bench.run('HSETEX h PX 50 FIELDS 1 f v');
  bench.control.settings[Setting.followsPrimary] = 1;
  bench.control.settings[Setting.pausedUntilMs] = Infinity;
  bench.run('PEXPIRE h 1000');
  bench.nowMs += 100;
  expect([bench.read('HGET h f'), bench.read('DBSIZE')]).toEqual([null, 1]);
  bench.nowMs += 1000;
  expect([bench.read('HGET h f'), bench.read('DBSIZE')]).toEqual([null, 0]);
});

test('PFCOUNT stores its estimate only if the primary sends it', () => {
  const [primary, replica] = [new CommandBench(), new CommandBench()];
  replica.control.settings[Setting.pausedUntilMs] = Infinity;
  primary.run('PFADD k a b c');
  replica.replay(primary.takeEffects());
  expect(replica.read('PFCOUNT k')).toBe(3);
  expect([replica.effects(), replica.dataset()]).toEqual([[], primary.dataset()]);
  primary.run('PFCOUNT k');
  replica.replay(primary.takeEffects());
  expect(replica.dataset()).toEqual(primary.dataset());
});
