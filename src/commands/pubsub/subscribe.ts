/**
 * SUBSCRIBE, UNSUBSCRIBE and their kinds for patterns and for sharded channels. Each name is answered with a message of its
 * own. A client that wants no replies gets these all the same, as it gets what is published.
 */
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { patternTooComplex } from '../../protocol/errors.ts';
import { tooManyChannels } from '../../protocol/message-errors.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import { isSimpleGlob } from '../../structures/glob.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { refusalOfShardChannels } from './shard-channels.ts';
import { anyDoorRow, channelKeys } from './family.ts';

const perName = 'O(N) with N names';

export const subscribe = anyDoorRow('subscribe', {
  arity: -2, flags: ['denyoom', 'pubsub', 'noscript', 'loading', 'stale'],
  since: '2.0.0', summary: 'Has the client told what is published to channels.', syntax: 'SUBSCRIBE channel [channel ...]',
  complexity: perName,
  inSubscription: true, listening: 'begins', channels: 'all',
  execute: (call) => subscribeTo(call, SubscriptionKind.channel),
});

export const psubscribe = anyDoorRow('psubscribe', {
  arity: -2, flags: ['denyoom', 'pubsub', 'noscript', 'loading', 'stale'],
  since: '2.0.0', summary: 'Has the client told what is published to channels that match patterns.',
  syntax: 'PSUBSCRIBE pattern [pattern ...]', complexity: perName,
  inSubscription: true, listening: 'begins', channels: 'patterns',
  execute: (call) => subscribeTo(call, SubscriptionKind.pattern),
});

export const ssubscribe = anyDoorRow('ssubscribe', {
  arity: -2, flags: ['denyoom', 'pubsub', 'noscript', 'loading', 'stale'], keys: channelKeys(-1),
  since: '7.0.0', summary: 'Has the client told what is published to sharded channels.',
  syntax: 'SSUBSCRIBE shardchannel [shardchannel ...]', complexity: perName,
  inSubscription: true, listening: 'begins',
  refusal: refusalOfShardChannels,
  channels: 'all',
  execute: (call) => subscribeTo(call, SubscriptionKind.shardChannel),
});

export const unsubscribe = anyDoorRow('unsubscribe', {
  arity: -1, flags: ['pubsub', 'noscript', 'loading', 'stale'],
  since: '2.0.0', summary: 'Ends subscriptions to channels.', syntax: 'UNSUBSCRIBE [channel [channel ...]]', complexity: perName,
  inSubscription: true, listening: 'ends',
  execute: (call) => unsubscribeFrom(call, SubscriptionKind.channel),
});

export const punsubscribe = anyDoorRow('punsubscribe', {
  arity: -1, flags: ['pubsub', 'noscript', 'loading', 'stale'],
  since: '2.0.0', summary: 'Ends subscriptions to patterns.', syntax: 'PUNSUBSCRIBE [pattern [pattern ...]]', complexity: perName,
  inSubscription: true, listening: 'ends',
  execute: (call) => unsubscribeFrom(call, SubscriptionKind.pattern),
});

export const sunsubscribe = anyDoorRow('sunsubscribe', {
  arity: -1, flags: ['pubsub', 'noscript', 'loading', 'stale'], keys: channelKeys(-1),
  since: '7.0.0', summary: 'Ends subscriptions to sharded channels.', syntax: 'SUNSUBSCRIBE [shardchannel [shardchannel ...]]',
  complexity: perName,
  inSubscription: true, listening: 'ends',
  refusal: refusalOfShardChannels,
  execute: (call) => unsubscribeFrom(call, SubscriptionKind.shardChannel),
});

/** The words that confirm a subscription and its end, in the order of SubscriptionKind. */
const words = [
  ['subscribe', 'unsubscribe'],
  ['psubscribe', 'punsubscribe'],
  ['ssubscribe', 'sunsubscribe'],
] as const;

function subscribeTo(call: AnyDoorCall, kind: SubscriptionKind): void {
  const { session, server } = call;
  const names = namesOf(call);
  if (kind === SubscriptionKind.pattern && !names.every((name) => isSimpleGlob(Buffer.from(name, 'latin1'), 0, name.length))) return call.fail(patternTooComplex);
  if (!server.messages.hasRoomFor(kind, names)) return call.fail(tooManyChannels);
  answer(call, (reply) => {
    for (const name of names) {
      server.messages.subscribe(session, kind, name);
      confirm(call, reply, kind, words[kind][0], name);
    }
  });
}

function unsubscribeFrom(call: AnyDoorCall, kind: SubscriptionKind): void {
  const { session, server } = call;
  const named = namesOf(call);
  const names = named.length > 0 ? named : [...session.subscriptions?.of(kind) ?? []];
  answer(call, (reply) => {
    for (const name of names) {
      server.messages.unsubscribe(session, kind, name);
      confirm(call, reply, kind, words[kind][1], name);
    }
    if (names.length === 0) confirm(call, reply, kind, words[kind][1], undefined);
  });
}

function namesOf(call: AnyDoorCall): string[] {
  return Array.from({ length: call.argc - 1 }, (_, i) => call.latin1(i + 1));
}

function confirm({ session }: AnyDoorCall, reply: ReplyWriter, kind: SubscriptionKind, word: string, name: string | undefined): void {
  reply.push(3);
  reply.bulkLatin1(word);
  if (name === undefined) reply.nil();
  else reply.bulkLatin1(name);
  reply.integer(session.subscriptions?.count(kind) ?? 0);
}

function answer({ session, server, reply }: AnyDoorCall, write: (reply: ReplyWriter) => void): void {
  if (!session.modes.isSilent) return write(reply);
  const sink = new BufferSink();
  const writer = new ReplyWriter(sink);
  writer.resp = session.modes.resp;
  write(writer);
  server.door.deliveries.push(session, sink.take());
}
