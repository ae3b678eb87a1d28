/** A command counts towards the save points if, and only if, it leaves an effect. */
import { expect, test } from 'vitest';
import { lookup, Place, placeOf, rows } from '../../../src/commands/table/table.ts';
import { examples, fixtures } from '../../e2e/persistence/write-examples.ts';
import { makeEpisode } from '../../generator/episode.ts';
import { sized } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';
import { CommandBench } from './command-bench.ts';

const changesGroup = /^xgroup (create|createconsumer|delconsumer|destroy|setid) /i;

test.each([undefined, 'stream'])('random commands, mostly of %s', (family) => {
  const bench = new CommandBench({ shards: 2 });
  const wrong = new Map<string, string>();
  let changedCount = 0;
  for (const command of makeEpisode(seed, sized(3000, 30_000), family)) {
    const words = command.map((word) => Buffer.from(word, 'latin1'));
    const id = lookup(words[0]!, 0, words[0]!.length);
    const isForShards = placeOf[id] === Place.shard || changesGroup.test(command.join(' '));
    if (!isForShards) continue;
    bench.run(words);
    const effects = bench.effects();
    if (effects.length > 0) changedCount++;
    if (effects.length > 0 === bench.changeCount > 0) continue;
    wrong.set(
      `${command[0]!.toUpperCase()} counts ${bench.changeCount}`,
      `${command.join(' ')} => ${effects.join()}`.slice(0, 120),
    );
  }
  expect(Object.fromEntries(wrong)).toEqual({});
  expect(changedCount).toBeGreaterThan(100);
});

test('the example of each write to a value of a core type counts', () => {
  const groups = ['string', 'bitmap', 'hyperloglog', 'list', 'set', 'hash', 'sorted-set', 'geo', 'stream'];
  const bench = new CommandBench();
  const uncounted = examples.filter((example) => {
    const name = Buffer.from(example.split(' ')[0]!);
    const id = lookup(name, 0, name.length);
    const needsClient = id < 0 || placeOf[id] === Place.door || /^HIMPORT|%/.test(example);
    if (needsClient || !groups.includes(rows[id]!.text.group)) return false;
    bench.run('FLUSHALL');
    for (const [key, kind] of new Map([...example.matchAll(/@([a-z]+)\d*/g)].map(([all, each]) => [all, each!]))) {
      for (const line of fixtures[kind]!) bench.run(line.replaceAll('@', key));
    }
    bench.effects();
    bench.run(example);
    return bench.effects().length > 0 && bench.changeCount === 0;
  });
  expect(uncounted).toEqual([]);
});

test.each([
  'XREADGROUP GROUP g c STREAMS s >',
  'XREADGROUP GROUP g c STREAMS s 0',
  'XAUTOCLAIM s g c 0 0',
  'XCLAIM s g c 0 1-1',
  'XACK s g 1-1',
  'XTRIM s MAXLEN ~ 10',
  'XDELEX s DELREF IDS 1 9-9',
  'SADD set a',
  'LTRIM list 0 9',
  'LREM list 0 b',
  'ZADD sorted 1 a',
  'ZREMRANGEBYSCORE sorted 5 6',
  'HDEL hash other',
])('%s changes nothing, and is neither logged nor counted', (line) => {
  const bench = new CommandBench();
  const setUp = ['XGROUP CREATE s g 0 MKSTREAM', 'XGROUP CREATECONSUMER s g c', 'SADD set a', 'RPUSH list a'];
  for (const each of [...setUp, 'ZADD sorted 1 a', 'HSET hash f v']) bench.run(each);
  bench.effects();
  bench.nowMs += 1000;
  expect([bench.run(line).startsWith('-'), bench.effects(), bench.changeCount]).toEqual([false, [], 0]);
});
