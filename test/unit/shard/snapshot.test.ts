/** A snapshot is the data set of one moment, whatever is written while it is made. */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { DatasetDigest, Sha1Digest } from '../../../src/base/sha1-digest.ts';
import { Setting } from '../../../src/channel/control.ts';
import { addValue } from '../../../src/commands/server/debug/value-digest.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { SnapshotReader } from '../../../src/effects/snapshot-logs.ts';
import { isWalkOver, PartWord } from '../../../src/effects/tap.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { ColdUpkeep } from '../../../src/eviction/cold-upkeep.ts';
import { keyLength, keyOffset } from '../../../src/keyspace/entry.ts';
import { KeyMover } from '../../../src/keyspace/key-mover.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { countedBytes } from '../../../src/keyspace/unlinked.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { EagerMover } from '../../../src/memory/block-mover.ts';
import { compressValue } from '../../../src/persistence/compress-value.ts';
import { FileWindow } from '../../../src/persistence/file-window.ts';
import { diskFiles } from '../../../src/persistence/files.ts';
import { RdbFile } from '../../../src/persistence/rdb/rdb-file.ts';
import { PiecePacker } from '../../../src/persistence/rdb/piece-packer.ts';
import { type Packing, SnapshotEncoder } from '../../../src/persistence/rdb/snapshot-encoder.ts';
import { restorePayload } from '../../../src/persistence/rdb/value-codec.ts';
import { ChunkMerger } from '../../../src/persistence/snapshot/chunk-merger.ts';
import { Spool } from '../../../src/persistence/snapshot/spool.ts';
import { AddressList } from '../../../src/structures/address-list.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { scanEnd } from '../../../src/structures/scan-end.ts';
import { sized } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { makeColdFiles } from '../cold/cold-fixture.ts';
import { ShardRig } from './shard-rig.ts';
import { onePiece, piecesOf } from './steps.ts';

const databaseCount = 16;
/** The ring is large, since nobody makes room while a command is executed in this thread. */
const ringBytes = 1 << 23;
const dir = makeTempDir('snapshot');
const notes = { kind: 'none', nowMs: 0, decayMinutes: 1 } as const;

/** Returns a digest of all keys, their databases and values, and whether they expire. */
function digestOf(keyspace: Keyspace): string {
  const digest = new DatasetDigest();
  const found = new AddressList();
  const { arena } = keyspace;
  for (let db = 0; db < databaseCount; db++) {
    for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
      for (let at = 0; at < scanEnd;) {
        found.clear();
        at = keyspace.scanSlot(db, slot, at, found);
        for (let i = 0; i < found.length; i++) {
          const key = Buffer.from(arena.u8.buffer, keyOffset(arena, found.at(i)), keyLength(arena, found.at(i)));
          digest.add(db, addValue(new Sha1Digest().mix(key), keyspace, found.at(i)));
        }
      }
    }
  }
  return digest.hex();
}

function execute(rig: ShardRig, commands: readonly string[], db = 0): string {
  rig.request(commands, { db });
  rig.drain();
  return rig.take().map(({ text }) => text).join('');
}

/** Has each walk go on for some dozens of keys. */
function stepOnce(rig: ShardRig): void {
  rig.taps.step(piecesOf(20));
}

/** A snapshot of a rig, read in the same thread. */
class Reading {
  readonly id: string;
  readonly log: EffectLog;
  readonly overflowLog: EffectLog;
  /** The digest of the data set when the snapshot began. */
  readonly expected: string;
  readonly #rig: ShardRig;
  readonly #blocks: Buffer[] = [];
  readonly #encoder: SnapshotEncoder;
  readonly #merger: ChunkMerger;
  readonly #spool: Spool;
  /** Whether the file takes chunks. */
  hasRoom = true;

