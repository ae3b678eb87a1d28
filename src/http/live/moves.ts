/** Finds the slots that are on the move: atomically, as CLUSTER GETSLOTMIGRATIONS tells, or key by key, as CLUSTER NODES does. */
import type { Member } from '../../health/members.ts';

export interface Move {
  /** Such as `0-99 200`. */
  readonly slots: string;
  readonly sourceId: string;
  readonly targetId: string;
  readonly stage: string;
}

/** Reads the reply to CLUSTER GETSLOTMIGRATIONS. Migrations that are over are left out. */
export function migrationsOf(reply: unknown): Move[] {
  if (!Array.isArray(reply)) return [];
  return (reply as readonly (readonly unknown[])[]).map((job) => {
    const words = job.map(String);
    const field = (name: string): string => words[words.indexOf(name) + 1]!;
    return { slots: field('slot_ranges'), sourceId: field('source_node'), targetId: field('target_node'), stage: field('state') };
  }).filter(({ stage }) => !['success', 'failed', 'cancelled'].includes(stage));
}

export function openSlotsOf(members: readonly Member[]): Move[] {
  const byEnds = Map.groupBy(members.flatMap(({ openSlots }) => openSlots), ({ sourceId, targetId }) => `${sourceId} ${targetId}`);
  return [...byEnds.values()].map((open) => (
    { slots: open.map(({ slot }) => slot).join(' '), sourceId: open[0]!.sourceId, targetId: open[0]!.targetId, stage: 'key by key' }
  ));
}
