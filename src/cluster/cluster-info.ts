/** Writes the text of CLUSTER INFO, line for line as Redis 7.0 does. */
import { myself } from './state.ts';
import type { SlotTable } from './slot-table.ts';
import { votersOf, votingWitness, witnessesOf } from './voters.ts';

/** The number of messages that have passed over the bus since the start, by their type in the bus's words: `ping`, `meet`, ... */
export interface BusCounts {
  readonly sentByType: ReadonlyMap<string, number>;
  readonly receivedByType: ReadonlyMap<string, number>;
  /** The number of links that were cut because their send buffer outgrew its limit. */
  readonly linksOverLimit: number;
  /** The round trip to each node whose link is slow, by its id. */
  readonly slowLinksMs?: ReadonlyMap<string, number>;
}

/** What a node tells of forming a cluster (forming/formation.ts). */
export interface FormingInfo {
  readonly status: string;
  readonly plan: string | undefined;
  readonly zone?: string;
  /** What it waits for to take the place of a former node (forming/replacement.ts). */
  readonly replacing?: string;
}

/** What a node with `sync-replication yes` tells of its replica set (sync/term.ts). */
export interface TermInfo {
  readonly inSyncIds: readonly string[];
  readonly voterCount: number;
}

export function clusterInfoText(table: SlotTable, counts: BusCounts, forming?: FormingInfo, term?: TermInfo): string {
  const { state, health } = table;
  const slowLinks = Array.from(counts.slowLinksMs ?? [], ([id, ms]) => `${id}=${ms}`).join();
  return [
    `cluster_state:${health.up ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${health.slotsAssigned}`,
    `cluster_slots_ok:${health.slotsOk}`,
    `cluster_slots_pfail:${health.slotsMaybeFailed}`,
    `cluster_slots_fail:${health.slotsFailed}`,
    `cluster_known_nodes:${state.nodes.size}`,
    `cluster_size:${health.size}`,
    `cluster_current_epoch:${state.currentEpoch}`,
    `cluster_my_epoch:${myEpoch(table)}`,
    ...messages('sent', counts.sentByType),
    ...messages('received', counts.receivedByType),
    `total_cluster_links_buffer_limit_exceeded:${counts.linksOverLimit}`,
    ...(slowLinks === '' ? [] : [`cluster_slow_links:${slowLinks}`]),
    ...witnessLines(table, term),
    ...(term === undefined ? [] : [`cluster_in_sync:${term.inSyncIds.join()}`]),
    ...(forming === undefined ? [] : [`cluster_forming_status:${forming.status}`]),
    ...(forming?.replacing ? [`cluster_replacing_status:${forming.replacing}`] : []),
    ...(forming?.plan === undefined ? [] : [`cluster_forming_plan:${forming.plan}`]),
    ...(forming?.plan === undefined || !forming.zone ? [] : [`cluster_forming_zone:${forming.zone}`]),
    '',
  ].join('\r\n');
}

/** Returns the epoch of this node; for a replica that is the epoch of its primary. */
function myEpoch({ state }: SlotTable): bigint {
  const me = myself(state);
  return (state.nodes.get(me.primaryId) ?? me).configEpoch;
}

function witnessLines({ state }: SlotTable, term: TermInfo | undefined): string[] {
  const ids = witnessesOf(state).map(({ id }) => id);
  if (ids.length === 0) return [];
  return [
    `cluster_witnesses:${ids.join()}`,
    `cluster_voting_witness:${votingWitness(state)?.id ?? ''}`,
    `cluster_voters:${Math.min(votersOf(state).length, term?.voterCount ?? Infinity)}`,
  ];
}

function messages(direction: string, byType: ReadonlyMap<string, number>): string[] {
  const total = [...byType.values()].reduce((sum, count) => sum + count, 0);
  const lines = [...byType].map(([type, count]) => `cluster_stats_messages_${type}_${direction}:${count}`);
  return [...lines, `cluster_stats_messages_${direction}:${total}`];
}
