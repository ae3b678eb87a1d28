/**
 * Commands that are answered for the whole cluster: those about all keys, those about scripts, functions and channels, and WAIT. The
 * tips in most of their rows say how replies are merged. The primaries execute them side by side, so they are not atomic.
 */
import { dbsize, flushall, flushdb, randomkey } from '../commands/generic/databases.ts';
import { keys, scan } from '../commands/generic/scan.ts';
import { wait, waitaof } from '../commands/replication/wait.ts';
import type { CommandRow } from '../commands/table/command.ts';
import type { CommandTip } from '../commands/table/row-facts.ts';
import { fullNames, Place, placeOf, rows } from '../commands/table/table.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import { unreachable } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import { commandOf, wordsOf } from './command.ts';
import { allReplies, type Exchange } from './exchange.ts';
import { allEvents } from './key-events.ts';
import { arrayOf, elementsOf, errorOf, errorReply, isError, sumOf, valueOf, written } from './replies.ts';

type FanOut = (exchange: Exchange, request: Request) => Promise<Buffer>;

const BULK = 0x24;
/** A cursor of SCAN has a node's own cursor in so many bits, and the number of the primary above them. */
const nodeCursorBits = 46n;

const byTip = new Map<CommandTip, FanOut>([
  ['response_policy:all_succeeded', toAll(([first]) => first!)],
  ['response_policy:agg_sum', toAll(sumOf)],
  ['response_policy:agg_logical_and', toAll(leastOf)],
]);

const special = new Map<CommandRow, FanOut>([
  [keys, toAll((replies) => arrayOf(replies.flatMap(elementsOf)))],
  [randomkey, anyKey],
  [scan, scanOn],
  // A primary without slots has no writes, and often no replicas.
  [wait, toAll(leastOf, 'owners')],
  [waitaof, toAll(leastOf, 'owners')],
]);

/** The commands for all nodes, replicas too. */
const forNodes = new Map<string, FanOut>([
  ['pubsub|channels', fromNodes(unionOf)],
  ['pubsub|shardchannels', fromNodes(unionOf)],
  ['pubsub|numsub', fromNodes(countsOf)],
  ['pubsub|shardnumsub', fromNodes(countsOf)],
  ['pubsub|numpat', fromNodes((replies) => written((reply) => reply.integer(elementsOf(unionOf(replies)).filter((name) => valueOf(name) !== allEvents).length)), ['PUBSUB', 'PATTERNS'])],
  ['script|kill', fromNodes(killOutcome, undefined, true)],
  ['function|kill', fromNodes(killOutcome, undefined, true)],
  ['config|set', toAll(([first]) => first!, 'nodes')],
]);

const merged = new Set<CommandRow>([dbsize, flushall, flushdb]);

/** How each command is answered for the whole cluster; undefined if it is about this node. */
export const fanOutOf: readonly (FanOut | undefined)[] = rows.map((row, id) => {
  const isMerged = merged.has(row) || (row.text.group === 'scripting' && placeOf[id] !== Place.door);
  return isMerged ? row.tips?.map((tip) => byTip.get(tip)).find((fanOut) => fanOut !== undefined) : special.get(row) ?? forNodes.get(fullNames[id]!);
});

/** Whether a call goes to all nodes; undefined for a command that goes to the primaries. Of the directives, only the one for events does. */
export function isForAllNodes(request: Request): boolean | undefined {
  const name = fullNames[request.id]!;
  if (!forNodes.has(name)) return undefined;
  return name !== 'config|set' || (request.argc === 4 && request.text(2).toLowerCase() === 'notify-keyspace-events');
}