  constructor(rig: ShardRig, id: string, compresses = true, spoolPath = join(dir, `${id}.spool`), logBytes = ringBytes) {
    this.id = id;
    this.#rig = rig;
    this.expected = digestOf(rig.keyspace);
    const reader = new SnapshotReader();
    this.log = EffectLog.create(logBytes, LogControl.create('no'), reader);
    this.overflowLog = EffectLog.create(ringBytes, LogControl.create('no'), reader);
    const packer = new PiecePacker();
    const packing: Packing = { pack: (pieces, take) => packer.pack(pieces, take, true) };
    this.#encoder = new SnapshotEncoder({ dialect: 'redis', isCommands: false, checksum: true, aux: [['a', 'b']], sizes: [{ db: 0, keyCount: 5, expiringCount: 1 }] }, packing, (block) => void this.#blocks.push(block));
    this.#spool = new Spool(spoolPath);
    this.#merger = new ChunkMerger([this.log, this.overflowLog], this.#spool, this);
    const slots = new Uint8Array(16384).fill(1);
    rig.taps.open({
      id, notes, slots, databases: new Uint8Array(databaseCount).fill(1), compresses, dialect: 'redis',
      isCommands: false, logs: [this.log.handle], overflowLogs: [this.overflowLog.handle], reader: reader.buffer,
      views: new SharedArrayBuffer(databaseCount * 4),
    });
    rig.shard.takeOver();
  }

  get isOver(): boolean {
    return isWalkOver(this.log);
  }

  take(chunk: Buffer): void {
    this.#encoder.take(chunk);
  }

  read(steps = Infinity): void {
    for (let left = steps; left > 0 && this.#merger.step(); left--);
  }

  /** Ends the snapshot and returns the digest of the data set that its file makes. */
  finish(): string {
    this.hasRoom = true;
    while (!this.isOver) {
      assert(!this.log.isLost, 'a snapshot that is awaited is whole');
      this.#rig.taps.step(piecesOf(500));
      this.read();
    }
    this.read();
    this.#encoder.flush();
    this.#encoder.end();
    this.close();
    const path = join(dir, `${this.id}.rdb`);
    writeFileSync(path, Buffer.concat(this.#blocks));
    return digestOf(load(path));
  }

  close(): void {
    this.#spool.close();
    this.#rig.taps.close(this.id);
    this.#rig.shard.takeOver();
  }
}

function load(path: string): Keyspace {
  const keyspace = new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 2 ** 30 }), new KeyHash(3, 4), { shard: 0, shardCount: 1, databaseCount });
  keyspace.format();
  const window = new FileWindow(diskFiles, path);
  const file = new RdbFile(window, 'dump');
  for (let next = file.next(); next !== undefined; next = file.next()) {
    const { db, key, expiresAt, payload } = next;
    const slot = keySlot(key, 0, key.length);
    assert(keyspace.find(db, slot, key, 0, key.length) === 0, 'no key comes twice');
    restorePayload(payload, 0, payload.length, {
      keyspace, db, slot, key, keyAt: 0, keyBytes: key.length, expiry: expiresAt === 0n ? 'none' : Number(expiresAt), old: 0,
    });
  }
  window.close();
  return keyspace;
}

/** Writes what clients may do to keys of all types, by chance. Some keys share a slot, some have one of their own. */
class Writers {
  readonly #random: Random;
  readonly #rig: ShardRig;
  readonly #keyCount: number;

  constructor(rig: ShardRig, random: Random, keyCount: number) {
    this.#rig = rig;
    this.#random = random;
    this.#keyCount = keyCount;
  }

  write(count: number): void {
    for (let left = count; left > 0; left -= 40) {
      execute(this.#rig, Array.from({ length: Math.min(left, 40) }, () => this.#command()), this.#random.below(3) === 0 ? 5 : 0);
    }
  }

  #command(): string {
    const random = this.#random;
    const n = random.below(30);
    const text = 'abcdefg'.repeat(random.below(8)) + n;
    const type = random.below(6);
    const key = this.#key(type);
    const other = this.#key(type);
    const ofAll = [`DEL ${key}`, `PEXPIREAT ${key} 4102444800000`, `RENAME ${key} ${other}`, `COPY ${key} ${other} DB 5 REPLACE`, `MOVE ${key} 5`, `COPY ${key} ${other} REPLACE`, `PERSIST ${key}`, `UNLINK ${key} ${other}`];
    if (random.below(6) === 0) return ofAll[random.below(ofAll.length)]!;
    return [
      [`SET ${key} ${text}`, `APPEND ${key} ${text}`, `GETDEL ${key}`, `MSET ${key} ${text} ${other} ${n}`],
      [`RPUSH ${key} ${text} ${n}`, `LPOP ${key}`, `LMOVE ${key} ${other} LEFT RIGHT`, `SORT ${key} ALPHA STORE ${other}`],
      [`SADD ${key} ${text} ${n}`, `SPOP ${key}`, `SUNIONSTORE ${key} ${key} ${other}`, `SMOVE ${key} ${other} ${n}`],
      [`ZADD ${key} ${n} ${text}`, `ZPOPMIN ${key}`, `ZRANGESTORE ${other} ${key} 0 3`, `ZINCRBY ${key} 3 ${text}`],
      [`HSET ${key} f${n} ${text}`, `HDEL ${key} f${n}`, `HINCRBY ${key} n ${n}`, `HPEXPIRE ${key} 4102444800 FIELDS 1 f${n}`],
      [`XADD ${key} * f ${text}`, `XTRIM ${key} MAXLEN 3`, `XADD ${key} MAXLEN 5 * f ${text}`, `XADD ${key} NOMKSTREAM * g ${n}`],
    ][type]![random.below(4)]!;
  }

