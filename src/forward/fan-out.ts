/**
 * Commands that are answered for the whole cluster: those about all keys, those about scripts, functions and channels, and WAIT.
 * The nodes execute them side by side, so they are not atomic.
 */
import { fullNames } from '../commands/table/table.ts';
import { encodeRequest, encodeWords } from '../protocol/encode-request.ts';
import { unreachable } from '../protocol/forward-errors.ts';
import type { Request } from '../protocol/request.ts';
import { askNodes } from './ask-nodes.ts';
import type { ClusterRouter } from './cluster-router.ts';
import { commandOf, wordsOf } from './command.ts';
import type { Exchange } from './exchange.ts';
import type { Link } from './link.ts';
import { arrayOf, elementsOf, errorOf, errorReply, isError, sumOf, valueOf, written } from './replies.ts';
import { scan } from './scan.ts';

type FanOut = (exchange: Exchange, request: Request, cluster: ClusterRouter) => void;

const BULK = 0x24;
/** The links to nodes that tell only of those who have named a channel, as Redis does. */
const lackReceivers = new WeakSet<Link>();

const first = ([reply]: readonly Buffer[]): Buffer => reply!;

const forPrimaries: Record<string, FanOut> = {
  dbsize: toAll(sumOf), keys: toAll((replies) => arrayOf(replies.flatMap(elementsOf))), randomkey: toAll(anyKey), scan,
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
