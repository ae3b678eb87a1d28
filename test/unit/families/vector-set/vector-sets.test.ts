/** Vector sets as commands make, copy and serialize them. What single commands answer is in the conformance scripts. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import { Random } from '../../../../src/base/random.ts';
import { Crc64 } from '../../../../src/persistence/rdb/crc64.ts';
import type { Reply } from '../../../support/resp-reply.ts';
import { vectorSetsOf } from '../../../../src/families/vector-set/type.ts';
import { sized } from '../../../support/long-run.ts';
import { checkGraph } from './store/check-graph.ts';
import { CommandBench } from '../../commands/command-bench.ts';

const names = Array.from({ length: 60 }, (_, i) => (i % 5 === 0 ? String(i) : `element ${i}`));
const shapes = [['Q8'], ['NOQUANT'], ['BIN', 'M', '4'], ['Q8', 'M', '8']];

function numbers(random: Random, count: number): string[] {
  return [String(count), ...Array.from({ length: count }, () => String(random.below(2000) / 100 - 10))];
}

/** Fills `v` with a random conversation. */
function converse(bench: CommandBench, random: Random, shape: readonly string[], reduced: readonly string[] = []): void {
  for (let step = 0; step < sized(50, 250); step++) {
    const name = names[random.below(names.length)]!;
    const kind = random.below(10);
    const attribute = random.below(3) === 0 ? ['SETATTR', `{"n":${step}}`] : [];
    const reply = kind < 7 ? bench.run(['VADD', 'v', ...reduced, 'VALUES', ...numbers(random, 9), name, ...shape, ...attribute])
      : kind < 9 ? bench.run(['VREM', 'v', name])
      : bench.run(['VSETATTR', 'v', name, random.below(2) === 0 ? '' : `{"n":${step}}`]);
    expect(reply).toMatch(/^:/);
  }
}

/** Returns all that clients can see of a vector set but its number. */
function everythingOf(bench: CommandBench, key: string): Reply {
  const elements = bench.read(`VRANGE ${key} - +`) as string[];
  const of = (...words: string[]): string => bench.run(words);
  return [
    ...elements.map((name) => [name, of('VEMB', key, name, 'RAW'), of('VGETATTR', key, name), of('VLINKS', key, name, 'WITHSCORES')]),
    bench.run(`VINFO ${key}`).replace(/vset-uid\r\n:\d+/, ''),
  ] as Reply;
}

/** Returns it without the number of the last element, which a payload has no place for: it becomes the greatest that there is. */
function withoutLast(everything: Reply): string {
  return JSON.stringify(everything).replace(/hnsw-max-node-uid\W+\d+/, '');
}

function check(bench: CommandBench, key: string): void {
  const [keyspace] = bench.keyspaces;
  const name = Buffer.from(key);
  const entry = keyspace!.find(0, keySlot(name, 0, name.length), name, 0, name.length);
  if (entry !== 0) checkGraph(vectorSetsOf(keyspace!), entry);
}

describe.each(shapes)('a vector set made with %s', (...shape) => {
  test.each([[[]], [['REDUCE', '4']]])('%s is made again by its effects, and is the same after DUMP, COPY and RENAME', (reduced) => {
    const bench = new CommandBench();
    converse(bench, new Random(3), shape, reduced);
    check(bench, 'v');
    const replica = new CommandBench({ seed: 77 });
    replica.replay(bench.takeEffects());
    const wanted = everythingOf(bench, 'v');
    expect(everythingOf(replica, 'v')).toEqual(wanted);

    const payload = bench.runBytes('DUMP v');
    expect(replica.run(['RESTORE', 'restored', '0', payload.subarray(payload.indexOf('\n') + 1, -2)])).toBe('+OK\r\n');
    expect(bench.run('COPY v copied')).toBe(':1\r\n');
    expect(bench.run('RENAME v renamed')).toBe('+OK\r\n');
    for (const [where, key] of [[replica, 'restored'], [bench, 'copied'], [bench, 'renamed']] as const) {
      check(where, key);
      expect(withoutLast(everythingOf(where, key))).toEqual(withoutLast(wanted));
    }
    replica.replay(bench.takeEffects());
    expect(everythingOf(replica, 'copied')).toEqual(everythingOf(bench, 'copied'));
    bench.checkAndFlush();
    replica.checkAndFlush();
  });
});

type Recorded = readonly [title: string, payload: string, answers: readonly (readonly [command: string, reply: string])[]];
const recorded = readFileSync(new URL('redis-dumps.jsonl', import.meta.url), 'utf8').trim().split('\n').map((line) => JSON.parse(line) as Recorded);

describe.each(recorded)('a vector set of Redis 8.6 with %s', (_, text, answers) => {
  const payload = Buffer.from(text, 'base64');

  test('is restored and answers as there', () => {
    const bench = new CommandBench();
    expect(bench.run(['RESTORE', 'd', '0', payload])).toBe('+OK\r\n');
    check(bench, 'd');
    for (const [command, reply] of answers) expect(bench.run(command)).toBe(reply);
    bench.checkAndFlush();
  });

  test('is refused, or whole, however it is damaged', () => {
    const bench = new CommandBench();
    const random = new Random(9);
    const replies = new Set<string>();
    for (let round = 0; round < sized(60, 400); round++) {
      replies.add(bench.run(['RESTORE', 'd', '0', damage(payload, random), 'REPLACE']));
      check(bench, 'd');
      for (const name of bench.read('VRANGE d - +') as string[]) bench.run(['VREM', 'd', name]);
    }
    expect([...replies].toSorted()).toEqual(['+OK\r\n', '-ERR Bad data format\r\n']);
    bench.checkAndFlush();
  });
});

/** Returns the payload with some changed bytes, or cut short, and the right checksum. */
function damage(payload: Buffer, random: Random): Buffer {
  const valueEnd = payload.length - 10;
  const kept = random.below(10) === 0 ? 12 + random.below(valueEnd - 12) : valueEnd;
  const damaged = Buffer.concat([payload.subarray(0, kept), payload.subarray(valueEnd)]);
  for (let changes = 1 + random.below(2); changes > 0; changes--) damaged[10 + random.below(kept - 10)] = random.below(256);
  const { low, high } = new Crc64().update(damaged, 0, damaged.length - 8);
  damaged.writeInt32LE(low, damaged.length - 8);
  damaged.writeInt32LE(high, damaged.length - 4);
  return damaged;
}

test('a value of another module is refused', () => {
  const bench = new CommandBench();
  const payload = Buffer.from(recorded[0]![1], 'base64');
  payload[3]! ^= 1;
  payload.fill(0, payload.length - 8);
  expect(bench.run(['RESTORE', 'd', '0', payload])).toBe('-ERR Bad data format\r\n');
  bench.checkAndFlush();
});
