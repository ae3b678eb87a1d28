/**
 * Episodes of commands about arrays, which the reference does not have: they are compared with Redis 8.8. Its DEBUG DIGEST-VALUE visits every
 * index, also those of gaps, and would never end, so arrays are compared by what commands read of them.
 */
import { agrees } from '../conformance/compare.ts';
import { commandOf } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import { splitElements } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { startProgram } from '../support/start-server.ts';
import type { StartOptions } from '../support/start-server.ts';
import { describeCommand, describeMismatch, perform } from './episode.ts';
import type { Mismatch } from './episode.ts';
import { ARRAYS, NUMBERS } from './grammar-array.ts';
import type { Command } from './grammar.ts';
import { bulkBytes } from './serialized.ts';

const ARRAY_REFERENCE_VERSION = '8.8.0';
const lastIndex = '18446744073709551614';
/** The names and values that ARINFO begins with. The others tell how each server lays an array out in its memory. */
const commonInfoWords = 6;
const uncompressedBytesMax = 20;

export function hasArrayReference(): boolean {
  return commandOf(ARRAY_REFERENCE_VERSION) !== undefined;
}

export async function startArrayReference(options?: StartOptions): Promise<Server> {
  if (!hasArrayReference()) throw new Error(`arrays are compared with redis-server ${ARRAY_REFERENCE_VERSION}, which is not on the PATH as redis88-server`);
  return await startProgram(commandOf(ARRAY_REFERENCE_VERSION)!, options);
}

/** Returns the commands that read all there is to an array. */
export function readings(key: string): Command[] {
  return [['ARSCAN', key, '0', lastIndex], ['ARNEXT', key], ['AROP', key, '0', '40', 'SUM']];
}

/** Returns the commands that end a recorded episode: they read and dump every array, and one of numbers. */
export function recordedEnding(): Command[] {
  // Redis prints the doubles of these with more digits than they need, or with another last digit than the nearest.
  const fractions = ['106623723609373.87', '1943.0327360000001', '119.72209444800001', '-1783521696413.1563', '23311720177090.063'];
  const numbers = [...fractions, ...NUMBERS.filter((text) => text.length <= uncompressedBytesMax)];
  return [['ARSET', 'numbers', '0', ...numbers], ...[...ARRAYS, 'numbers'].flatMap((key) => [...readings(key), ['DUMP', key]])];
}

export function agreeOnArrays(command: Command, wanted: Buffer, given: Buffer): boolean {
  // Redis compresses long texts, so only the dump of the short numbers has the same bytes.
  if (command[0] === 'DUMP') return command[1] !== 'numbers' || agrees({ kind: 'payload' }, wanted, given);
  if (command[0]!.toUpperCase() !== 'ARINFO') return wanted.equals(given);
  const [expected, actual] = [wanted, given].map((reply) => splitElements(reply)?.elements.slice(0, commonInfoWords).join('') ?? String(reply));
  return expected === actual;
}

/** Performs the commands on both and tells the first difference, also one between an array and what the other server restores from its dump. */
export async function findArrayMismatch(reference: RespClient, subject: RespClient, commands: readonly Command[]): Promise<Mismatch | undefined> {
  const all = [...commands, ...ARRAYS.flatMap(readings)];
  const [wanted, given] = await Promise.all([perform(reference, all), perform(subject, all)]);
  const index = all.findIndex((command, i) => !agreeOnArrays(command, wanted[i]!, given[i]!));
  if (index >= 0) return { index, text: describeMismatch(all[index]!, wanted[index]!, given[index]!) };
  for (const key of ARRAYS) {
    const lost = await lostByRestore(reference, await subject.callRaw('DUMP', key), key) ?? await lostByRestore(subject, await reference.callRaw('DUMP', key), key);
    if (lost !== undefined) return { index: commands.length, text: lost };
  }
  return undefined;
}

/** Restores what the other server has answered to DUMP, and tells how it differs from the array at `key`. */
export async function lostByRestore(client: RespClient, dump: Buffer, key: string): Promise<string | undefined> {
  if (/^(\$-1|_)/.test(String(dump))) return undefined;
  const answer = await client.callRaw('RESTORE', 'restored', 0, bulkBytes(dump), 'REPLACE');
  if (String(answer) !== '+OK\r\n') return `the dump of ${key} is not restored: ${answer}`;
  const [own, restored] = [await client.pipelineRaw(readings(key)), await client.pipelineRaw(readings('restored'))];
  const at = own.findIndex((reply, i) => !reply.equals(restored[i]!));
  return at < 0 ? undefined : `${describeCommand(readings(key)[at]!)} differs after DUMP and RESTORE\n  before: ${JSON.stringify(String(own[at]))}\n  after:  ${JSON.stringify(String(restored[at]))}`;
}
