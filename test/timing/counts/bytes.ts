/** Counts what a key adds to `used_memory`, with its share of the tables, both plain and compressed. */
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Dictionaries } from '../../../src/cold/dictionaries.ts';
import { DictionaryTrainer } from '../../../src/cold/dictionary-trainer.ts';
import { shrinkKey } from '../../../src/persistence/compress-value.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import type { Counts } from './records.ts';

interface DataSet {
  readonly keyCount: number;
  /** Whether compression leaves such values alone. */
  readonly staysPlain?: boolean;
  /** Returns the commands that make a key. */
  readonly write: (key: string, random: Random) => string[][];
}

const some = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const word = (random: Random): string => random.below(1e9).toString(36);

const dataSets: Readonly<Record<string, DataSet>> = {
  'short string with a TTL': { keyCount: 20_000, write: (key, random) => [['SET', key, word(random), 'EX', '3600']] },
  'JSON string': { keyCount: 5000, write: (key, random) => [['SET', key, JSON.stringify(orderOf(random))]] },
  'hash of 8 fields': {
    keyCount: 5000,
    write: (key, random) => [['HSET', key, ...Object.entries(orderOf(random)).flat()]],
  },
  'set of 1,000': {
    keyCount: 10,
    staysPlain: true,
    write: (key, random) => [['SADD', key, ...some(1000, () => word(random))]],
  },
  'sorted set of 1,000': {
    keyCount: 10,
    staysPlain: true,
    write: (key, random) => [['ZADD', key, ...some(1000, (i) => [`${i}`, word(random)]).flat()]],
  },
  'list of 1,000': {
    keyCount: 5,
    write: (key, random) => [['RPUSH', key, ...some(1000, () => JSON.stringify(orderOf(random)))]],
  },
  'stream of 1,000': {
    keyCount: 5,
    write: (key, random) => some(1000, () => ['XADD', key, '*', ...Object.entries(orderOf(random)).flat()]),
  },
};

export function countBytes(): Counts {
  const counts: Counts = {};
  for (const [name, { keyCount, staysPlain, write }] of Object.entries(dataSets)) {
    const [bench, random] = [new CommandBench(), new Random(1)];
    const keyspace = bench.keyspaces[0]!;
    keyspace.compressed.trainer = new DictionaryTrainer(new Dictionaries());
    // The hash tag keeps the cost of 16,384 slots, which a large data set spreads thinly, out of these small ones.
    const keys = some(keyCount, (i) => `{shop}:order:${100_000 + i}`);
    const emptyBytes = keyspace.arena.usedBytes;
    const bytesOfKey = (): number => Math.round((keyspace.arena.usedBytes - emptyBytes) / keyCount);
    for (const command of keys.flatMap((key) => write(key, random))) {
      const reply = bench.run(command);
      if (reply.startsWith('-')) throw new Error(`${command[0]} has answered ${reply}`);
    }
    counts[name] = bytesOfKey();
    if (staysPlain === true) continue;
    for (const key of keys.map((text) => Buffer.from(text))) {
      const slot = keySlot(key, 0, key.length);
      const entry = keyspace.find(0, slot, key, 0, key.length);
      while (shrinkKey(keyspace, 0, slot, entry, { usesDictionary: true }));
    }
    counts[`${name}, compressed`] = bytesOfKey();
  }
  return counts;
}

function orderOf(random: Random): Record<string, string> {
  const oneOf = (...texts: string[]): string => texts[random.below(texts.length)]!;
  return {
    customer: `${word(random)}@example.com`,
    status: oneOf('waiting for payment', 'being packed', 'handed to the carrier', 'delivered'),
    created: new Date(1.7e12 + 1000 * random.below(1e7)).toISOString(),
    total: (random.below(50_000) / 100).toFixed(2),
    currency: oneOf('EUR', 'USD', 'GBP'),
    shipping: oneOf('standard, three to five days', 'express, next day', 'pickup at the store'),
    invoice: `https://shop.example.com/account/invoices/${word(random)}.pdf`,
    channel: oneOf('web', 'app', 'phone'),
  };
}
