/** Which values are compressed and when, and that commands cannot tell. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { slotOfKey } from '../../../src/base/slot-of-key.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Dictionaries } from '../../../src/cold/dictionaries.ts';
import { DictionaryTrainer } from '../../../src/cold/dictionary-trainer.ts';
import { emitEntry } from '../../../src/commands/emit-entry.ts';
import { PartEmitter } from '../../../src/commands/part-emitter.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { IdleCompression } from '../../../src/eviction/idle-compression.ts';
import { sweepAll } from '../../../src/eviction/key-sweep.ts';
import { valueAddress } from '../../../src/keyspace/entry.ts';
import { PayloadScale } from '../../../src/persistence/rdb/payload-facts.ts';
import { KeyWalk } from '../../../src/shard/key-walk.ts';
import { isCompressed } from '../../../src/structures/list-chunk.ts';
import { jsonValue, randomValue, webValue } from '../../support/web-values.ts';
import { CommandBench, type CommandLine } from '../commands/command-bench.ts';
import { effectText, RecordedEffects } from '../commands/recorded-effects.ts';
import { StrictArena } from '../memory/strict-arena.ts';
import { piecesOf } from '../shard/steps.ts';

const fields = Array.from({ length: 60 }, (_, i) => `a field or its value ${i}`);

function setUp(usesDictionary = true) {
  const bench = new CommandBench({ makeArena: (size) => new StrictArena(size) });
  const keyspace = bench.keyspaces[0]!;
  keyspace.compressed.trainer = new DictionaryTrainer(new Dictionaries());
  bench.control.settings[Setting.valueCompression] = 1;
  bench.control.settings[Setting.compressionIdleSeconds] = 60;
  bench.control.settings[Setting.compressionDictionary] = Number(usesDictionary);
  /** Each step is taken by a new object, as by another worker. */
  const idle = (seconds: number): void => {
    bench.nowMs += seconds * 1000;
    while (new IdleCompression(keyspace, bench.control, { now: () => bench.nowMs }).step(piecesOf(3)));
  };
  return { bench, keyspace, compressed: keyspace.compressed, idle, random: new Random(1) };
}

const nameOf = (i: number): string => `${['user:profile:', 'cache/pages/v2/'][i % 2]}${i * 7919}`;

