import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { EffectLog, LogWord } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { roundsOf } from '../../support/long-run.ts';
import { respCommand, takePublished } from './effect-bytes.ts';

function makeLog(capacityBytes = 1 << 16, control = LogControl.create()): EffectLog {
  const log = EffectLog.create(capacityBytes, control);
  log.switchFile(1, 1);
  log.setSwitched();
  return log;
}

function set(writer: EffectWriter, db: number, key: Buffer, value: Buffer, expireAtMs?: number): void {
  writer.command(db, 'SET', expireAtMs === undefined ? 2 : 4);
  writer.bytes(key, 0, key.length);
  writer.bytes(value, 0, value.length);
  if (expireAtMs === undefined) return;
  writer.text('PXAT');
  writer.integer(expireAtMs);
}

describe('an effect writer', () => {
  test('writes a command as RESP after a SELECT of its database', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    set(writer, 3, Buffer.from('key'), Buffer.from('value'), 1_795_447_621_816);
    set(writer, 3, Buffer.from(''), Buffer.from('x'));
    writer.publish();
    expect(takePublished(log).toString()).toBe(Buffer.concat([
      respCommand('SELECT', '3'), respCommand('SET', 'key', 'value', 'PXAT', '1795447621816'), respCommand('SET', '', 'x'),
    ]).toString());
  });

  test.each([
    [7, [0, 1], '#B:7:3'], [2 ** 53 - 1, [1, 4, 15], '#B:9007199254740991:8012'], [1, [0, 255], `#B:1:8${'0'.repeat(62)}1`],
  ])('encloses its part of batch %d of shards %j in two lines', (id, shards, line) => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    writer.beginBatch(id, shards);
    writer.endBatch();
    writer.publish();
    expect(takePublished(log).toString()).toBe(`${line}\r\n#E\r\n`);
  });

  test('writes no lines of a batch while the log is off', () => {
    const writer = new EffectWriter(EffectLog.create(64, LogControl.create()));
    writer.beginBatch(1, [0, 1]);
    writer.endBatch();
    expect(writer.position).toBe(0);
  });

  test('tells the second when it has changed, before a transaction and not within', () => {
    const control = LogControl.create();
    const log = makeLog(1 << 16, control);
    const writer = new EffectWriter(log);
    const [key, value] = [Buffer.from('k'), Buffer.from('v')];
    control.setSecond(1000);
    set(writer, 0, key, value);
    set(writer, 0, key, value);
    control.setSecond(1001);
    writer.beginTransaction();
    for (const at of [1002, 1003]) {
      writer.command(0, 'DEL', 1);
      writer.text('k');
      control.setSecond(at);
    }
    writer.endTransaction();
    control.setSecond(0);
    set(writer, 0, key, value);
    writer.publish();
    const [effect, deletion, select] = [respCommand('SET', 'k', 'v'), respCommand('DEL', 'k'), respCommand('SELECT', '0')].map(String);
    const transaction = `#TS:1001\r\n*1\r\n$5\r\nMULTI\r\n${deletion}${deletion}*1\r\n$4\r\nEXEC\r\n`;
    expect(takePublished(log).toString()).toBe(`#TS:1000\r\n${select}${effect}${effect}${transaction}${effect}`);
    const stream = EffectLog.create(1 << 16, control);
    control.setSecond(1004);
    stream.words[LogWord.enabled] = 1;
    const streamWriter = new EffectWriter(stream);
    set(streamWriter, 0, key, value);
    streamWriter.publish();
    expect(takePublished(stream).toString()).toBe(`${select}${effect}`);
  });

  test('publishes nothing before it is told to', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    set(writer, 0, Buffer.from('a'), Buffer.from('1'));
    expect(takePublished(log)).toHaveLength(0);
    expect(writer.publish()).toBe(writer.position);
    expect(takePublished(log).length).toBe(writer.position);
  });

  test('writes every safe integer in decimal', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    fc.assert(fc.property(fc.maxSafeInteger(), (n) => {
      writer.command(0, 'X', 1);
      writer.integer(n);
      writer.publish();
      expect(takePublished(log).toString()).toContain(respCommand('X', String(n)).toString());
    }));
    for (const n of [0, -1, 9, 10, 2 ** 31 - 1, 2 ** 31, 10 ** 10, 20_000_000_000, -(2 ** 31), Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER]) {
      writer.command(0, 'X', 1);
      writer.integer(n);
      writer.publish();
      expect(takePublished(log).toString()).toBe(respCommand('X', String(n)).toString());
    }
  });

  test('writes the same bytes as a naive model, around the end of the ring and of int32', () => {
    const value = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes));
    const effect = fc.record({
      db: fc.integer({ min: 0, max: 2 }), name: fc.constantFrom('SET', 'DEL', 'RPUSH'), args: fc.array(value, { minLength: 1, maxLength: 80 }),
    });
    fc.assert(fc.property(fc.array(effect, { maxLength: 12 }), fc.integer(), (effects, start) => {
      const log = startedAt(makeLog(1 << 10), start);
      const received: Buffer[] = [];
      log.onFull = () => received.push(takePublished(log));
      const writer = new EffectWriter(log);
      const expected: Buffer[] = [];
      let db = -1;
      for (const { name, args, ...rest } of effects) {
        writer.command(rest.db, name, args.length);
        for (const arg of args) writer.bytes(arg, 0, arg.length);
        if (rest.db !== db) expected.push(respCommand('SELECT', String(rest.db)));
        ({ db } = rest);
        expected.push(respCommand(name, ...args));
      }
      writer.publish();
      received.push(takePublished(log));
      expect(Buffer.concat(received).equals(Buffer.concat(expected))).toBe(true);
    }), { numRuns: roundsOf(300) });
  });

  test('takes arguments from any place in their source', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    const source = Buffer.from(Array.from({ length: 500 }, (_, i) => 33 + (i % 90)));
    for (const [offset, length] of [[0, 1], [7, 24], [3, 25], [11, 200], [499, 1], [500, 0]] as const) {
      writer.command(0, 'DEL', 1);
      writer.bytes(source, offset, length);
      writer.publish();
      expect(takePublished(log).toString()).toContain(respCommand('DEL', source.subarray(offset, offset + length)).toString());
    }
  });

  test('does nothing while effects are off', () => {
    const log = EffectLog.create(1 << 12, LogControl.create());
    const writer = new EffectWriter(log);
    expect(writer.enabled).toBe(false);
    writer.beginTransaction();
    set(writer, 0, Buffer.from('a'), Buffer.from('1'), 17);
    writer.endTransaction();
    expect(writer.publish()).toBe(0);
  });

  test('selects the database again in a new file', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    set(writer, 1, Buffer.from('a'), Buffer.from('1'));
    writer.publish();
    takePublished(log);
    log.switchFile(1, 2);
    set(writer, 1, Buffer.from('b'), Buffer.from('2'));
    writer.publish();
    expect(takePublished(log).toString()).toBe(`${respCommand('SELECT', '1')}${respCommand('SET', 'b', '2')}`);
  });

  test('allocates nothing for the effect of SET', () => {
    const log = makeLog(1 << 20);
    const writer = new EffectWriter(log);
    const key = new Uint8Array(16).fill(97);
    const value = new Uint8Array(200).fill(98);
    const expireAtMs = 1_795_447_621_816;
    const run = (count: number): void => {
      for (let i = 0; i < count; i++) {
        writer.command(0, 'SET', 4);
        writer.bytes(key, 0, key.length);
        writer.bytes(value, 0, value.length);
        writer.bytes(pxat, 0, pxat.length);
        writer.integer(expireAtMs);
        log.setConsumed(writer.publish());
      }
    };
    // The small size of the suite turns this off, and without it large numbers are passed as objects.
    setFlagsFromString('--turbo-inlining');
    // V8 compiles in the background, which may take some rounds on a busy machine.
    // The smallest object is 12 bytes; what is counted here belongs to the compiler and the runner.
    const bytesMax = 400_000 * 4;
    let bytes = Infinity;
    for (let round = 0; round < 10 && bytes >= bytesMax; round++) {
      const before = getHeapStatistics().total_allocated_bytes;
      run(400_000);
      bytes = getHeapStatistics().total_allocated_bytes - before;
    }
    expect(bytes).toBeLessThan(bytesMax);
  });
});

