/**
 * Commands that are answered for the whole cluster: those about all keys, those about scripts, functions and channels, and WAIT.
 * The nodes execute them side by side, so they are not atomic.
 */
import { fullNames } from '../commands/table/table.ts';
import { encodeRequest, encodeWords } from '../protocol/encode-request.ts';
import { unreachable } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import type { ClusterRouter } from './cluster-router.ts';
import { commandOf, wordsOf } from './command.ts';
import type { Exchange } from './exchange.ts';
import type { Link } from './link.ts';
import { arrayOf, elementsOf, errorOf, errorReply, isError, sumOf, valueOf, written } from './replies.ts';
import type { Peer } from './router.ts';

type FanOut = (exchange: Exchange, request: Request, cluster: ClusterRouter) => void;

const BULK = 0x24;
/** A cursor of SCAN has a node's own cursor in so many bits, and the number of the primary above them. */
const nodeCursorBits = 46n;
/** A node that has been silent for so long is not asked what it adds to a count, and nobody waits longer for its answer. */
const askedMsMax = 1000;
/** The links to nodes that tell only of those who have named a channel, as Redis does. */
const lackReceivers = new WeakSet<Link>();

const first = ([reply]: readonly Buffer[]): Buffer => reply!;

const forPrimaries: Record<string, FanOut> = {
  dbsize: toAll(sumOf), keys: toAll((replies) => arrayOf(replies.flatMap(elementsOf))), randomkey: toAll(anyKey), scan: scanOn,
  flushall: toAll(first), flushdb: toAll(first),
  'script|load': toAll(first), 'script|flush': toAll(first), 'script|exists': toAll(leastOf),
  'function|load': toAll(first), 'function|delete': toAll(first), 'function|flush': toAll(first), 'function|restore': toAll(first),
  // A primary without slots has no writes, and often no replicas.
  wait: toAll(leastOf, 'owners'), waitaof: toAll(leastOf, 'owners'),
};

/** The commands for all nodes, replicas too. */
const forNodes: Record<string, FanOut> = {
  publish,
  'pubsub|channels': fromNodes(unionOf), 'pubsub|shardchannels': fromNodes(unionOf),
  'pubsub|numsub': fromNodes(countsOf), 'pubsub|shardnumsub': fromNodes(countsOf),
  'pubsub|numpat': fromNodes((replies) => written((reply) => reply.integer(elementsOf(unionOf(replies)).length)), ['PUBSUB', 'PATTERNS']),
  'script|kill': fromNodes(killOutcome, undefined, true), 'function|kill': fromNodes(killOutcome, undefined, true),
  'config|set': toAll(first, 'nodes'),
};

/** How each command is answered for the whole cluster; undefined if it is about this node. */
export const fanOutOf: readonly (FanOut | undefined)[] = fullNames.map((name) => forPrimaries[name] ?? forNodes[name]);

/** Whether a call goes to all nodes; undefined for a command that goes to the primaries. Of the directives, only the one for events does. */
export function isForAllNodes(request: Request): boolean | undefined {
  const name = fullNames[request.id]!;
  return name === 'config|set' ? request.argc === 4 && request.text(2).toLowerCase() === 'notify-keyspace-events' : name in forNodes || undefined;
}

/** Merges the replies of the nodes that answer a command, or `words` in its place. Errors are left out if any node has none, unless they are kept. */
function fromNodes(merge: (replies: readonly Buffer[]) => Buffer, words?: readonly string[], keepsErrors = false): FanOut {
  return (exchange, request, { nodes, self }) => {
    const bytes = encodeWords(words ?? wordsOf(request));
    void askNodes(exchange, nodes, (link) => link.replyTo(bytes)).then(exchange.guarded((replies) => {
      const merging = keepsErrors ? replies : replies.filter((reply) => !isError(reply));
      exchange.answer(merging.length > 0 ? merge(merging) : replies[0] ?? errorReply(unreachable(self!.address)));
    }));
  };
}

