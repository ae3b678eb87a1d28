/**
 * Deletes the copies that a promoted replica has from an atomic migration of its former primary. They would grow stale,
 * and `redis-cli --cluster fix` would move them to their owner.
 *
 * Keys in another node's slot may also be the only ones: they came key by key from a primary that tells no marks, or
 * the former primary took the slot just before it failed. So they go only when the owner says that it serves the slot.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { SlotClaim } from '../../channel/control.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import { isReplica, type NodeInfo } from '../../cluster/node-info.ts';
import { errorOf, valueOf } from '../../forward/replies.ts';
import { type Member, membersOf } from '../../health/members.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import type { Host } from '../host.ts';
import { openQuestionLink } from './slot-migration/question-link.ts';

type Surroundings = Pick<Host, 'config' | 'lostSlots' | 'pool' | 'replication'>;

const question = encodeRequest('CLUSTER', 'NODES');
const [askAgainMsMin, askAgainMsMax] = [100, 10_000];

/** Resolves when no such keys are left, or the node is a replica again. */
export async function dropLeftovers(server: Surroundings, cluster: ClusterNode): Promise<void> {
  const { control } = server.pool;
  const isLeftOver = (slot: number): boolean =>
    !control.stopping &&
    !isReplica(cluster.myself) &&
    control.leftoverSlots[slot] === 1 &&
    control.slotClaims[slot] === SlotClaim.none &&
    cluster.keysInSlot(slot) > 0;
  // The end of the former primary's stream may still be executed.
  await server.replication.atRest();
  let slots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot).filter(isLeftOver);
  for (let waitMs = askAgainMsMin; slots.length > 0; waitMs = Math.min(askAgainMsMax, waitMs * 2)) {
    const undecided: number[] = [];
    for (const [ownerId, ofOwner] of Map.groupBy(slots, (slot) => cluster.state.owners.at(slot))) {
      const owner = cluster.state.nodes.get(ownerId);
      const said = owner && (await ownLineOf(server, owner, cluster.settings.nodeTimeoutMs));
      const isOwned = (slot: number): boolean => said?.ranges.some(([from, to]) => from <= slot && slot <= to) === true;
      const open = new Set(said?.openSlots.map(({ slot }) => slot));
      const stale = ofOwner.filter((slot) => isOwned(slot) && !open.has(slot) && isLeftOver(slot));
      if (stale.length > 0) await server.lostSlots.remove(stale);
      undecided.push(...ofOwner.filter((slot) => !isOwned(slot)));
    }
    await delay(waitMs, undefined, { ref: false });
    slots = undecided.filter(isLeftOver);
  }
}

/** Resolves with what a node says of itself in CLUSTER NODES, or with undefined if it does not tell. */
async function ownLineOf(server: Surroundings, node: NodeInfo, timeoutMs: number): Promise<Member | undefined> {
  const link = openQuestionLink({ server }, node, () => {});
  const timer = setTimeout(() => link.close(), timeoutMs).unref();
  const reply = await link.replyTo(question);
  clearTimeout(timer);
  link.close();
  if (reply === undefined || errorOf(reply) !== undefined) return undefined;
  return membersOf(String(valueOf(reply))).find(({ id, flags }) => id === node.id && flags.includes('myself'));
}
