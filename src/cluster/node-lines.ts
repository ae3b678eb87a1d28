/**
 * Writes members as lines of text, as CLUSTER NODES and REPLICAS answer them and nodes.conf keeps them.
 *
 *   id ip:port@busport[,hostname[,name=value...]] flags primary|- ping pong epoch link slot...
 *
 * A slot is `5`, `0-100`, `[7->-id]` (migrating) or `[7-<-id]` (importing); migrating and importing slots stand only on this
 * node's own line. Only the file has the fields after the hostname, as Redis 7.2 writes them.
 */
import { NodeFlag, clientIp, clientPort, isReplica, printFlags } from './node-info.ts';
import type { NodeInfo } from './node-info.ts';
import { perObject } from '../base/per-object.ts';
import type { SlotRange } from './slot-owners.ts';
import type { ClusterState } from './state.ts';

/** The reader of the line: a client over TCP or TLS, or nodes.conf. */
export type LineFor = 'tcp-client' | 'tls-client' | 'file';

const rangesText = perObject((ranges: readonly SlotRange[]) =>
  ranges.map(({ start, end }) => (start === end ? `${start}` : `${start}-${end}`)).join(' '));

/** Returns a line for every member, without its line end. */
export function nodeLines(state: ClusterState, nodes: Iterable<NodeInfo>, lineFor: LineFor, overIpv6 = false): string[] {
  return Array.from(nodes, (node) => nodeLine(state, node, state.owners.rangesOf(node.id), address(node, lineFor, overIpv6)));
}

function nodeLine(state: ClusterState, node: NodeInfo, ranges: readonly SlotRange[], place: string): string {
  const isMe = node.id === state.myId;
  const epoch = isReplica(node) ? (state.nodes.get(node.primaryId)?.configEpoch ?? node.configEpoch) : node.configEpoch;
  return [
    node.id,
    place,
    printFlags(node.flags),
    node.primaryId === '' ? '-' : node.primaryId,
    node.pingSentMs,
    node.pongReceivedMs,
    epoch,
    isMe || node.linked ? 'connected' : 'disconnected',
    ...(ranges.length === 0 ? [] : [rangesText(ranges)]),
    ...(isMe ? openSlots(state) : []),
  ].join(' ');
}

function address(node: NodeInfo, lineFor: LineFor, overIpv6: boolean): string {
  if (lineFor !== 'file') {
    const start = `${clientIp(node, overIpv6)}:${clientPort(node, lineFor === 'tls-client')}@${node.busPort}`;
    return node.hostname === '' ? start : `${start},${node.hostname}`;
  }
  const fields = [`${node.ip}:${node.port || node.tlsPort}@${node.busPort}`, node.hostname];
  if (node.humanName !== '') fields.push(`nodename=${node.humanName}`);
  if (node.clientTlsPort !== 0) fields.push(`client-tls-port=${node.clientTlsPort}`);
  if (node.clientTcpPort !== 0) fields.push(`client-tcp-port=${node.clientTcpPort}`);
  if (node.clientIpv6 !== '') fields.push(`client-ipv6=${node.clientIpv6}`);
  if (node.clientIpv4 !== '') fields.push(`client-ipv4=${node.clientIpv4}`);
  if (node.port === 0) fields.push('tcp-port=0');
  else fields.push(`tls-port=${node.tlsPort}`);
  if (node.shardId !== '') fields.push(`shard-id=${node.shardId}`);
  return fields.join(',');
}

function openSlots(state: ClusterState): string[] {
  const slots = [...new Set([...state.migratingTo.keys(), ...state.importingFrom.keys()])].toSorted((a, b) => a - b);
  return slots.map((slot) => {
    const target = state.migratingTo.get(slot);
    return target === undefined ? `[${slot}-<-${state.importingFrom.get(slot)!}]` : `[${slot}->-${target}]`;
  });
}

/** Returns the members without those that are still shaking hands. */
export function knownNodes(state: ClusterState): NodeInfo[] {
  return [...state.nodes.values()].filter((node) => (node.flags & NodeFlag.handshake) === 0);
}
