/** The sizes that collections and lists of candidates keep are those that a walk over all blocks finds. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { fullNames, rows } from '../../../src/commands/table/table.ts';
import { allDatabases, List } from '../../../src/keyspace/candidates.ts';
import { moveEagerly } from '../../../src/keyspace/key-mover.ts';
import { samples } from '../../families/samples.ts';
import { families, grammarOf, randomCommand } from '../../generator/grammar.ts';
import { Pick } from '../../generator/pick.ts';
import { halfOf, sized } from '../../support/long-run.ts';
import { makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from '../shard/eviction-rig.ts';

/** `@` stands for a key, `#` for a growing number, and `%` for a text of any length. */
const ofAnyType = ['EXPIRE @ 100', 'PERSIST @', 'RENAME @ @', 'COPY @ @ REPLACE', 'MOVE @ 1', 'UNLINK @'];
const ofSeveralKeys: Record<string, string[]> = {
  list: ['RPUSH @ % % %', 'LMOVE @ @ LEFT RIGHT', 'LMOVEM @ @ LEFT LEFT COUNT 3 BULK', 'LRANGE @ 0 -1'],
  set: ['SADD @ % % #', 'SMOVE @ @ %', 'SUNIONSTORE @ @ @', 'SINTERSTORE @ @ @', 'SPOP @ 3', 'SDIFF @ @'],
  zset: ['ZADD @ # % 1 #', 'ZMOVE @ @ MIN COUNT 2', 'ZUNIONSTORE @ 2 @ @', 'ZRANGESTORE @ @ 0 5', 'ZDIFFSTORE @ 2 @ @'],
  hash: ['HSET @ % % # %', 'HPEXPIRE @ 30 FIELDS 2 % %', 'HSETEX @ PX 50 FIELDS 1 # %', 'HLEN @'],
  stream: [
    'XADD @ # f %',
    'XGROUP CREATE @ g 0 MKSTREAM',
    'XREADGROUP GROUP g % STREAMS @ @ > >',
    'XAUTOCLAIM @ g % 0 0',
    'XGROUP DELCONSUMER @ g %',
  ],
  'ReJSON-RL': ['JSON.SET @ $ {"list":["%"],"in":{}}', 'JSON.MSET @ $.a "%" @ $.b ["%"]'],
  'TDIS-TYPE': ['TDIGEST.MERGE @ 2 @ @'],
  'TSDB-TYPE': [
    'TS.CREATERULE @ @ AGGREGATION sum 2',
    'TS.DELETERULE @ @',
    'TS.MADD @ # 1 @ # 2',
    'TS.ALTER @ LABELS a %',
  ],
};
const rounds = sized(8, 200);

/** Runs commands while values move, go cold and are evicted. Returns the most bytes that could go to disk. */
function play(next: (pick: Pick) => readonly string[]): number {
  const { files } = makeColdShards(2 ** 30, 1)[0]!;
  const rig = new EvictionRig('volatile-lru', 1, { coldFilesOf: () => files, limits: { listCompressDepth: 1 } });
  const { bench } = rig;
  const pick = new Pick(new Random(3));
  bench.control.settings[Setting.valueCompression] = 1;
  rig.applySettings();
  let mostBytes = 0;
  for (let round = 0; round < rounds; round++) {
    for (let i = 0; i < 25; i++) {
      bench.nowMs += 5;
      bench.run(next(pick));
    }
    // This compares all sizes with a walk.
    bench.check();
    mostBytes = Math.max(mostBytes, bench.keyspaces[0]!.candidates.bytes(allDatabases, List.move));
    moveEagerly(bench.keyspaces[0]!);
    rig.limitBytes = rig.usedBytes - pick.of([1, 5000]);
    rig.settle();
  }
  bench.checkAndFlush();
  return mostBytes;
}

it.each(halfOf([...Object.keys(families), 'array']))('random commands of the family %s', (family) => {
  const grammar = grammarOf(family);
  const bytes = play((pick) => {
    const command = randomCommand(pick, grammar);
    return isForShard(command) ? command : ['DBSIZE'];
  });
  expect(bytes).toBeGreaterThan(0);
});

function isForShard([name = '', subcommand]: readonly string[]): boolean {
  const names = [name, `${name}|${subcommand}`].map((each) => each.toLowerCase());
  return names.some((each) => (rows[fullNames.indexOf(each)]?.keys.length ?? 0) > 0);
}

it.each(halfOf(Object.keys({ ...samples, ...ofSeveralKeys })))('several keys of the type %s', (type) => {
  const { make = [], change = [], ask = [] } = samples[type] ?? {};
  const lines = [...make, ...change, ...ask, ...(ofSeveralKeys[type] ?? [])];
  let number = 5000;
  const bytes = play((pick) =>
    pick
      .of(pick.chance(0.2) ? ofAnyType : lines)
      .replaceAll('@', () => 'k'.repeat(1 + pick.below(4)))
      .replaceAll('#', () => String((number += 3)))
      .replaceAll('%', () => 'x'.repeat(pick.of([1, 20, 70, 3000])))
      .split(' '),
  );
  expect(bytes).toBeGreaterThan(0);
});

it('a large collection enters and leaves a list with its exact size, without a walk', () => {
  const { bench } = new EvictionRig('volatile-lru');
  const { candidates, lists } = bench.keyspaces[0]!;
  lists.usedBytes = () => expect.unreachable();
  bench.run('SET other value');
  bench.run('RPUSH list first');
  bench.run('EXPIRE list 100');
  for (let i = 0; i < 200; i++) bench.run(['RPUSH', 'list', 'x'.repeat(5000)]);
  const bytes = candidates.bytes(allDatabases, List.evict);
  expect(bytes).toBeGreaterThan(1_000_000);
  expect(bytes).toBe(bench.read('MEMORY USAGE list'));
  bench.run('PERSIST list');
  expect(candidates.bytes(allDatabases, List.evict)).toBe(0);
});
