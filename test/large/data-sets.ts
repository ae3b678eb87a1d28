/** Data with large values. All keys share a slot. Nothing in it compresses unless its name says so. */
import { createCipheriv } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { CLOSED, encodeCommand, type RespClient, type Word } from '../support/resp-client.ts';

export const tag = '{large}';
export const mib = 2 ** 20;
const batchBytes = 4 * mib;
const elementsPerCommand = 10_000;
/** The first of January 2100. */
const expiryMs = 4_102_444_800_000;

export interface DataSet {
  readonly name: string;
  readonly keys: readonly string[];
  /** Yields the commands that make it. */
  commands(): Iterable<readonly Word[]>;
}

/** Returns bytes that look random, and are the same for the same seed. */
export function noise(length: number, seed: number): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(length));
}

export function strings(count: number, bytes: number): DataSet {
  const keys = Array.from({ length: count }, (_, i) => `${tag}string:${bytes}:${i}`);
  return {
    name: `${count === 1 ? 'a string' : `${count} strings`} of ${bytes / mib} MB`,
    keys,
    * commands() {
      for (const [i, key] of keys.entries()) yield ['SET', key, noise(bytes, i)];
    },
  };
}

/** A string whose first half compresses well, and that expires. */
export function halfEmptyString(bytes: number): DataSet {
  const key = `${tag}half-empty`;
  return { name: 'a half empty string', keys: [key], commands: () => [['SETRANGE', key, bytes / 2, noise(bytes / 2, 1)], ['PEXPIREAT', key, expiryMs]] };
}

/** A list of short texts, or of elements with `elementBytes` each. */
export function list(count: number, elementBytes = 0): DataSet {
  const key = `${tag}list:${elementBytes}`;
  return {
    name: `a list of ${count.toLocaleString('en')} elements${elementBytes === 0 ? '' : ` of ${elementBytes} bytes`}`,
    keys: [key],
    commands: () => batches(['RPUSH', key], count, (i) => [elementBytes === 0 ? `element:${i}` : noise(elementBytes, i)], elementBytes),
  };
}

/** A hash, a set, a sorted set and a stream. */
export function collections(count: number): DataSet {
  const keys = ['hash', 'set', 'zset', 'stream'].map((name) => tag + name);
  const [hash, set, zset, stream] = keys as [string, string, string, string];
  return {
    name: `collections of ${count.toLocaleString('en')} elements`,
    keys,
    * commands() {
      yield* batches(['HSET', hash], count, (i) => [`field:${i}`, i % 2 === 0 ? i : `value:${i}`]);
      yield* batches(['SADD', set], count, (i) => [i % 2 === 0 ? i : `member:${i}`]);
      // Servers print these scores alike for their digests.
      yield* batches(['ZADD', zset], count, (i) => [i / 8, `member:${i}`]);
      yield ['ZADD', zset, 'inf', 'last', '-inf', 'first'];
      yield ['PEXPIREAT', zset, expiryMs];
      for (let i = 1; i <= count / 1000; i++) yield ['XADD', stream, `${i}-1`, 'field', noise(32 * 1024, i)];
    },
  };
}

/** A hash of numbers alone, with a field that expires. Such a one is written at once. */
export function expiringNumbers(count: number): DataSet {
  const key = `${tag}numbers`;
  return {
    name: 'a hash with a field that expires',
    keys: [key],
    commands: () => [...batches(['HSET', key], count, (i) => [1_000_000 + i, 2_000_000 + i]), ['HPEXPIREAT', key, expiryMs, 'FIELDS', 1, 1_000_000]],
  };
}

/** Libraries of functions with about a MB each. */
export function libraries(count: number): DataSet {
  return {
    name: `${count} MB of functions`,
    keys: [],
    * commands() {
      for (let i = 0; i < count; i++) {
        const comment = noise(mib / 2 - 256, i).toString('hex');
        yield ['FUNCTION', 'LOAD', `#!lua name=library${i}\n-- ${comment}\nredis.register_function('function${i}', function() return ${i} end)`];
      }
    },
  };
}

export function together(name: string, sets: readonly DataSet[]): DataSet {
  return {
    name,
    keys: sets.flatMap(({ keys }) => keys),
    * commands() {
      for (const set of sets) yield* set.commands();
    },
  };
}

export async function fill(client: RespClient, set: DataSet): Promise<void> {
  for (const words of set.commands()) await ask(client, ...words);
}

/** Sends a command and returns the bytes of its reply. Throws if that is an error. */
export async function ask(client: RespClient, ...words: readonly Word[]): Promise<Buffer> {
  client.write(encodeCommand(words));
  return accepted(words, await client.readReply());
}

function accepted([name]: readonly Word[], reply: Buffer | typeof CLOSED): Buffer {
  if (reply === CLOSED || reply[0] === 0x2d) throw new Error(`${String(name)} is answered with ${String(reply).trim()}`);
  return reply;
}

/** Returns a text that depends on the value and expiry of each key, and on the functions where there are no keys. */
export async function fingerprint(client: RespClient, { keys }: DataSet): Promise<string> {
  if (keys.length === 0) return String(crc32(await ask(client, 'FUNCTION', 'DUMP')));
  const lines: string[] = [];
  for (const key of keys) lines.push(`${key} ${await valuePrint(client, key)} ${String(await client.call('PEXPIRETIME', key))}`);
  return lines.join('\n');
}

/** Strings and lists are read, which is faster than their digest. */
async function valuePrint(client: RespClient, key: string): Promise<string> {
  const type = await client.call('TYPE', key);
  if (type !== 'string' && type !== 'list') return String(await client.call('DEBUG', 'DIGEST-VALUE', key));
  const length = Number(await client.call(type === 'string' ? 'STRLEN' : 'LLEN', key));
  // The payload of a list depends on where its nodes end, which is the same wherever it is made by RPUSH.
  if (type === 'list' && length > 1_000_000) return `${length} ${crc32(await ask(client, 'DUMP', key))}`;
  const step = type === 'string' ? batchBytes : Math.ceil(length / 500);
  let checksum = 0;
  for (let at = 0; at < length; at += step) checksum = crc32(await ask(client, type === 'string' ? 'GETRANGE' : 'LRANGE', key, at, at + step - 1), checksum);
  return `${length} ${checksum}`;
}

function* batches(head: readonly Word[], count: number, wordsOf: (i: number) => readonly Word[], elementBytes = 0): Iterable<readonly Word[]> {
  const step = Math.min(elementsPerCommand, Math.ceil(batchBytes / elementBytes));
  for (let from = 0; from < count; from += step) {
    yield [...head, ...Array.from({ length: Math.min(step, count - from) }, (_, i) => wordsOf(from + i)).flat()];
  }
}
