/** The option `data` of ioredis-mock: keys with their values, in the forms in which the mock keeps them. */
import { types } from 'node:util';
import { withClient } from '../../cli/connect.ts';
import type { Access, Address } from '../../cli/connect.ts';

export type Data = Readonly<Record<string, unknown>>;

type Word = string | Uint8Array;
export type Request = readonly Word[];

/** The most elements in one request, whose words are the arguments of a function. */
const elementsMax = 1000;

/** Returns the requests that replace the keys of `data`. They hold copies, so the test may change its objects afterwards. */
export function requestsFor(data: Data, keyPrefix = '', db = 0): Request[] {
  const requests = Object.entries(data).flatMap(([name, value]) => [['DEL', keyPrefix + name], ...storing(keyPrefix + name, value)]);
  return db === 0 ? requests : [['SELECT', String(db)], ...requests];
}

export async function sendRequests(address: Address, access: Access, requests: readonly Request[]): Promise<void> {
  await withClient(address, { ...access, silenceMsMax: 0 }, async (client) => {
    await Promise.all(requests.map((words) => client.call(...words as string[]).catch((error: Error) => {
      throw new Error(`The option data cannot be stored: ${words[0]} ${words[1]}: ${error.message}`);
    })));
  });
}

function storing(key: string, value: unknown): Request[] {
  if (types.isSet(value)) return inBatches('SADD', key, [...value].map((member) => [member]));
  if (types.isMap(value)) {
    const pairs = [...value];
    if (!pairs.every(([, held]) => isScored(held))) return inBatches('HSET', key, pairs);
    return inBatches('ZADD', key, pairs.map(([member, held]) => [(held as { score: unknown }).score, member]));
  }
  if (Array.isArray(value)) {
    if (!value.every(isStreamEntry)) return inBatches('RPUSH', key, value.map((element) => [element]));
    return value.map(([id, fields]) => ['XADD', key, ...[id, ...fields].map(wordOf)]);
  }
  if (typeof value === 'object' && value !== null && !types.isUint8Array(value)) return inBatches('HSET', key, Object.entries(value));
  return [['SET', key, wordOf(value)]];
}

/** The mock keeps a sorted set as a map from members to `{ score, value }`. */
function isScored(held: unknown): boolean {
  return typeof held === 'object' && held !== null && 'score' in held;
}

/** An entry of a stream is an id, and a list of fields and values. */
function isStreamEntry(element: unknown): element is [unknown, unknown[]] {
  return Array.isArray(element) && Array.isArray(element[1]);
}

function inBatches(command: string, key: string, elements: readonly (readonly unknown[])[]): Request[] {
  return Array.from({ length: Math.ceil(elements.length / elementsMax) }, (_, i) => [
    command, key, ...elements.slice(i * elementsMax, (i + 1) * elementsMax).flat().map(wordOf),
  ]);
}

/** Converts as ioredis converts arguments. */
function wordOf(value: unknown): Word {
  return types.isUint8Array(value) ? Buffer.from(value) : String(value ?? '');
}
