/** Commands as they are sent to other nodes. */
import { Extent } from '../commands/call/extent-kinds.ts';
import { CommandFlag, type ShardCommand } from '../commands/table/command.ts';
import { optionAt } from '../commands/table/key-uses.ts';
import { extentOf, flagsOf, fullNames, rows } from '../commands/table/table.ts';
import { wordBytes } from '../protocol/ascii.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';

/**
 * Clients share a link for each of these, so that a read waits neither for a write that is paused nor for a script. The other node has to
 * check a script's own commands against the client's rights. MEMORY USAGE goes with scripts, since its reply depends on
 * those rights.
 */
export const Lane = { read: 0, write: 1, script: 2 } as const;
export type Lane = (typeof Lane)[keyof typeof Lane];

export interface Command {
  /** One command, or several that are sent together. */
  readonly bytes: Uint8Array;
  readonly replyCount: number;
  /** Whether the command changes nothing, so that a lost reply leaves no doubt about the data. */
  readonly isRead: boolean;
  readonly lane: Lane;
}

/** Holds 1 for each command that only reads. */
export const isReadOf = Uint8Array.from(flagsOf, (flags) => ((flags & CommandFlag.readonly) === 0 ? 0 : 1));
export const laneOf: readonly Lane[] = Array.from(extentOf, (extent, id) => {
  if (extent >= Extent.script || fullNames[id] === 'memory|usage') return Lane.script;
  return isReadOf[id] === 1 ? Lane.read : Lane.write;
});
const isBlocking = Uint8Array.from(rows, (row, id) => Number('mayWait' in row || (flagsOf[id]! & CommandFlag.blocking) !== 0));

/** The writes with which data is loaded. Their replies are short whatever the keys hold. */
const loading = new Set([
  'set', 'setex', 'psetex', 'setnx', 'mset', 'msetnx', 'append', 'setrange', 'setbit', 'incr', 'incrby', 'decr',
  'decrby', 'hset', 'hmset', 'hsetnx', 'hincrby', 'hdel', 'lpush', 'rpush', 'ltrim', 'sadd', 'srem', 'zadd', 'zincrby',
  'zrem', 'xadd', 'xack', 'xdel', 'pfadd', 'geoadd', 'restore', 'del', 'unlink', 'expire', 'pexpire', 'expireat',
  'pexpireat', 'json.set', 'ts.add', 'bf.add',
]);
const isLoading = Uint8Array.from(fullNames, (name) => Number(loading.has(name)));
const getOption = [wordBytes('get')];

export function hasShortReply(request: Request): boolean {
  return isLoading[request.id] === 1 && optionAt(request, getOption) === 0;
}

export function commandOf(id: number, words: readonly Uint8Array[]): Command {
  return { bytes: encodeWords(words), replyCount: 1, isRead: isReadOf[id] === 1, lane: laneOf[id]! };
}

/**
 * Writes a request in the strict form of the protocol. The client's own bytes are never passed on: they may be inline, or malformed in a way
 * that this parser tolerates and the other node's does not, and links are shared between clients.
 */
export function writeRequest(writer: ReplyWriter, request: Request): void {
  const { argc, bytes } = request;
  writer.array(argc);
  for (let i = 0; i < argc; i++) writer.bulk(bytes, request.offset(i), request.length(i));
}

export function wordsOf(request: Request): Uint8Array[] {
  return Array.from({ length: request.argc }, (_, i) => request.bytes.subarray(request.offset(i), request.offset(i) + request.length(i)));
}

export function isWrite(id: number): boolean {
  return (flagsOf[id]! & CommandFlag.write) !== 0;
}

export function mayBlock(request: Request): boolean {
  return isBlocking[request.id] === 1 && ((rows[request.id] as ShardCommand).mayWait?.(request) ?? true);
}
