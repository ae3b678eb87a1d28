/** Writers that outrun the upkeep of indexes leave a bounded amount of garbage. Each step has time for one piece. */
import { expect, test } from 'vitest';
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { Scheduler } from '../../../src/families/search/shard/scheduler.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { piecesOf } from '../../unit/shard/steps.ts';

const schema = 'i PREFIX 1 d SCHEMA name TEXT v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
const vector = (x: number): Buffer => Buffer.from(Float32Array.of(x, 1).buffer);

class Rig {
  readonly bench = new CommandBench();
  readonly keyspace = this.bench.keyspaces[0]!;
  readonly scheduler = new Scheduler({ keyspace: this.keyspace, control: this.bench.control, clock: new Clock() });
  #writeCount = 0;

  constructor() {
    this.createIndex();
    for (let i = 0; i < 100; i++) this.write('HSET', `d${i}`, 'name', `n${i}`, 'v', vector(i));
    while (this.scheduler.step(piecesOf(4)));
  }

  createIndex(): void {
    this.bench.control.definitions.replace([parseCreate(schema.split(' '))]);
  }

  write(name: string, key: string, ...rest: (string | Buffer)[]): void {
    const bytes = Buffer.from(key);
    this.bench.run([name, key, ...rest]);
    this.bench.takeEffects();
    this.keyspace.changedKeys.add(keySlot(bytes, 0, bytes.length), bytes, 0, bytes.length, ++this.#writeCount);
  }
}

test.each<[string, number, (rig: Rig, round: number) => void]>([
  [
    'keys that come and go',
    1,
    (rig, round) => {
      for (let i = 0; i < 100; i++) {
        rig.write('HSET', `d{x}${round}:${i}`, 'name', 'brief');
        rig.write('DEL', `d{x}${round}:${i}`);
      }
    },
  ],
  [
    'vectors that are replaced',
    20,
    (rig, round) => {
      for (let i = 0; i < 100; i++) rig.write('HSET', `d${i}`, 'v', vector(round * 100 + i));
    },
  ],
  ['an index that is dropped and made again', 50, (rig) => rig.createIndex()],
])('memory stops growing with %s', (_, pieceCount, change) => {
  const rig = new Rig();
  const usedBytes = Array.from({ length: 40 }, (__, round) => {
    change(rig, round);
    rig.scheduler.step(piecesOf(pieceCount));
    return rig.keyspace.arena.usedBytes;
  });
  expect(Math.max(...usedBytes.slice(20)) - Math.max(...usedBytes.slice(0, 20))).toBeLessThan(20_000);
});

test('a step does no more than its piece while keys are only added, or only deleted', () => {
  const rig = new Rig();
  const { changedKeys } = rig.keyspace;
  for (const words of [['HSET', 'name', 'n'], ['DEL']]) {
    for (let i = 0; i < 1500; i++) rig.write(words[0]!, `d:${i}`, ...words.slice(1));
    rig.scheduler.step(piecesOf(1));
    expect(changedKeys.count).toBeGreaterThan(1490);
    while (rig.scheduler.step(piecesOf(100)));
  }
});
