/**
 * Finds a replica of a migration's destination that lacks the keys. Once the destination owns the slots, the bus tells
 * that to all its replicas, connected or not, and one that is then elected serves them with whatever it has. So the
 * destination takes slots only when every replica that could be elected has acknowledged their keys.
 */
import type { NodeInfo } from '../node-info.ts';

/** A replica's connection, as its primary sees it. */
export interface ReplicaLink {
  /** Empty for a replica that does not tell its id, as a Redis does not. */
  readonly nodeId: string;
  readonly ip: string;
  readonly port: number;
  /** How many bytes of the stream it has acknowledged; -1 during a full sync. */
  readonly offset: number;
}

export interface LaggingReplica {
  readonly isConnected: boolean;
  /** Why the migration fails. */
  readonly reason: string;
}

/** Returns one of `replicas` that has not acknowledged the stream up to `offset`, preferably one without a link. */
export function findLaggingReplica(
  replicas: readonly NodeInfo[],
  links: readonly ReplicaLink[],
  offset: number,
): LaggingReplica | undefined {
  const own = replicas.map((replica) => links.find((link) => isLinkOf(link, replica)));
  // Behind NAT a replica connects from another address than it announces. It then has one of the links that are left.
  const spare = links.filter((link) => link.nodeId === '' && link.port !== 0 && !own.includes(link));
  spare.sort((a, b) => a.offset - b.offset);
  const paired = replicas.map((replica, i) => ({ replica, link: own[i] ?? spare.shift() }));
  const lagging = paired.find(({ link }) => link === undefined) ?? paired.find(({ link }) => link!.offset < offset);
  if (lagging === undefined) return undefined;
  const { ip, port, tlsPort } = lagging.replica;
  const isConnected = lagging.link !== undefined;
  const fault = isConnected ? 'has not received the keys in time' : 'is not connected';
  return {
    isConnected,
    reason:
      `the destination's replica ${ip}:${port || tlsPort} ${fault}, and could be elected without the keys: ` +
      'wait for it, or remove it from the cluster',
  };
}

function isLinkOf(link: ReplicaLink, { id, ip, port, tlsPort }: NodeInfo): boolean {
  if (link.nodeId !== '') return link.nodeId === id;
  return link.ip === ip && link.port !== 0 && (link.port === port || link.port === tlsPort);
}