  #key(type: number): string {
    const i = this.#random.below(this.#keyCount);
    return i % 2 === 0 ? `{tag${i % 6}}:${type}:${i}` : `${type}:${i}`;
  }
}

/** Adds a value of each type that is written in parts, two of them to the same slot. Returns a command for each that changes it. */
function addLargeValues(rig: ShardRig): string[] {
  // A value has parts from 512 KiB or 16,384 blocks on. The small size has fewer elements, which are longer.
  const padding = sized('.'.repeat(200), '');
  for (let n = 0; n < sized(3, 12); n++) {
    const items = (each: (i: number) => string): string => Array.from({ length: 1500 }, (_, i) => each(n * 1500 + i)).join(' ');
    execute(rig, [`RPUSH {large}list ${items((i) => (i % 2 === 0 ? `${i}` : `${i}${padding}`.repeat(sized(2, 20))))}`]);
    execute(rig, [`SADD {large}set ${items((i) => (i % 2 === 0 ? `${i}` : `m${i}${padding}${padding}`))}`]);
    execute(rig, [`HSET hash ${items((i) => `f${i} ${i}${padding}`)}`]);
    execute(rig, [`ZADD zset ${items((i) => `${i / 3} m${i}${padding}`)}`]);
    execute(rig, Array.from({ length: 100 }, (_, i) => `XADD stream ${n + 1}-${i} f ${String(i).padEnd(2000, '.')}`));
    execute(rig, [`APPEND string ${items((i) => (i * 7919).toString(36).repeat(sized(32, 8))).replaceAll(' ', '')}`]);
  }
  execute(rig, ['PEXPIREAT string 4102444800000', 'XGROUP CREATE stream g 0']);
  return [
    'LPOP {large}list 500',
    'SPOP {large}set 500',
    'HSET hash f1 new more 1',
    'ZPOPMAX zset 500',
    'SETRANGE string 600000 new',
    'XDEL stream 1-5 3-99',
  ];
}

