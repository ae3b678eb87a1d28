/**
 * PUBLISH and SPUBLISH. A shard executes them, which gives the message its place in the sequence.
 * While the shards load data, the main thread does so itself.
 */
import { refusalOfShardChannels } from './shard-channels.ts';
import { channelKeys, doorRow } from './family.ts';

export const publish = doorRow('publish', {
  arity: 3, flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate'],
  since: '2.0.0', summary: 'Sends a message to all who are subscribed to a channel.', syntax: 'PUBLISH channel message',
  complexity: 'O(N+M) with N subscribers of the channel and M patterns',
  channels: 'one', isCarried: true,
  execute: (call) => call.reply.integer(call.publish(false)),
});

export const spublish = doorRow('spublish', {
  arity: 3, flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate'], keys: channelKeys(0),
  since: '7.0.0', summary: 'Sends a message to all who are subscribed to a sharded channel.', syntax: 'SPUBLISH shardchannel message',
  complexity: 'O(N) with N subscribers of the channel',
  refusal: (client, node, request) => refusalOfShardChannels(client, node, request, 1),
  channels: 'one', isCarried: true,
  execute: (call) => call.reply.integer(call.publish(true)),
});
