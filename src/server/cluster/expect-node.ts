/** Checks who is at the other end of a connection to a member's client port, before data moves over it. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import { type ClusterState, myself } from '../../cluster/state.ts';
import { otherIdText, withholdsId } from '../../protocol/node-identity.ts';

const lookMs = 20;

/**
 * Rejects unless `answer`, the reply to `idQuestion`, is from the member `id`. If the node may not tell, as to a
 * `masteruser` that has only the rights for replication, the bus has to: a member that answers a later ping while the
 * connection is open still has its address.
 */
export async function expectNode(
  cluster: Pick<ClusterNode, 'nowMs' | 'pingUnlessAnswered' | 'settings'>,
  id: string,
  answer: string,
  connection: { readonly isOpen: boolean },
): Promise<void> {
  if (answer === id) return;
  if (!withholdsId(answer)) throw new Error(otherIdText(answer, id));
  const sinceMs = cluster.nowMs;
  for (let waitedMs = 0; connection.isOpen && waitedMs < cluster.settings.nodeTimeoutMs; waitedMs += lookMs) {
    if (cluster.pingUnlessAnswered(id, sinceMs)) return;
    await delay(lookMs);
  }
  throw new Error(`${otherIdText(answer, id)}, and the node ${id} does not answer on the cluster bus`);
}

/**
 * Whether the replica `replicaId` probably means a node that had this address before. Valkey tells
 * their ids but do not ask for ours, and would copy an empty node. A new replica only has to wait for the handshake.
 */
export function isMeantForAnother(state: ClusterState | undefined, replicaId: string): boolean {
  if (state === undefined || replicaId === '') return false;
  if (myself(state).primaryId !== '' || state.owners.owns(state.myId)) return false;
  const primaryId = state.nodes.get(replicaId)?.primaryId;
  return primaryId !== '' && primaryId !== state.myId;
}
