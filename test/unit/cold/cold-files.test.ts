/** The files of cold values against a plain map, with a disk that is full, fails, or damages what it holds. */
import { fstatSync } from 'node:fs';
import { constants } from 'node:os';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { ColdReadError } from '../../../src/cold/cold-files.ts';
import type { ColdPlace } from '../../../src/cold/cold-record.ts';
import { noRun, toClose } from '../../../src/cold/read-queue.ts';
import type { RecordOwners } from '../../../src/cold/segment-compaction.ts';
import { sized } from '../../support/long-run.ts';
import { makeColdFiles, makeColdShards } from './cold-fixture.ts';

interface Stored {
  readonly hash: number;
  readonly value: Buffer;
  place: ColdPlace;
}

const seed = Number(process.env['TEST_SEED'] ?? 20_261);
const mebibyte = 2 ** 20;
const noSpace = Object.assign(new Error('full'), { errno: -constants.errno.ENOSPC });

/** Stores and forgets values as a shard does, and remembers them. */
class Model {
  readonly fixture;
  readonly stored: Stored[] = [];
  readonly #random: Random;

  constructor(mostBytes: number, random = new Random(seed), fixture = makeColdFiles(mostBytes)) {
    this.fixture = fixture;
    this.#random = random;
  }

  put(length: number): boolean {
    const { files } = this.fixture;
    const hash = this.#random.uint32() | 0;
    const value = Buffer.alloc(length, String(hash));
    if (!files.store(hash, hash & 16383, value)) return false;
    this.stored.push({ hash, value, place: { ...files.place } });
    return true;
  }

