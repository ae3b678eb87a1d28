/** The nested replies of CLUSTER SLOTS and CLUSTER SHARDS: arrays, and maps where RESP3 has them. */
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import type { NodeInfo } from '../../cluster/node-info.ts';
import { perObject } from '../../base/per-object.ts';
import type { SlotOwners, SlotRange } from '../../cluster/slot-owners.ts';
import type { ClusterShard, ShardNode } from '../../cluster/topology.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';

/** The last reply of CLUSTER SLOTS for each kind of client, and what it says of the nodes. */
const slotsReplies = perObject<SlotOwners, Map<string, { nodes: Buffer; bytes: Buffer }>>(() => new Map());

const rangeBounds = perObject((ranges: readonly SlotRange[]) => written(2, (reply) => {
  reply.array(ranges.length * 2);
  for (const { start, end } of ranges) {
    reply.integer(start);
    reply.integer(end);
  }
}));

/**
 * Answers with an array for each range: start, end, then for each node endpoint, port, id, and a map of its other
 * addresses. Clients ask at each redirect, and the reply may have megabytes, so it is kept while it holds.
 */
export function replySlots(reply: ReplyWriter, cluster: ClusterNode, overTls: boolean, overIpv6: boolean): void {
  const { owners } = cluster.state;
  const serving = new Map(Array.from(cluster.servingNodes(), ([id, nodes]) => [id, {
    count: nodes.length,
    bytes: written(reply.resp, (part) => nodes.forEach((node) => replySlotNode(part, cluster, node, overTls, overIpv6))),
  }]));
  const nodes = Buffer.concat(Array.from(serving.values(), ({ bytes }) => bytes));
  const [kept, kind] = [slotsReplies(owners), `${reply.resp} ${overTls} ${overIpv6}`];
  if (kept.get(kind)?.nodes.equals(nodes) !== true) kept.set(kind, { nodes, bytes: slotsReply(owners, serving) });
  const { bytes } = kept.get(kind)!;
  if (reply.sink instanceof BufferSink) reply.sink.writeLasting(reply, bytes);
  else reply.raw(bytes, 0, bytes.length);
}

function slotsReply({ ranges }: SlotOwners, serving: ReadonlyMap<string, { count: number; bytes: Buffer }>): Buffer {
  return written(2, (reply) => {
    reply.array(ranges.length);
    for (const { start, end, ownerId } of ranges) {
      const { count, bytes } = serving.get(ownerId)!;
      reply.array(2 + count);
      reply.integer(start);
      reply.integer(end);
      reply.raw(bytes, 0, bytes.length);
    }
  });
}

const scratchSink = new BufferSink();
const scratch = new ReplyWriter(scratchSink);

function written(resp: 2 | 3, write: (reply: ReplyWriter) => void): Buffer {
  scratchSink.clear();
  scratch.resp = resp;
  write(scratch);
  return scratchSink.take();
}

/** Answers with a map for each shard: its slots as pairs of start and end, and its nodes. */
export function replyShards(reply: ReplyWriter, cluster: ClusterNode, overIpv6: boolean): void {
  const shards = cluster.shards();
  reply.array(shards.length);
  for (const shard of shards) replyShard(reply, cluster, shard, overIpv6);
}

/** Answers with a map for each link. The send buffer counts what the system has not taken yet. */
export function replyLinks(reply: ReplyWriter, cluster: ClusterNode): void {
  const links = cluster.links();
  reply.array(links.length);
  for (const { isInbound, nodeId, createdMs, waitingBytes } of links) {
    replyMap(reply, [
      ['direction', isInbound ? 'from' : 'to'], ['node', nodeId], ['create-time', createdMs], ['events', waitingBytes > 0 ? 'rw' : 'r'],
      ['send-buffer-allocated', waitingBytes], ['send-buffer-used', waitingBytes],
    ]);
  }
}

function replySlotNode(reply: ReplyWriter, cluster: ClusterNode, node: NodeInfo, overTls: boolean, overIpv6: boolean): void {
  const { preferredEndpoint } = cluster.settings;
  const endpoint = cluster.endpointOf(node, overIpv6);
  const { ip, port } = cluster.addressOf(node, overTls, overIpv6);
  const others: [string, string][] = [];
  if (preferredEndpoint !== 'ip') others.push(['ip', ip]);
  if (preferredEndpoint !== 'hostname' && node.hostname !== '') others.push(['hostname', node.hostname]);
  reply.array(4);
  if (endpoint === null) reply.nil();
  else reply.bulkString(endpoint);
  reply.integer(port);
  reply.bulkString(node.id);
  reply.map(others.length);
  for (const [name, value] of others) {
    reply.bulkString(name);
    reply.bulkString(value);
  }
}

function replyShard(reply: ReplyWriter, cluster: ClusterNode, shard: ClusterShard, overIpv6: boolean): void {
  reply.map(2);
  reply.bulkString('slots');
  const bounds = rangeBounds(shard.ranges);
  reply.raw(bounds, 0, bounds.length);
  reply.bulkString('nodes');
  reply.array(shard.nodes.length);
  for (const node of shard.nodes) replyShardNode(reply, cluster, node, overIpv6);
}

function replyShardNode(reply: ReplyWriter, cluster: ClusterNode, node: ShardNode, overIpv6: boolean): void {
  const fields: [string, string | number][] = [['id', node.id]];
  const { ip, tcp, tls } = cluster.addressOf(node, false, overIpv6);
  if (tcp !== 0) fields.push(['port', tcp]);
  if (tls !== 0) fields.push(['tls-port', tls]);
  fields.push(['ip', ip], ['endpoint', cluster.endpointOf(node, overIpv6) ?? '']);
  if (node.hostname !== '') fields.push(['hostname', node.hostname]);
  fields.push(['role', node.role], ['replication-offset', node.replicationOffset], ['health', node.health]);
  replyMap(reply, fields);
}

/** Answers with a map, which is an array of names and values in RESP2. */
export function replyMap(reply: ReplyWriter, fields: readonly (readonly [string, string | number])[]): void {
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulkString(name);
    if (typeof value === 'number') reply.integer(value);
    else reply.bulkString(value);
  }
}