describe('a snapshot', () => {
  it.each(sized([1], [1, 2, 3]))('is the data set of its moment, with others under way and writes in between (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new ShardRig();
    const writers = new Writers(rig, random, sized(100, 1500));
    writers.write(sized(500, 6000));
    const readings: Reading[] = [];
    for (let i = 0; i < 3; i++) {
      readings.push(new Reading(rig, `${seed}-${i}`, random.below(2) === 0));
      for (let turns = random.below(20); turns > 0; turns--) {
        writers.write(random.below(sized(30, 200)));
        if (random.below(2) === 0) rig.taps.step(piecesOf(500));
        for (const reading of readings) reading.read(random.below(3));
      }
    }
    writers.write(sized(300, 3000));
    for (const reading of readings) {
      expect(reading.finish()).toBe(reading.expected);
      writers.write(sized(100, 500));
    }
    expect(rig.keyspace.arena.check()).toBeUndefined();
  });

  it('holds long strings whole, compressed or not', () => {
    for (const compresses of [true, false]) {
      const rig = new ShardRig();
      for (let i = 0; i < 5; i++) {
        execute(rig, [`APPEND long ${'abcd'.repeat(20_000)}`]);
        execute(rig, [`APPEND mixed ${Array.from({ length: 30_000 }, (_, j) => ((i + j) * 7919 % 65_521).toString(36)).join('')}`]);
      }
      const reading = new Reading(rig, `long-${compresses}`, compresses);
      execute(rig, ['SET long x']);
      expect(reading.finish()).toBe(reading.expected);
    }
  });

  it('holds a long string whole whose beginning compresses, and whose rest does not', () => {
    const rig = new ShardRig();
    const random = new Random(1);
    const noise = Buffer.from(Array.from({ length: 50_000 }, () => 97 + random.below(26))).toString();
    execute(rig, ['SETRANGE mixed 200000 x']);
    for (let i = 0; i < 200; i++) execute(rig, [`APPEND mixed ${noise}`]);
    const reading = new Reading(rig, 'long-noise');
    expect(reading.finish()).toBe(reading.expected);
    expect(statSync(join(dir, 'long-noise.rdb')).size).toBeGreaterThan(10_200_000);
  });

  it.each(sized([2], [1, 2]))('writes large values in parts, with changes to them and to other keys and with compaction in between (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new ShardRig();
    const writers = new Writers(rig, random, 300);
    writers.write(sized(300, 1000));
    const changes = addLargeValues(rig);
    const reading = new Reading(rig, `parts-${seed}`, seed > 1);
    const mover = new KeyMover(rig.keyspace, new EagerMover(rig.keyspace.arena));
    let turnsWithinKeys = 0;
    while (!reading.isOver) {
      rig.taps.step(onePiece);
      writers.write(random.below(10));
      if (reading.log.words[PartWord.isWithin] !== 0 && ++turnsWithinKeys % 5 === 0) execute(rig, [changes[random.below(changes.length)]!]);
      if (turnsWithinKeys % sized(100, 10) === 1 && reading.log.words[PartWord.isWithin] !== 0) while (mover.step());
      reading.read();
    }
    expect(turnsWithinKeys).toBeGreaterThan(10);
    expect(reading.finish()).toBe(reading.expected);
  });

  it('saves values that are larger than its log with no reader, also while the walk is within a key', () => {
    const rig = new ShardRig();
    const entry = `* field ${'x'.repeat(1000)}`;
    // The string is in the first slot, so the walk begins with it.
    execute(rig, ['SETRANGE {06S} 2000000 x']);
    for (const key of ['written', 'walked']) for (let i = 0; i < 30; i++) execute(rig, Array<string>(50).fill(`XADD ${key} ${entry}`));
    const reading = new Reading(rig, 'overflow', false, undefined, 1 << 20);
    for (let i = 0; i < 3; i++) rig.taps.step(onePiece);
    reading.read();
    expect(reading.log.words[PartWord.isWithin]).toBe(1);
    execute(rig, [`XADD written ${entry}`]);
    expect(reading.overflowLog.freeBytes).toBeLessThan(ringBytes - 1_500_000);
    expect(reading.finish()).toBe(reading.expected);
  });

  it.each([['a file', undefined], ['memory, where no file can be made', join(dir, 'none', 'spool')]])(
    'keeps what changes while its output takes nothing in %s', (_, spoolPath) => {
      const rig = new ShardRig();
      execute(rig, Array.from({ length: sized(26, 40) }, (__, i) => `SETRANGE key:${i} 700000 ${i}`));
      const reading = new Reading(rig, 'stalled', false, spoolPath);
      reading.hasRoom = false;
      for (let i = 0; i < sized(26, 40); i++) {
        execute(rig, [`DEL key:${i}`]);
        reading.read();
      }
      expect(reading.finish()).toBe(reading.expected);
    },
  );

  it.each(sized([1], [1, 2, 3, 4, 5, 6]))('survives flushes and swaps during its walk (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new ShardRig();
    const { arena, accounts, unlinked } = rig.keyspace;
    const emptyBytes = arena.usedBytes;
    const writers = new Writers(rig, random, 300);
    const changes = ['SWAPDB 0 5', 'SWAPDB 0 7', 'SWAPDB 5 2', 'SWAPDB 7 2', 'FLUSHDB', 'FLUSHDB ASYNC', 'FLUSHALL'];
    const readings: Reading[] = [];
    for (let turn = 0; turn < sized(20, 80); turn++) {
      writers.write(turn % 10 === 0 ? sized(400, 800) : 40);
      if (turn % 10 === 0) readings.push(new Reading(rig, `flush-${seed}-${turn}`));
      if (random.below(2) === 0) execute(rig, [changes[random.below(changes.length)]!], 5 * random.below(2));
      stepOnce(rig);
      unlinked.freeSome(random.below(40_000));
      accounts.check();
    }
    for (const reading of readings) expect(reading.finish()).toBe(reading.expected);
    execute(rig, ['FLUSHALL']);
    expect([arena.usedBytes, unlinked.uncountedBytes, unlinked.pendingCount]).toEqual([emptyBytes, 0, 0]);
  });

  it('finishes a large string that is compressed and flushed between two parts', () => {
    const rig = new ShardRig();
    execute(rig, ['SETRANGE k 900000 end', 'SETRANGE k 400000 middle']);
    const reading = new Reading(rig, 'compressed');
    for (let i = 0; i < 3; i++) rig.taps.step(onePiece);
    expect(reading.log.words[PartWord.isWithin]).toBe(1);
    const key = Buffer.from('k');
    const slot = keySlot(key, 0, 1);
    const entry = rig.keyspace.find(0, slot, key, 0, 1);
    expect(compressValue(rig.keyspace, 0, slot, entry, { usesDictionary: false })).not.toBe(0);
    execute(rig, ['FLUSHALL']);
    expect(reading.finish()).toBe(reading.expected);
  });

  it('has flushed values that are on disk, whose files are compacted meanwhile', () => {
    const { files } = makeColdFiles(4 * 2 ** 20);
    const rig = new ShardRig(false, files);
    const shift = new ColdUpkeep(rig.keyspace);
    const keys = Array.from({ length: 200 }, (_, i) => `key:${i}`);
    execute(rig, keys.map((key) => `SETRANGE ${key} 10000 ${key}`));
    const reading = new Reading(rig, 'cold');
    shift.moveAll();
    execute(rig, [`DEL ${keys.slice(40).join(' ')}`, 'FLUSHALL']);
    const { fileBytes } = files;
    while (shift.tidy(true));
    expect(files.fileBytes).toBeLessThan(fileBytes / 2);
    expect(reading.finish()).toBe(reading.expected);
  });

  it('keeps flushed keys outside maxmemory, and has them freed when it is cancelled', () => {
    const rig = new ShardRig();
    const { arena, unlinked } = rig.keyspace;
    const emptyBytes = arena.usedBytes;
    const fill = Array.from({ length: 100 }, (_, i) => `SETRANGE key:${i} 49999 x`);
    execute(rig, [...fill, `SADD removed ${Array.from({ length: 1000 }, (_, i) => `member${i}`).join(' ')}`]);
    const limitBytes = rig.control.settings[Setting.maxmemory] = arena.usedBytes * 1.2;
    applyLimits({ control: rig.control, keyspaces: [rig.keyspace], clock: Date });
    const reading = new Reading(rig, 'limit');
    expect(execute(rig, ['UNLINK removed', 'FLUSHALL', ...fill])).toBe(`:1\r\n+OK\r\n${':50000\r\n'.repeat(100)}`);
    expect(arena.usedBytes).toBeGreaterThan(limitBytes);
    for (reading.close(); unlinked.hasAny; unlinked.freeSome(100)) expect(countedBytes(arena)).toBeLessThan(limitBytes);
    expect(unlinked.uncountedBytes).toBe(0);
    execute(rig, ['FLUSHALL']);
    expect(arena.usedBytes).toBe(emptyBytes);
  });

  it('gives back all memory of the shard', () => {
    const rig = new ShardRig();
    const writers = new Writers(rig, new Random(9), 3000);
    writers.write(sized(1000, 5000));
    const usedBytes = rig.keyspace.arena.usedBytes;
    const reading = new Reading(rig, 'memory');
    execute(rig, Array.from({ length: 500 }, (_, i) => `DEL none:${i}`));
    expect(rig.keyspace.arena.usedBytes).toBeGreaterThan(usedBytes);
    reading.close();
    expect(rig.keyspace.arena.usedBytes).toBe(usedBytes);
  });
});
