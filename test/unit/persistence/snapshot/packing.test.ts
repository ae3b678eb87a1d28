/** Strings of every kind and length come back from a snapshot's file, whichever threads have packed them. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { bytesPerPackingThread } from '../../../../src/base/capacities.ts';
import { Random } from '../../../../src/base/random.ts';
import { PieceWriter } from '../../../../src/persistence/rdb/piece-writer.ts';
import { RdbReader } from '../../../../src/persistence/rdb/rdb-reader.ts';
import { SnapshotEncoder } from '../../../../src/persistence/rdb/snapshot-encoder.ts';
import { PackingQueue } from '../../../../src/persistence/snapshot/packing-queue.ts';
import { type Batch, packBatch, PackingThreads } from '../../../../src/persistence/snapshot/packing-threads.ts';

const random = new Random(1);
const noise = Buffer.from(Uint32Array.from({ length: 2 ** 19 }, () => random.uint32()).buffer);
const lengths = [21, 32, 33, 63, 64, 265, 266, 8193, 16_383, 16_384, 32_768, 32_769, 262_144, 262_145, 1_300_000];
/** The strings repeat themselves after so many bytes. */
const periods = [1, 3, 15, 16, 17, 8192, 8193, noise.length];
const strings = [
  ...periods.flatMap((period) => lengths.map((length) => Buffer.alloc(length, noise.subarray(0, period)))),
  ...[...lengths, ...Array.from({ length: 2000 }, () => 21 + random.below(500))].map(textOf),
];
const allBytes = strings.reduce((sum, { length }) => sum + length, 0);

function textOf(length: number): Buffer {
  const text = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const from = random.below(40) * 50;
    at += noise.copy(text, at, from, from + 1 + random.below(50));
  }
  return text;
}

/** Returns threads that answer out of order. */
async function threadsThat(pack: (batch: Batch) => number, cores = 4): Promise<PackingThreads> {
  const run = async (batch?: Batch): Promise<number> => {
    if (batch === undefined) return 0;
    for (let turns = random.below(10); turns > 0; turns--) await nextTurn();
    return pack(batch);
  };
  const threads = new PackingThreads(() => ({ run, destroy: () => Promise.resolve() }));
  for (let i = 0; i < 10; i++) threads.noteWork(bytesPerPackingThread, cores);
  await nextTurn();
  return threads;
}

async function fileOf(threads: PackingThreads, compresses = (): boolean => true): Promise<Buffer> {
  const blocks: Buffer[] = [];
  const queue = new PackingQueue(threads, { compresses, cores: () => 1, onRoom() {} });
  const form = { dialect: 'redis', isCommands: false, checksum: true, aux: [], sizes: [] } as const;
  const encoder = new SnapshotEncoder(form, queue, (block) => void blocks.push(block));
  const writer = new PieceWriter(true, (bytes, length) => encoder.take(Buffer.from(bytes.subarray(0, length))));
  for (const text of strings) {
    writer.byte(0);
    writer.blob(text, 0, text.length);
    writer.endRecord();
    while (!queue.hasRoom) await Promise.race([nextTurn(), queue.failed]);
  }
  writer.flush();
  encoder.flush();
  await queue.packed;
  encoder.end();
  return Buffer.concat(blocks);
}

function firstWrongString(file: Buffer): number {
  const reader = new RdbReader(file, 0, file.length);
  reader.skipBytes('REDIS0010'.length + 2);
  return strings.findIndex((text) => reader.byte() !== 0 || !text.equals(reader.string()));
}

describe('the strings of a snapshot', () => {
  it('are compressed to the same bytes by one thread and by several', async () => {
    const alone = await fileOf(await threadsThat(packBatch, 1));
    expect(firstWrongString(alone)).toBe(-1);
    expect(alone.length).toBeLessThan(allBytes * 0.4);
    expect(alone.equals(await fileOf(await threadsThat(packBatch)))).toBe(true);
  });

  it('can be left as they are, in all batches or in some', async () => {
    const threads = await threadsThat(packBatch);
    const [plain, mixed] = [await fileOf(threads, () => false), await fileOf(threads, () => random.below(2) === 0)];
    expect([plain, mixed].map(firstWrongString)).toEqual([-1, -1]);
    expect(plain.length).toBeGreaterThan(allBytes);
    expect(mixed.length).toBeLessThan(allBytes);
  });

  it('make no file if a thread fails', async () => {
    await expect(fileOf(await threadsThat(refuse))).rejects.toThrow('refused');
  });
});

describe('the threads that compress', () => {
  it.for([
    [1, 0],
    [3, 3],
    [64, 8],
  ])('with %i cores are at most %i', async ([cores, count]) => {
    expect((await threadsThat(packBatch, cores)).readyCount).toBe(count);
  });

  it('are done without if they cannot start', async () => {
    const threads = new PackingThreads(refuse);
    threads.noteWork(bytesPerPackingThread, 4);
    expect(firstWrongString(await fileOf(threads))).toBe(-1);
  });
});

function refuse(): never {
  throw new Error('refused');
}