  drop(): void {
    const [gone] = this.stored.splice(this.#random.below(this.stored.length), 1);
    if (gone !== undefined) this.fixture.files.release(gone.place);
  }

  /** Compacts segments with gaps as long as that goes on. */
  tidy(): void {
    const { compaction } = this.fixture.files;
    if (!compaction.hasGaps) return;
    const indexByPlace = new Map(this.stored.map(({ place }, i) => [`${place.segment} ${place.offset}`, i]));
    const owners: RecordOwners = {
      find: ({ segment, offset }) => (indexByPlace.get(`${segment} ${offset}`) ?? -1) + 1,
      move: (owner, place) => {
        const stored = this.stored[owner - 1]!;
        indexByPlace.delete(`${stored.place.segment} ${stored.place.offset}`);
        indexByPlace.set(`${place.segment} ${place.offset}`, owner - 1);
        stored.place = { ...place };
      },
    };
    while (compaction.hasGaps && compaction.nextPart(owners, true));
  }

  /** Has the disk refuse writes with which the files together would be longer than this. */
  limitDisk(bytes: number): void {
    const { fixture } = this;
    const { write } = fixture.disk;
    fixture.disk.write = (file, source, offset, length, position) => {
      const growth = position + length - fstatSync(file).size;
      if (growth > 0 && [...fixture.open].reduce((sum, each) => sum + fstatSync(each).size, growth) > bytes) throw noSpace;
      return write(file, source, offset, length, position);
    };
  }

  /** Whether the files have what was stored, and nothing else. */
  get isWhole(): boolean {
    const { files } = this.fixture;
    return files.valueCount === this.stored.length && this.stored.every(({ place, hash, value }) => files.read(place, hash).equals(value));
  }
}

test(`values of all sizes are read as they were written, and files never take more than they may (TEST_SEED=${seed})`, () => {
  const random = new Random(seed + 1);
  const limit = 8 * mebibyte;
  const model = new Model(limit);
  const { files } = model.fixture;
  for (let step = 0; step < sized(2500, 6000); step++) {
    const length = random.below(50) === 0 ? random.below(300_000) : random.below(4000);
    if (!model.put(length)) for (let i = 0; i < 20; i++) model.drop();
    if (random.below(3) === 0) model.drop();
    if (step % 50 === 0) model.tidy();
    expect(files.fileBytes).toBeLessThanOrEqual(limit);
  }
  expect(model.isWhole).toBe(true);
  while (model.stored.length > 0) model.drop();
  expect([files.aliveBytes, files.fileBytes, model.fixture.open.size]).toEqual([0, 0, 0]);
});

test('one shard after the other gets all the room, and the files of all stay within the limit', () => {
  const limit = 32 * mebibyte;
  const models = makeColdShards(limit, 8).map((fixture) => new Model(limit, new Random(seed), fixture));
  const sumOf = (figure: 'aliveBytes' | 'fileBytes'): number => models.reduce((sum, { fixture }) => sum + fixture.files[figure], 0);
  for (const model of models.slice(0, sized(3, 8))) {
    while (model.put(20_000));
    expect(sumOf('aliveBytes')).toBeGreaterThan(0.74 * limit);
    expect(sumOf('fileBytes')).toBeLessThanOrEqual(limit);
    expect(models.some((other) => other.put(20_000))).toBe(false);
    // The newest value keeps the open segment.
    for (const { place } of model.stored.splice(0, model.stored.length - 1)) model.fixture.files.release(place);
    model.tidy();
    expect(model.fixture.files.fileBytes).toBeLessThan(limit / 100);
  }
  expect(models.every(({ isWhole }) => isWhole)).toBe(true);
});

test('disk space comes back when most values have gone, and when all have', () => {
  const model = new Model(Infinity);
  const { files } = model.fixture;
  const count = sized(4000, 20_000);
  for (let i = 0; i < count; i++) model.put(20_000_000 / count);
  for (let i = 0; i < count * 0.8; i++) model.drop();
  expect(files.fileBytes).toBeGreaterThan(15 * mebibyte);
  model.tidy();
  expect(files.fileBytes).toBeLessThan(2.5 * files.aliveBytes);
  expect(model.isWhole).toBe(true);
});

test('a full disk refuses values and keeps those it has, and takes more once there is room', () => {
  const model = new Model(Infinity);
  const { files, disk } = model.fixture;
  for (let i = 0; i < 300; i++) model.put(1000);
  const { write } = disk;
  disk.write = () => { throw noSpace; };
  let taken = 0;
  while (model.put(1000)) taken++;
  // What is in the buffer needs no disk.
  expect(taken).toBeLessThan(70);
  expect([files.refusal, files.errno]).toEqual(['disk', constants.errno.ENOSPC]);
  expect(model.put(500_000)).toBe(false);
  expect(model.isWhole).toBe(true);
  disk.write = write;
  expect(model.put(1000)).toBe(true);
  expect(files.errno).toBe(0);
  expect(model.isWhole).toBe(true);
});

test(`a full disk takes values again when others have gone, time after time (TEST_SEED=${seed})`, () => {
  const random = new Random(seed + 2);
  const model = new Model(Infinity);
  const { files } = model.fixture;
  model.limitDisk(8 * mebibyte);
  for (let round = 0; round < sized(4, 12); round++) {
    while (model.put(random.below(30) === 0 ? random.below(100_000) : random.below(8000)));
    expect(files.refusal).toBe('disk');
    expect(files.aliveBytes).toBeGreaterThan(5.5 * mebibyte);
    for (let left = model.stored.length * (round % 2 === 0 ? 2 / 3 : 1 / 3); left > 0; left--) model.drop();
    model.tidy();
    expect(model.isWhole).toBe(true);
  }
  expect(model.fixture.open.size).toBeLessThan(24);
});

test('a write that fails in the middle harms no value of a segment that is compacted in place', () => {
  const model = new Model(Infinity);
  const { files, disk } = model.fixture;
  model.limitDisk(3 * mebibyte);
  while (model.put(1000));
  for (let i = 0; i < 2000; i++) model.drop();
  const { write } = disk;
  let count = 0;
  disk.write = (file, source, offset, length, position) => {
    if (++count % 100 !== 0) return write(file, source, offset, length, position);
    write(file, source, offset, length >> 1, position);
    throw noSpace;
  };
  for (let i = 0; i < 20; i++) {
    model.tidy();
    expect(model.isWhole).toBe(true);
  }
  expect(count).toBeGreaterThan(100);
  expect(files.fileBytes).toBeLessThan(2 * mebibyte);
});

test('a damaged length keeps a segment from being cut off in front of live values', () => {
  const model = new Model(Infinity);
  const { disk } = model.fixture;
  model.limitDisk(3 * mebibyte);
  while (model.put(1000));
  const [gone] = model.stored.splice(400, 1);
  model.fixture.files.release(gone!.place);
  const [file] = model.fixture.open;
  // With this length the record seems to end where a later one begins.
  disk.write(file!, new Uint8Array(Int32Array.of(1000 + 100 * 1016).buffer), 0, 4, gone!.place.offset + 12);
  for (const { place } of model.stored.splice(0, 300)) model.fixture.files.release(place);
  model.tidy();
  expect(model.isWhole).toBe(true);
});

test('a file that cannot be closed now gives its room back and serves again, so that its number stays its own', () => {
  const model = new Model(Infinity);
  const { files, disk } = model.fixture;
  model.put(200_000);
  const [file] = model.fixture.open;
  while (files.ahead.ask({ file: -1, offset: 0, length: toClose, number: noRun }));
  model.drop();
  expect([files.fileBytes, disk.read(file!, Buffer.alloc(10), 0, 10, 0)]).toEqual([0, 0]);
  disk.create = () => { throw new Error('there is a file'); };
  for (let i = 0; i < 100; i++) model.put(1000);
  expect(model.isWhole).toBe(true);
  expect(disk.read(file!, Buffer.alloc(10), 0, 10, 0)).toBe(10);
});

test('a damaged or missing value is an error, also after its segment was written anew', () => {
  const model = new Model(Infinity);
  const { files, disk } = model.fixture;
  for (let i = 0; i < 3000; i++) model.put(1000);
  const bad = model.stored[10]!;
  const [file] = model.fixture.open;
  disk.write(file!, Buffer.from('?'), 0, 1, bad.place.offset + 500);
  expect(() => files.read(bad.place, bad.hash)).toThrow(ColdReadError);
  const { read, readAtHand } = disk;
  disk.readAtHand = () => false;
  disk.read = () => 0;
  expect(() => files.read(model.stored[0]!.place, model.stored[0]!.hash)).toThrow('too short');
  disk.read = () => { throw Object.assign(new Error('EIO: i/o error'), { errno: -constants.errno.EIO }); };
  expect(() => files.read(model.stored[0]!.place, model.stored[0]!.hash)).toThrow('i/o error');
  Object.assign(disk, { read, readAtHand });
  model.stored.splice(10, 1);
  for (let i = 0; i < 2500; i++) model.drop();
  model.tidy();
  expect(() => files.read(bad.place, bad.hash)).toThrow(ColdReadError);
  files.release(bad.place);
  expect(model.isWhole).toBe(true);
});

test('another key\'s value is never taken for the right one', () => {
  const model = new Model(Infinity);
  for (let i = 0; i < 10; i++) model.put(100);
  const [first, second] = model.stored;
  expect(() => model.fixture.files.read(second!.place, first!.hash)).toThrow(ColdReadError);
});

test('a shard cannot take the room of a value that another is writing', () => {
  const [first, second] = makeColdShards(6 * mebibyte, 2);
  const value = Buffer.alloc(3 * mebibyte);
  const { write } = first!.disk;
  first!.disk.write = (...args) => {
    expect(second!.files.store(2, 2, value)).toBe(false);
    return write(...args);
  };
  expect(first!.files.store(1, 1, value)).toBe(true);
  first!.files.release(first!.files.place);
  expect(second!.files.store(2, 2, value)).toBe(true);
});

test('a large value does not take files with gaps beyond the limit', () => {
  const model = new Model(8 * mebibyte);
  while (model.put(10_000));
  for (let i = 0; i < 450; i++) model.drop();
  expect([model.put(3 * mebibyte), model.fixture.files.refusal]).toEqual([false, 'gaps']);
  model.tidy();
  expect(model.put(3 * mebibyte)).toBe(true);
});

test.each([1000, 700_000])('a probe clears the error only once the disk takes values of %i bytes again', (length) => {
  const model = new Model(Infinity);
  const { files, disk } = model.fixture;
  const { write } = disk;
  model.limitDisk(2_000_000);
  while (model.put(length));
  files.probe();
  expect(files.errno).toBe(constants.errno.ENOSPC);
  disk.write = write;
  files.probe();
  expect([files.errno, model.put(length), model.isWhole]).toEqual([0, true, true]);
});
