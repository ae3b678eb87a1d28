/** XINFO: what there is to know of a stream, its groups and their consumers. */
import { ValueType } from '../../keyspace/entry.ts';
import { CONSUMER_BYTES, ConsumerWord, GROUP_BYTES, readLong } from '../../keyspace/streams/group-records.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import type { ShardCommand } from '../table/command.ts';
import { oneKey } from '../table/key-specs.ts';
import { replyProgress } from './group-progress.ts';
import { xinfoHelp } from './stream-help.ts';
import { weighConsumers, weighGroups, weighStream } from './weights.ts';
import { replyStream } from './xinfo-stream.ts';
import { containerRow, helpRow, shardRow } from './family.ts';

const KEY_AT = 2;
const GROUP_AT = 3;

export const xinfo = containerRow('xinfo', {
  since: '5.0.0', summary: 'Holds the commands that tell about streams.', syntax: 'XINFO', complexity: 'As of the subcommand',
  subcommands: [
    {
      ...row('consumers', 4, 'Tells about the consumers of a group.', 'key group', replyConsumers),
      tips: ['nondeterministic_output'], weigh: weighConsumers,
    },
    { ...row('groups', 3, 'Tells about the groups of a stream.', 'key', replyGroups), weigh: weighGroups },
    helpRow('XINFO', '5.0.0', xinfoHelp),
    { ...row('stream', -3, 'Tells about a stream.', 'key [FULL [COUNT count]]', replyStream), weigh: weighStream },
  ],
});

function row(
  name: string, arity: number, summary: string, syntax: string, answer: (call: Call, streams: Streams, head: number) => void,
): ShardCommand {
  return shardRow(name, {
    arity, flags: ['readonly'], keys: oneKey('RO access', KEY_AT),
    since: '5.0.0', summary, syntax: `XINFO ${name.toUpperCase()} ${syntax}`, complexity: 'O(N) with N nodes, groups or consumers',
    execute(call) {
      const entry = findCollection(call, KEY_AT, ValueType.stream);
      if (entry === wrongTypeEntry) return;
      if (entry === 0) return call.fail(errors.noSuchKey);
      const { streams } = call.keyspaceOf(KEY_AT);
      answer(call, streams, streams.headOf(entry));
    },
  });
}

function replyConsumers(call: Call, { groups, arena, consumerWalk: cursor }: Streams, head: number): void {
  const { reply, nowMs } = call;
  const group = groups.find(head, call.bytes, call.offset(GROUP_AT), call.length(GROUP_AT));
  if (group === 0) return call.fail(streamErrors.noGroup(call.latin1(GROUP_AT), call.latin1(KEY_AT)));
  reply.array(groups.consumerCount(group));
  for (let on = groups.firstConsumer(group, cursor); on; on = cursor.next()) {
    const consumer = cursor.ref;
    const { i32, u8 } = arena;
    const activeAt = readLong(i32, consumer * 2 + ConsumerWord.activeAt);
    reply.map(4);
    reply.bulkLatin1('name');
    reply.bulk(u8, consumer * 8 + CONSUMER_BYTES, i32[consumer * 2]!);
    reply.bulkLatin1('pending');
    reply.integer(groups.pendingCountOf(consumer));
    reply.bulkLatin1('idle');
    reply.integer(Math.max(nowMs - readLong(i32, consumer * 2 + ConsumerWord.seenAt), 0));
    reply.bulkLatin1('inactive');
    reply.integer(activeAt < 0 ? -1 : Math.max(nowMs - activeAt, 0));
  }
}

function replyGroups({ reply }: Call, { groups, arena, groupWalk: cursor }: Streams, head: number): void {
  reply.array(groups.count(head));
  for (let on = groups.first(head, cursor); on; on = cursor.next()) {
    const group = cursor.ref;
    reply.map(6);
    reply.bulkLatin1('name');
    reply.bulk(arena.u8, group * 8 + GROUP_BYTES, arena.i32[group * 2]!);
    reply.bulkLatin1('consumers');
    reply.integer(groups.consumerCount(group));
    reply.bulkLatin1('pending');
    reply.integer(groups.pendingCount(group));
    replyProgress(reply, arena, head, group);
  }
}