/** Merges the replies of the nodes that answer a command, or `words` in its place. Errors are left out if any node has none, unless they are kept. */
function fromNodes(merge: (replies: readonly Buffer[]) => Buffer, words?: readonly string[], keepsErrors = false): FanOut {
  return async (exchange, request) => {
    const { nodes, self } = exchange.parts.router;
    const bytes = encodeWords(words ?? wordsOf(request));
    const replies = await exchange.askNodes(nodes, async (link) => [await link.call(bytes, 1)].find((result) => Array.isArray(result))?.[0]);
    const merging = keepsErrors ? replies : replies.filter((reply) => !isError(reply));
    return merging.length > 0 ? merge(merging) : replies[0] ?? errorReply(unreachable(self!.address));
  };
}

function unionOf(replies: readonly Buffer[]): Buffer {
  return arrayOf([...new Map(replies.flatMap(elementsOf).map((name) => [name.toString('latin1'), name])).values()]);
}

/** Adds up arrays of names and their counts. */
function countsOf(replies: readonly Buffer[]): Buffer {
  const elements = replies.map(elementsOf);
  return arrayOf(elements[0]!.map((name, i) => (i % 2 === 0 ? name : sumOf(elements.map((each) => each[i]!)))));
}

function killOutcome(replies: readonly Buffer[]): Buffer {
  return replies.find((reply) => !isError(reply)) ?? replies.find((reply) => /^(BUSY|UNKILLABLE) /.test(errorOf(reply)!)) ?? replies[0]!;
}

/** Sends a command to all primaries, or to none if one is known to have failed. */
function toAll(merge: (replies: readonly Buffer[], exchange: Exchange) => Buffer, which: 'primaries' | 'owners' | 'nodes' = 'primaries'): FanOut {
  return async (exchange, request) => {
    const primaries = exchange.parts.router[which];
    const failed = primaries.find(({ isUp }) => !isUp);
    if (failed !== undefined) return errorReply(unreachable(failed.address));
    const command = commandOf(request.id, encodeWords(wordsOf(request)));
    const replies = await allReplies(primaries.map((peer) => exchange.toPeer(peer, command)));
    return replies.find(isError) ?? merge(replies, exchange);
  };
}

/** Returns the least of integers, or of arrays of integers the least at each position. */
function leastOf(replies: readonly Buffer[]): Buffer {
  const values = replies.map(valueOf);
  if (!Array.isArray(values[0])) return written((reply) => reply.integer(Math.min(...values.map(Number))));
  const elements = replies.map(elementsOf);
  return arrayOf(elements[0]!.map((_, i) => leastOf(elements.map((each) => each[i]!))));
}

function anyKey(exchange: Exchange, request: Request): Promise<Buffer> {
  return toAll((replies, { parts }) => {
    const found = replies.filter((reply) => reply[0] === BULK && valueOf(reply) !== null);
    return found.length === 0 ? replies[0]! : found[parts.random.below(found.length)]!;
  })(exchange, request);
}

/** Walks through one primary after the other. */
async function scanOn(exchange: Exchange, request: Request): Promise<Buffer> {
  const { primaries } = exchange.parts.router;
  const words = wordsOf(request);
  const digits = /^\s*\+?(\d{1,20})$/.exec(request.text(1))?.[1];
  // What is no cursor goes to the first primary as it is, which answers with the error.
  const cursor = digits === undefined || BigInt(digits) >= 2n ** 64n ? undefined : BigInt(digits);
  const index = cursor === undefined ? 0 : Math.min(Number(cursor >> nodeCursorBits), primaries.length - 1);
  if (cursor !== undefined) words[1] = Buffer.from(String(BigInt.asUintN(Number(nodeCursorBits), cursor)));
  const reply = await exchange.toPeer(primaries[index]!, commandOf(request.id, encodeWords(words)));
  if (isError(reply)) return reply;
  const [nodeCursor, found] = elementsOf(reply);
  const position = BigInt(String(valueOf(nodeCursor!)));
  const next = position === 0n ? BigInt((index + 1) % primaries.length) << nodeCursorBits : (BigInt(index) << nodeCursorBits) + position;
  return arrayOf([written((writer) => writer.bulkString(String(next))), found!]);
}
