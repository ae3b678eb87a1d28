/** Members that expire, and what leaves as effects. Replies and error texts are those of Redis 8.12. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { RdbType } from '../../../../src/persistence/rdb/rdb-types.ts';
import { sized } from '../../../support/long-run.ts';
import { naiveListpack } from '../../structures/listpack-fixture.ts';
import { redisVersion } from '../../persistence/rdb/newer-values.ts';
import { bodyOf, sealed, text } from '../../persistence/rdb/payloads.ts';
import { CommandBench } from '../command-bench.ts';
import { play } from '../play.ts';

const now = 1_700_000_000_000;
let bench: CommandBench;
beforeEach(() => { bench = new CommandBench({ shards: 2 }); });
afterEach(() => bench.checkAndFlush());

const differing = (script: string): string[] => play(bench, script);

describe.each([['small', 0], ['large', 600]])('members of a %s set', (_, others) => {
  beforeEach(() => {
    if (others > 0) bench.run(['SADD', 's', ...Array.from({ length: others }, (__, i) => `other:${i}`)]);
  });

  it('get their expiry from SEXPIRE and its likes', () => {
    expect(differing(`
      SADD s a 2                                          -> :2           => SADD s a 2
      SEXPIRE s 10 MEMBERS 3 a 2 x                        -> *3 :1 :1 :-2 => SPEXPIREAT s ${now + 10_000} MEMBERS 2 a 2
      SPEXPIRE s 500 MEMBERS 1 a                          -> *1 :1        => SPEXPIREAT s ${now + 500} MEMBERS 1 a
      SEXPIREAT s 1700000100 MEMBERS 1 2                  -> *1 :1        => SPEXPIREAT s 1700000100000 MEMBERS 1 2
      SPEXPIREAT s 1700000200000 LT MEMBERS 1 2           -> *1 :0        => nothing
      SEXPIRE missing 10 MEMBERS 2 x y                    -> *2 :-2 :-2   => nothing
      SPTTL s MEMBERS 3 a 2 x                             -> *3 :500 :100000 :-2
      STTL s MEMBERS 2 a 2                                -> *2 :1 :100
      SPEXPIRETIME s MEMBERS 2 a 2                        -> *2 :${now + 500} :1700000100000
      SEXPIRETIME s MEMBERS 2 a 2                         -> *2 :1700000001 :1700000100
      SPERSIST s MEMBERS 3 a x a                          -> *3 :1 :-2 :-1 => SPERSIST s MEMBERS 1 a
      STTL s MEMBERS 1 a                                  -> *1 :-1
      SADD s 2                                            -> :0           => nothing
      SPTTL s MEMBERS 1 2                                 -> *1 :100000
      SCARD s                                             -> :${others + 2}
    `)).toEqual([]);
  });

  it('are removed by a time that has come, and when theirs has', () => {
    expect(differing(`
      SADD s a b c d                                      -> :4
      SEXPIRE s 0 MEMBERS 2 a x                           -> *2 :2 :-2    => SREM s a
      SPEXPIRE s 70 MEMBERS 2 b c                         -> *2 :1 :1     => SPEXPIREAT s ${now + 70} MEMBERS 2 b c
    `)).toEqual([]);
    bench.nowMs += 100;
    expect(differing(`
      SISMEMBER s b                                       -> :0           => SREM s b c
      SCARD s                                             -> :${others + 1} => nothing
    `)).toEqual([]);
  });

  it('come with their expiry by SADDEX', () => {
    expect(differing(`
      SADDEX s EX 10 MEMBERS 2 a b                        -> :1           => SADDEX s PXAT ${now + 10_000} MEMBERS 2 a b
      SADDEX s MNX MEMBERS 2 b c                          -> :0           => nothing
      SADDEX s MXX KEEPTTL MEMBERS 1 b                    -> :1           => SADDEX s KEEPTTL MEMBERS 1 b
      STTL s MEMBERS 2 a b                                -> *2 :10 :10
      SADDEX s MEMBERS 2 b c                              -> :1           => SADDEX s MEMBERS 2 b c
      STTL s MEMBERS 3 a b c                              -> *3 :10 :-1 :-1
      SADDEX s PXAT 1 MEMBERS 2 a z                       -> :1           => SREM s a
      SADDEX missing EX 0 MEMBERS 1 a                     -> :1           => nothing
      SADDEX missing MXX MEMBERS 1 a                      -> :0           => nothing
      SCARD s                                             -> :${others + 2}
    `)).toEqual([]);
  });

  it('keep their expiry under other keys, in payloads, and in what replicas are given', () => {
    bench.run('SADD s a b');
    bench.run('SPEXPIREAT s 1800000000000 MEMBERS 1 a');
    expect(bench.read('COPY s t')).toBe(1);
    expect(bench.read('RENAME t u')).toBe('OK');
    expect(bench.read('MOVE u 1')).toBe(1);
    bench.db = 1;
    const payload = bodyOf(bench.runBytes('DUMP u'));
    expect(payload[0]).toBe(RdbType.setMetadata);
    expect(bench.run(['RESTORE', 'v', '0', payload])).toBe('+OK\r\n');
    const other = new CommandBench();
    other.replay(bench.takeEffects());
    for (const [each, db, key] of [[bench, 0, 's'], [bench, 1, 'u'], [bench, 1, 'v'], [other, 0, 's'], [other, 1, 'v']] as const) {
      each.db = db;
      expect(each.read(['SPEXPIRETIME', key, 'MEMBERS', '2', 'a', 'b'])).toEqual([1_800_000_000_000, -1]);
    }
    bench.db = 0;
  });
});

it.each([
  // The words of each command, and times that are sooner and later than the one that `old` has.
  ['SEXPIRE', ['SEXPIRE NX', 'SEXPIRE XX', 'SEXPIRE GT', 'SEXPIRE LT'], '50', '150'],
  ['SPEXPIRE', ['SPEXPIRE NX', 'SPEXPIRE XX', 'SPEXPIRE GT', 'SPEXPIRE LT'], '50000', '150000'],
  ['SEXPIREAT', ['SEXPIREAT NX', 'SEXPIREAT XX', 'SEXPIREAT GT', 'SEXPIREAT LT'], '1700000050', '1700000150'],
  ['SPEXPIREAT', ['SPEXPIREAT NX', 'SPEXPIREAT XX', 'SPEXPIREAT GT', 'SPEXPIREAT LT'], '1700000050000', '1700000150000'],
] as const)('%s keeps to its conditions', (_, forms, sooner, later) => {
  const results = forms.map((form) => {
    const [name, condition] = form.split(' ') as [string, string];
    return [sooner, later].map((time) => {
      bench.run('SADDEX s EX 100 MEMBERS 1 old');
      bench.run('SADDEX s MEMBERS 1 never');
      return bench.read([name, 's', time, condition, 'MEMBERS', '2', 'old', 'never']);
    });
  });
  // What never expires counts as what expires last.
  expect(results).toEqual([[[0, 1], [0, 1]], [[1, 0], [1, 0]], [[0, 0], [1, 0]], [[1, 1], [0, 1]]]);
});

it('the key goes with its last member', () => {
  bench.run('SADDEX s PX 5 MEMBERS 2 a b');
  bench.nowMs += 10;
  expect(differing('EXISTS s -> :0 => DEL s')).toEqual([]);
});

it('a small set that expires is a listpackex, as in Redis, and a large one a hashtable', () => {
  bench.run('SADDEX s EX 5 MEMBERS 2 a b');
  expect(bench.read('OBJECT ENCODING s')).toBe('listpackex');
  bench.run(['SADD', 's', ...Array.from({ length: 200 }, (_, i) => `m${i}`)]);
  expect(bench.read('OBJECT ENCODING s')).toBe('hashtable');
});

it('both forms of Redis 8.12 are read', () => {
  const packed = naiveListpack(['a', 1_800_000_000_000, '7', 0].map((element) => Buffer.from(String(element))));
  const small = sealed(RdbType.setListpackEx, (writer) => {
    writer.int64(1_800_000_000_000n);
    writer.blob(packed, 0, packed.length);
  }, redisVersion);
  const large = sealed(RdbType.setMetadata, (writer) => {
    writer.int64(1_800_000_000_000n);
    writer.count(2);
    for (const [member, stated] of [['a', 1], ['7', 0]] as const) {
      writer.count(stated);
      text(writer, member);
    }
  }, redisVersion);
  for (const payload of [small, large]) {
    expect(bench.run(['RESTORE', 's', '0', payload, 'REPLACE'])).toBe('+OK\r\n');
    expect(bench.read('SPEXPIRETIME s MEMBERS 2 a 7')).toEqual([1_800_000_000_000, -1]);
  }
});

it('wrong arguments are refused in words of Redis', () => {
  expect(differing(`
    SADD s a                                 -> :1
    SEXPIRE s 10 MEMBER 1 a                  -> -ERR unknown argument: MEMBER
    SEXPIRE s 10 NX XX MEMBERS 1 a           -> -ERR Multiple condition flags specified
    SEXPIRE s -1 MEMBERS 1 a                 -> -ERR invalid expire time, must be >= 0
    SEXPIRE s 10 MEMBERS 0 a                 -> -ERR Parameter \`numMembers\` should be greater than 0
    SEXPIRE s 10 MEMBERS 2 a                 -> -ERR wrong number of arguments
    STTL s FIELDS 1 a                        -> -ERR Mandatory argument MEMBERS is missing or not at the right position
    STTL s MEMBERS 2 a                       -> -ERR The \`nummembers\` parameter must match the number of arguments
    SADDEX s MNX MXX MEMBERS 1 a             -> -ERR Only one of MXX or MNX arguments can be specified
    SADDEX s EX 1 KEEPTTL MEMBERS 1 a        -> -ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified
    SADDEX s EX 1 MNX                        -> -ERR missing MEMBERS argument
  `)).toEqual([]);
});

it('random changes agree with a plain model', () => {
  const random = new Random(35);
  const model = new Map<string, number>();
  const differences: number[] = [];
  for (let step = 0; step < sized(1000, 3000); step++) {
    const member = String(random.below(300));
    const atMs = bench.nowMs + 1 + random.below(400);
    const kind = random.below(6);
    if (kind < 2) {
      bench.run(['SADD', 's', member]);
      if (!model.has(member)) model.set(member, Infinity);
    } else if (kind === 2) {
      bench.run(['SADDEX', 's', 'PXAT', String(atMs), 'MEMBERS', '1', member]);
      model.set(member, atMs);
    } else if (kind === 3) {
      bench.run(['SPEXPIREAT', 's', String(atMs), 'MEMBERS', '1', member]);
      if (model.has(member)) model.set(member, atMs);
    } else if (kind === 4) {
      bench.run(['SREM', 's', member]);
      model.delete(member);
    } else {
      bench.nowMs += random.below(20);
      for (const [each, dueMs] of model) if (dueMs <= bench.nowMs) model.delete(each);
      if (new Set(bench.read('SMEMBERS s') as string[]).symmetricDifference(new Set(model.keys())).size > 0) differences.push(step);
    }
  }
  expect(differences).toEqual([]);
});