describe('compression', () => {
  it.each([
    [
      'list',
      (i: number, text: string) => ['RPUSH', 'k', `${i} ${text}`],
      'LRANGE k 0 -1',
      ['LSET k 900 x', 'LPOP k 70', 'RPUSH k y', 'LREM k 0 x', 'LTRIM k 500 -500'],
    ],
    [
      'stream',
      (i: number, text: string) => ['XADD', 'k', `${i + 1}-0`, 'field', text],
      'XRANGE k - +',
      ['XDEL k 900-0 901-0 2000-0', 'XADD k 3000-0 a b', 'XTRIM k MAXLEN 1495', 'XDELEX k ACKED IDS 1 1200-0'],
    ],
  ])('takes the nodes of a %s once it is idle', (_, adding, reading, changes) => {
    const [{ bench, keyspace, compressed, idle, random }, plain] = [setUp(), new CommandBench()];
    Object.assign(keyspace.limits, { valueCompression: 1 });
    const agree = (line: CommandLine) => expect(bench.run(line)).toBe(plain.run(line));
    for (let i = 0; i < 2000; i++) agree(adding(i, webValue(random, 200)));
    expect(compressed.figure('savedBytes')).toBe(0);
    for (const change of changes) {
      idle(60);
      for (const line of [
        reading,
        'DUMP k',
        'DEBUG DIGEST',
        'OBJECT ENCODING k',
        'COPY k copy REPLACE',
        change,
        reading,
      ])
        agree(line);
      bench.check();
    }
    const savedBytes = compressed.figure('savedBytes');
    expect(savedBytes).toBeGreaterThan(80_000);
    // A copy takes the nodes as they are.
    agree('COPY k other');
    expect(compressed.figure('savedBytes')).toBeGreaterThan(savedBytes + 80_000);
    agree(reading.replace(' k ', ' other '));
    bench.checkAndFlush();
    expect([compressed.figure('savedBytes'), compressed.figure('bytes')]).toEqual([0, 0]);
  });

  it.each([true, false])('finds every node that random changes have left plain (memory is short: %s)', (isShort) => {
    const [{ bench, keyspace, random }, plain] = [setUp(), new CommandBench()];
    Object.assign(keyspace.limits, { valueCompression: 1, listMaxListpackSize: 4, streamNodeMaxEntries: 4 });
    keyspace.compressed.isMemoryShort = () => isShort;
    const text = () => `${random.below(20)}`.repeat(100);
    const changes = [
      () => `${['L', 'R'][random.below(2)]}PUSH l ${Array.from({ length: 1 + random.below(9) }, text).join(' ')}`,
      () => `${['L', 'R'][random.below(2)]}POP l ${random.below(6)}`,
      () => `LINSERT l ${['BEFORE', 'AFTER'][random.below(2)]} ${text()} ${text()}`,
      () => `LSET l ${random.below(60)} ${text()}`,
      () => `LREM l ${random.below(5) - 2 || 1} ${text()}`,
      (i: number) => `XADD s ${i + 1} f ${text()}`,
      (i: number) => `XDEL s ${random.below(i + 1)} ${random.below(i + 1)} ${random.below(i + 1)}`,
      () => `XTRIM s MAXLEN ${60 + random.below(60)}`,
    ];
    const find = (key: string) => keyspace.find(0, slotOfKey(key), Buffer.from(key), 0, 1);
    for (let i = 0; i < 1500; i++) {
      const line = changes[random.below(changes.length)]!(i);
      expect(bench.run(line)).toBe(plain.run(line));
      if (i % 20 !== 19) continue;
      sweepAll(keyspace, { usesDictionary: false });
      const [list, stream, { arena, lists, streams }] = [find('l'), find('s'), keyspace];
      let plainCount = 0;
      if (list !== 0 && lists.encodingName(list) === 'quicklist')
        lists.quicklists.each(valueAddress(arena, list), (chunk) => (plainCount += +!isCompressed(arena.i32, chunk)));
      if (stream !== 0)
        streams.forEachNode(streams.headOf(stream), (node) => (plainCount += +!streams.nodes.isPacked(node)));
      expect(plainCount).toBe(0);
    }
    for (const line of ['LRANGE l 0 -1', 'XRANGE s - +']) expect(bench.run(line)).toBe(plain.run(line));
    bench.checkAndFlush();
  });

  it('waits longer while many values come back', () => {
    const { bench, compressed, idle, random } = setUp();
    const writeAll = () => {
      for (let i = 0; i < 400; i++) bench.run(['APPEND', `k${i}`, webValue(random, 400)]);
    };
    writeAll();
    idle(60);
    writeAll();
    expect([60, 60].map((seconds) => (idle(seconds), compressed.count))).toEqual([0, 400]);
  });

  it('takes what idle keys begin with only once, and commands cannot tell', () => {
    const [{ bench, keyspace, idle }, plain] = [setUp(), new CommandBench()];
    const agree = (line: CommandLine) => expect(bench.run(line)).toBe(plain.run(line));
    const names = Array.from({ length: 3000 }, (_, i) => nameOf(i));
    for (const [i, name] of names.entries())
      agree(
        [
          ['SET', name, 'v', 'EX', '9999'],
          ['SET', name, '1'],
          ['SADD', name, 'a'],
        ][i % 3]!,
      );
    const before = keyspace.arena.usedBytes;
    for (const seconds of [60, 30]) idle(seconds);
    plain.nowMs = bench.nowMs;
    expect(before - keyspace.arena.usedBytes).toBeGreaterThan(names.length * 8);
    for (const line of [
      'KEYS *',
      'SCAN 0 COUNT 500 MATCH user:*',
      'DEBUG DIGEST',
      'GET user:profile:',
      'GET user:profile:00',
    ])
      agree(line);
    const changes = ['EXPIRE # 50', 'APPEND # xy', 'SET # w KEEPTTL', 'SADD # b', 'RENAME # #x', 'PERSIST #', 'DEL #'];
    for (const [i, name] of names.entries()) {
      for (const line of [changes[i % changes.length]!, 'PTTL #', 'DUMP #']) agree(line.replaceAll('#', name));
    }
    expect(bench.effects().slice(-3000)).toEqual(plain.effects().slice(-3000));
    agree('DEBUG DIGEST');
    bench.checkAndFlush();
  });

  it('takes the values that have been idle, and counts what it saves', () => {
    const {
      bench,
      keyspace: { arena },
      compressed,
      idle,
      random,
    } = setUp();
    for (let i = 0; i < 50; i++) bench.run(['SET', `{${i % 2}}${i}`, webValue(random, 3000)]);
    const before = arena.usedBytes;
    idle(59);
    expect(compressed.count).toBe(0);
    bench.run('GET {0}0');
    bench.takeEffects();
    idle(30);
    expect([compressed.count, compressed.figure('savedBytes'), bench.effects()]).toEqual([
      49,
      before - arena.usedBytes,
      [],
    ]);
    expect(compressed.figure('savedBytes')).toBeGreaterThan(49 * 1500);
    for (const line of [
      'EXISTS {1}1',
      'TYPE {1}1',
      'EXPIRE {1}1 1000',
      'MEMORY USAGE {1}1',
      'SET {0}2 x',
      'DEL {1}3',
      'GET {0}4',
    ])
      bench.run(line);
    expect([compressed.count, compressed.figure('decompressions')]).toEqual([46, 1]);
    bench.checkAndFlush();
    expect([compressed.count, compressed.figure('savedBytes'), compressed.figure('bytes')]).toEqual([0, 0, 0]);
  });

  it.each([
    ['a string', ['SET', 'k', webValue(new Random(1), 500), 'EX', '9999'], 'GET k'],
    ['a large string', ['APPEND', 'k', webValue(new Random(1), 1000).repeat(300)], 'GET k'],
    ['a hash', ['HSET', 'k', ...fields], 'HGETALL k'],
    ['a hash with a long field', ['HSET', 'k', ...fields, 'long', 'x'.repeat(100), '7', '-12'], 'HMGET k long 7'],
    ['a set', ['SADD', 'k', ...fields, '7'], 'SMEMBERS k'],
    ['a set of integers', ['SADD', 'k', ...fields.map((_, i) => `${2 ** 40 + i}`)], 'SMEMBERS k'],
    ['a sorted set', ['ZADD', 'k', ...fields.flatMap((field, i) => [`${i / 4}`, field])], 'ZRANGE k 0 -1 WITHSCORES'],
    ['a short list', ['LPUSH', 'k', ...fields], 'LRANGE k 0 -1'],
    [
      'a JSON document',
      ['JSON.SET', 'k', '$', `[1.0,1e300,-0.0,"\\u00e9",${jsonValue(new Random(1), 5000)}]`],
      'JSON.GET k',
    ],
  ])('leaves %s as it was', (_, making, reading) => {
    const { bench, keyspace, compressed, idle } = setUp();
    bench.run(making);
    Object.assign(keyspace.limits, { hashMaxListpackEntries: 1, setMaxListpackEntries: 1, zsetMaxListpackEntries: 1 });
    const lines = ['OBJECT ENCODING k', 'DUMP k', 'DEBUG DIGEST', reading, 'OBJECT ENCODING k', 'PEXPIRETIME k'];
    const rewritten = (): string[] => {
      const effects = new RecordedEffects();
      effects.changeDatabases();
      emitEntry(effects, 0, keyspace, keyspace.find(0, slotOfKey('k'), Buffer.from('k'), 0, 1));
      return effects.take().map(effectText);
    };
    const [before, effects] = [lines.map((line) => bench.run(line)), rewritten()];
    idle(60);
    expect(rewritten()).toEqual(effects);
    expect([compressed.count, bench.run('OBJECT IDLETIME k')]).toEqual([1, ':60\r\n']);
    expect(lines.map((line) => bench.run(line))).toEqual(before);
    expect(compressed.count).toBe(0);
    bench.checkAndFlush();
  });

  it('may come between two parts of a string in a snapshot', () => {
    const { bench, keyspace, compressed, idle } = setUp();
    const value = 'abcde'.repeat(200_000);
    bench.run(['SET', 'k', value]);
    const effects = new RecordedEffects();
    effects.changeDatabases();
    const parts = new PartEmitter(keyspace, effects);
    const all = new Uint8Array(16_384).fill(1);
    const walk = new KeyWalk(
      keyspace,
      EffectLog.create(2 ** 16, LogControl.create('no')),
      { slots: all, databases: all },
      {
        position: 0,
        write: () => undefined,
        end: () => undefined,
        writePart: (...part) => parts.emit(...part),
      },
    );
    while (walk.mayStep) {
      walk.step();
      idle(60);
    }
    expect(compressed.count).toBe(1);
    bench.run('DEL k');
    for (const { words } of effects.take()) bench.run(words.map(String));
    expect(bench.run('GET k')).toBe(`$1000000\r\n${value}\r\n`);
  });

  it('tries what does not shrink only once, until it is written', () => {
    const { bench, compressed, idle, random } = setUp();
    for (let i = 0; i < 200; i++) bench.run(['SET', `k${i}`, randomValue(random, 1000)]);
    idle(60);
    bench.run('GET k0');
    bench.run(['SET', 'k1', 'x'.repeat(1000)]);
    bench.run(['APPEND', 'k2', 'x'.repeat(5000)]);
    idle(60);
    expect([compressed.figure('failures'), compressed.count, compressed.dictionaryCount]).toEqual([200, 2, 0]);
  });

  it('saves more of small values with a dictionary, as tessera check foresees', () => {
    const scale = new PayloadScale();
    const [withIt, without] = [true, false].map((usesDictionary) => {
      const { bench, compressed, idle, random } = setUp(usesDictionary);
      const values = Array.from({ length: 500 }, () => webValue(random, 400));
      for (const [i, value] of values.entries()) bench.run(['SET', `k${i}`, value]);
      idle(60);
      const figures = { bytes: compressed.figure('bytes'), savedBytes: compressed.figure('savedBytes') };
      for (const [i, value] of values.entries()) {
        const dump = bench.runBytes(`DUMP k${i}`);
        if (usesDictionary) scale.bytesOf(Buffer.from(`k${i}`), dump.subarray(dump.indexOf('\n') + 1, -2), false);
        expect(bench.read(`GET k${i}`)).toBe(value);
      }
      return figures;
    });
    expect(withIt!.bytes).toBeLessThan(without!.bytes * 0.85);
    expect(scale.savedBytes / withIt!.savedBytes).toBeCloseTo(1, 1);
  });
});