/** This node publishes the message, over a link to itself, while the others are asked how many of their clients get it. */
function publish(exchange: Exchange, request: Request, { nodes, self }: ClusterRouter): void {
  const words = wordsOf(request);
  const channel = Buffer.from(words[1]!);
  const others = askNodes(exchange, nodes.filter((peer) => peer !== self), (link) => receiversAt(link, channel));
  exchange.call(exchange.pipeline.link!, commandOf(request.id, words), false, ([own]) => {
    void others.then(exchange.guarded((counts) => exchange.answer(own === undefined || isError(own) ? own : sumOf([own, ...counts]))));
  });
}

async function receiversAt(link: Link, channel: Buffer): Promise<Buffer | undefined> {
  const isLacking = lackReceivers.has(link);
  const reply = await link.replyTo(encodeRequest('PUBSUB', isLacking ? 'NUMSUB' : 'RECEIVERS', channel));
  if (!isError(reply)) return isLacking ? reply && elementsOf(reply)[1] : reply;
  if (isLacking || !reply!.includes('unknown subcommand')) return undefined;
  lackReceivers.add(link);
  return await receiversAt(link, channel);
}

/** Has `ask` put a question to each of some nodes. Resolves with the answers that come in time. */
async function askNodes({ parts: { links, after } }: Exchange, peers: readonly Peer[], ask: (link: Link) => Promise<Buffer | undefined>): Promise<Buffer[]> {
  const late = Promise.withResolvers<undefined>();
  const cancel = after(askedMsMax, () => late.resolve(undefined));
  const asked = peers.map((peer) => links.shared(peer)).filter(({ silentMs }) => silentMs < askedMsMax);
  const answers = await Promise.all(asked.map((link) => Promise.race([ask(link), late.promise])));
  cancel();
  return answers.filter((answer) => answer !== undefined);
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
function toAll(merge: (replies: readonly Buffer[], cluster: ClusterRouter) => Buffer, which: 'primaries' | 'owners' | 'nodes' = 'primaries'): FanOut {
  return (exchange, request, cluster) => {
    const failed = cluster[which].find(({ isUp }) => !isUp);
    const command = commandOf(request.id, wordsOf(request));
    if (failed !== undefined) exchange.answer(errorReply(unreachable(failed.address)));
    else exchange.gather(cluster[which].map((peer) => [peer, command]), (replies) => merge(replies, cluster));
  };
}

/** Returns the least of integers, or of arrays of integers the least at each position. */
function leastOf(replies: readonly Buffer[]): Buffer {
  const values = replies.map(valueOf);
  if (!Array.isArray(values[0])) return written((reply) => reply.integer(Math.min(...values.map(Number))));
  const elements = replies.map(elementsOf);
  return arrayOf(elements[0]!.map((_, i) => leastOf(elements.map((each) => each[i]!))));
}

function anyKey(replies: readonly Buffer[], { parts: { random } }: ClusterRouter): Buffer {
  const found = replies.filter((reply) => reply[0] === BULK && valueOf(reply) !== null);
  return found.length === 0 ? replies[0]! : found[random.below(found.length)]!;
}

/** Walks through one primary after the other. */
function scanOn(exchange: Exchange, request: Request, { primaries }: ClusterRouter): void {
  const words = wordsOf(request);
  const digits = /^\s*\+?(\d{1,20})$/.exec(request.text(1))?.[1];
  // What is no cursor goes to the first primary as it is, which answers with the error.
  const cursor = digits === undefined || BigInt(digits) >= 2n ** 64n ? undefined : BigInt(digits);
  const index = cursor === undefined ? 0 : Math.min(Number(cursor >> nodeCursorBits), primaries.length - 1);
  if (cursor !== undefined) words[1] = Buffer.from(String(BigInt.asUintN(Number(nodeCursorBits), cursor)));
  exchange.gather([[primaries[index]!, commandOf(request.id, words)]], ([reply]) => {
    const [nodeCursor, found] = elementsOf(reply!);
    const position = BigInt(String(valueOf(nodeCursor!)));
    const next = position === 0n ? BigInt((index + 1) % primaries.length) << nodeCursorBits : (BigInt(index) << nodeCursorBits) + position;
    return arrayOf([written((writer) => writer.bulkString(String(next))), found!]);
  });
}