describe('a transaction of one shard', () => {
  test('stands between MULTI and EXEC', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    writer.beginTransaction();
    set(writer, 0, Buffer.from('a'), Buffer.from('1'));
    set(writer, 0, Buffer.from('b'), Buffer.from('2'));
    writer.endTransaction();
    set(writer, 0, Buffer.from('c'), Buffer.from('3'));
    writer.publish();
    expect(takePublished(log).toString()).toBe([
      respCommand('MULTI'), respCommand('SELECT', '0'), respCommand('SET', 'a', '1'), respCommand('SET', 'b', '2'), respCommand('EXEC'),
      respCommand('SET', 'c', '3'),
    ].join(''));
  });

  test('without an effect leaves no trace', () => {
    const log = makeLog();
    const writer = new EffectWriter(log);
    writer.beginTransaction();
    writer.endTransaction();
    expect(writer.publish()).toBe(0);
  });
});

const pxat = Buffer.from('PXAT');

/** Makes a log look as if `position` bytes had gone through it already. */
function startedAt(log: EffectLog, position: number): EffectLog {
  for (const word of [LogWord.head, LogWord.written, LogWord.consumed, LogWord.durable]) log.words[word] = position;
  log.progress.format(position);
  log.words[LogWord.limit] = (position + log.capacityBytes) | 0;
  return log;
}
