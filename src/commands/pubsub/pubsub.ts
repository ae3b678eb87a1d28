/** PUBSUB: which channels have subscribers, and how many. */
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import * as errors from '../../protocol/errors.ts';
import { Glob, isSimpleGlob } from '../../structures/glob.ts';
import type { DoorCall } from '../call/door-call.ts';
import { anyDoorRow, containerRow, doorRow, helpRow } from './family.ts';

type ChannelKind = typeof SubscriptionKind.channel | typeof SubscriptionKind.shardChannel;

const help = [
  'CHANNELS [<pattern>]',
  '    Return the channels with subscribers that match <pattern> (all without it).',
  'NUMPAT',
  '    Return the number of patterns with subscribers.',
  'NUMSUB [<channel> ...]',
  '    Return the number of subscribers of each channel, without those of patterns.',
  'SHARDCHANNELS [<pattern>]',
  '    Return the sharded channels with subscribers that match <pattern> (all without it).',
  'SHARDNUMSUB [<shardchannel> ...]',
  '    Return the number of subscribers of each sharded channel.',
];

export const pubsub = containerRow('pubsub', {
  since: '2.8.0', summary: 'Holds the commands about channels and their subscribers.', syntax: 'PUBSUB',
  complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('channels', {
      arity: -2, flags: ['pubsub', 'loading', 'stale'],
      since: '2.8.0', summary: 'Lists the channels with subscribers.', syntax: 'PUBSUB CHANNELS [pattern]',
      complexity: 'O(N) with N channels',
      execute: (call) => listChannels(call, SubscriptionKind.channel),
    }),
    helpRow('PUBSUB', '6.2.0', help, []),
    doorRow('numpat', {
      arity: 2, flags: ['pubsub', 'loading', 'stale'],
      since: '2.8.0', summary: 'Counts the patterns with subscribers.', syntax: 'PUBSUB NUMPAT',
      execute: ({ reply, server }) => reply.integer(server.messages.nameCount(SubscriptionKind.pattern)),
    }),
    doorRow('numsub', {
      arity: -2, flags: ['pubsub', 'loading', 'stale'],
      since: '2.8.0', summary: 'Counts the subscribers of channels.', syntax: 'PUBSUB NUMSUB [channel [channel ...]]',
      complexity: 'O(N) with N channels',
      execute: (call) => countSubscribers(call, SubscriptionKind.channel),
    }),
    doorRow('patterns', {
      arity: 2, flags: ['admin', 'loading', 'stale'], isInternal: true,
      since: '9.0.0', summary: 'Tells a node that forwards the patterns with subscribers.', syntax: 'PUBSUB PATTERNS', complexity: 'O(N) with N patterns',
      execute: (call) => listChannels(call, SubscriptionKind.pattern),
    }),
    anyDoorRow('receivers', {
      arity: 3, flags: ['admin', 'loading', 'stale'], isInternal: true,
      since: '9.0.0', summary: 'Tells a node that forwards how many clients get a message.', syntax: 'PUBSUB RECEIVERS channel', complexity: 'O(N) with N patterns',
      execute: (call) => call.reply.integer(call.server.messages.receiverCount(call.bytes(2))),
    }),
    doorRow('shardchannels', {
      arity: -2, flags: ['pubsub', 'loading', 'stale'],
      since: '7.0.0', summary: 'Lists the sharded channels with subscribers.', syntax: 'PUBSUB SHARDCHANNELS [pattern]',
      complexity: 'O(N) with N sharded channels',
      execute: (call) => listChannels(call, SubscriptionKind.shardChannel),
    }),
    doorRow('shardnumsub', {
      arity: -2, flags: ['pubsub', 'loading', 'stale'],
      since: '7.0.0', summary: 'Counts the subscribers of sharded channels.',
      syntax: 'PUBSUB SHARDNUMSUB [shardchannel [shardchannel ...]]', complexity: 'O(N) with N sharded channels',
      execute: (call) => countSubscribers(call, SubscriptionKind.shardChannel),
    }),
  ],
});

function listChannels(call: DoorCall, kind: SubscriptionKind): void {
  if (call.argc > 3) return call.fail(errors.subcommandSyntax(call.latin1(1), 'PUBSUB'));
  if (call.argc === 3 && !isSimpleGlob(call.bytes(2), 0, call.length(2))) return call.fail(errors.patternTooComplex);
  const names = [...new Set(call.server.doors.each('channels', kind).flat())];
  const shown = call.argc === 3 ? names.filter(matcher(call.bytes(2))) : names;
  call.reply.array(shown.length);
  for (const name of shown) call.reply.bulkLatin1(name);
}

function matcher(pattern: Uint8Array): (name: string) => boolean {
  const glob = new Glob().of(pattern);
  return (name) => glob.matches(Buffer.from(name, 'latin1'));
}

function countSubscribers(call: DoorCall, kind: ChannelKind): void {
  call.reply.array((call.argc - 2) * 2);
  for (let i = 2; i < call.argc; i++) {
    call.replyArgument(i);
    call.reply.integer(call.server.messages.subscriberCount(kind, call.bytes(i)));
  }
}
