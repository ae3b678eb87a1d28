/** What a front door has to know of the cluster to forward commands. It is plain data, so it can be sent to other threads. */
import { clientIp, clientPort, isPrimary, NodeFlag, type NodeInfo } from '../cluster/node-info.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Peer } from './router.ts';

export interface RouteNode extends Peer {
  readonly id: string;
  readonly isSelf: boolean;
  /** Whether this node is its replica. */
  readonly isOwnPrimary?: boolean;
  /** Whether commands for the whole cluster go to the node. */
  readonly isPrimary: boolean;
  /** The endpoints by which MOVED and ASK may name the node. */
  readonly endpoints: readonly string[];
  readonly ranges: readonly { readonly start: number; readonly end: number }[];
}

/** The members in the order of their first slots. Those without slots are last. */
export type ClusterRoutes = readonly RouteNode[];

const unreachableFlags = NodeFlag.failed | NodeFlag.maybeFailed | NodeFlag.noAddress;

/** `self` is where this node reaches itself, which need not be the address that it announces. */
export function clusterRoutes(state: ClusterState, overTls: boolean, self: Pick<Peer, 'host' | 'port'>): ClusterRoutes {
  const ids = new Set([...state.owners.ranges.map(({ ownerId }) => ownerId), ...[...state.nodes.keys()].toSorted()]);
  const members = [...ids].map((id) => state.nodes.get(id)!).filter(({ flags }) => (flags & NodeFlag.handshake) === 0);
  return members.map((node) => {
    const isSelf = node.id === state.myId;
    const { host, port } = isSelf ? self : { host: node.ip, port: overTls ? node.tlsPort || node.port : node.port || node.tlsPort };
    const isUp = isSelf || (node.flags & unreachableFlags) === 0;
    const ranges = state.owners.rangesOf(node.id).map(({ start, end }) => ({ start, end }));
    return {
      id: node.id, host, port, address: `${host}:${port}`, isUp, isSelf, ranges,
      isOwnPrimary: node.id === state.nodes.get(state.myId)!.primaryId,
      isPrimary: isPrimary(node) && (isUp || ranges.length > 0), endpoints: endpointsOf(node, overTls),
    };
  });
}

function endpointsOf(node: NodeInfo, overTls: boolean): string[] {
  // The host is empty with `cluster-preferred-endpoint-type unknown-endpoint`.
  return [...new Set([clientIp(node, false), clientIp(node, true), node.hostname, ''])].map((host) => `${host}:${clientPort(node, overTls)}`);
}
