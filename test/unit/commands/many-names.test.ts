/** A command that names many fields, members or elements leaves the bytes that one command for each of them leaves. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { ValueLimits } from '../../../src/keyspace/value-limits.ts';
import { roundsOf } from '../../support/long-run.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { seed } from '../base/seed.ts';
import { CommandBench } from './command-bench.ts';

/** The words of a command before the names, and those of each name. `FIELDS` is followed by their number. */
type Form = readonly [head: string, ...each: ('name' | 'value' | 'score' | 'integer')[]];

const hashForms: readonly Form[] = [
  ['HSET k', 'name', 'value'],
  ['HSETEX k PX # FIELDS', 'name', 'value'],
  ['HSETEX k KEEPTTL FIELDS', 'name', 'value'],
  ['HPEXPIRE k # FIELDS', 'name'],
  ['HPEXPIRE k # GT FIELDS', 'name'],
  ['HGETEX k PX # FIELDS', 'name'],
  ['HGETEX k PERSIST FIELDS', 'name'],
  ['HPERSIST k FIELDS', 'name'],
  ['HPTTL k FIELDS', 'name'],
  ['HMGET k', 'name'],
  ['HGETDEL k FIELDS', 'name'],
  ['HDEL k', 'name'],
];
const setForms: readonly Form[] = [
  ['SADD k', 'name'],
  ['SREM k', 'name'],
  ['SMISMEMBER k', 'name'],
];
const intsetForms: readonly Form[] = [
  ['SADD k', 'integer'],
  ['SREM k', 'integer'],
];
const sortedSetForms: readonly Form[] = [
  ['ZADD k CH', 'score', 'name'],
  ['ZADD k CH GT', 'score', 'name'],
  ['ZADD k NX', 'score', 'name'],
  ['ZREM k', 'name'],
  ['ZMSCORE k', 'name'],
];
const listForms: readonly Form[] = [
  ['LPUSH k', 'value'],
  ['RPUSH k', 'value'],
];

const names = [
  '',
  '-0',
  '007',
  '9223372036854775807',
  '-9223372036854775808',
  'a',
  'abc',
  'n'.repeat(64),
  ...Array.from({ length: 90 }, (_, i) => (i % 3 === 0 ? String((-9) ** (i % 13) + i) : `field:${i}`)),
];
const scores = ['0', '-0', '1', '1.5', '-inf', 'inf', '0.30000000000000004', '4611686018427387904', '1e30', '-300'];

describe.each<[string, readonly Form[], Partial<ValueLimits>]>([
  ['a hash', hashForms, { hashMaxListpackValue: 400 }],
  ['a hash that outgrows its listpack', hashForms, { hashMaxListpackEntries: 30, hashMaxListpackValue: 290 }],
  ['a set', setForms, {}],
  ['a set that outgrows its listpack', setForms, { setMaxListpackEntries: 30 }],
  ['a set of integers', intsetForms, { setMaxIntsetEntries: 150 }],
  ['a sorted set', sortedSetForms, {}],
  ['a sorted set that outgrows its listpack', sortedSetForms, { zsetMaxListpackEntries: 40 }],
  ['a list', listForms, {}],
  ['a list of short chunks', listForms, { listMaxListpackSize: 7 }],
])('%s', (_name, forms, limits) => {
  it('is the same after one command for many names as after one for each', () => {
    const random = new Random(seed);
    const [many, single] = [new CommandBench({ limits }), new CommandBench({ limits })];
    const both = (line: string): void => expect(many.run(line)).toBe(single.run(line));
    for (let round = 0; round < roundsOf(500); round++) {
      if (random.below(30) === 0) both('DEL k');
      // An emptied key would begin anew in the middle of the single commands.
      if (forms !== listForms)
        both([forms[0]![0], ...forms[0]!.slice(1).map((part) => (part === 'name' ? 'kept' : '1'))].join(' '));
      const [head, ...each] = forms[random.below(forms.length)]!;
      const words = head.replace('#', String(1000 * (1 + random.below(4)))).split(' ');
      const first = random.below(2) === 0 ? random.below(names.length) : -1;
      const groups = Array.from({ length: 1 + random.below(random.below(2) === 0 ? 6 : 40) }, (_, i) =>
        each.map((part) => draw(random, part, first < 0 ? -1 : first + i)),
      );
      const line = (some: string[][]): string[] => [
        ...words,
        ...(head.endsWith('FIELDS') ? [`${some.length}`] : []),
        ...some.flat(),
      ];
      const reply = many.read(line(groups));
      const replies = groups.map((group) => single.read(line([group])));
      expect([head, reply]).toEqual([head, joined(head, replies)]);
      compare(many, single, forms);
    }
    many.checkAndFlush();
  });
});

function draw(random: Random, part: string, index: number): string {
  if (part === 'integer')
    return String(BigInt(random.below(200) - 100) << BigInt(random.below(60) === 0 ? random.below(57) : 0));
  if (part === 'score') return scores[random.below(scores.length)]!;
  if (part === 'name' || random.below(3) === 0)
    return names[index < 0 ? random.below(names.length) : index % names.length]!;
  return 'v'.repeat(random.below(random.below(8) === 0 ? 300 : 12));
}

function joined(head: string, replies: readonly Reply[]): unknown {
  if (Array.isArray(replies[0])) return replies.flat();
  if (/PUSH|HSETEX/.test(head)) return replies.at(-1);
  return (replies as number[]).reduce((sum, count) => sum + count);
}

/** The order of a table depends on how it has grown, and the form of a list on how much is pushed at once. */
function compare(many: CommandBench, single: CommandBench, forms: readonly Form[]): void {
  const encoding = many.read('OBJECT ENCODING k');
  expect(encoding).toEqual((forms === listForms ? many : single).read('OBJECT ENCODING k'));
  const line = String(encoding) === 'hashtable' ? 'DEBUG DIGEST-VALUE k' : 'DUMP k';
  expect(many.run(line)).toBe(single.run(line));
}
