/**
 * Keeps slots that move key by key open through a failover of either side, where replication is asynchronous. Otherwise
 * the roster does that (sync/holding.ts).
 *
 * A replica learns its primary's marks from the stream, and keeps them in memory, apart from its own state: it serves
 * nothing by them until it is promoted. A mark that names a replaced primary is changed to name the successor.
 */
import { hasFailed, isReplica, type NodeInfo } from '../node-info.ts';
import { parseSlot } from '../slot-operations.ts';
import type { ClusterState } from '../state.ts';

type Marks = ClusterState['migratingTo'];

export interface PrimaryMarks {
  readonly primaryId: string;
  readonly migratingTo: Map<number, string>;
  readonly importingFrom: Map<number, string>;
  /** The imported slots that the primary is taking. They keep their marks until the bus tells their new owner. */
  readonly taken: Set<number>;
}

/** What is needed of the core. */
interface Core {
  state: ClusterState;
  primaryMarks: PrimaryMarks | undefined;
  readonly me: NodeInfo;
  readonly isPrimary: boolean;
  readonly sync: object | undefined;
  readonly unclaimed: Set<number>;
  ownsSlots(id: string): boolean;
}

/** Takes the arguments of a SETSLOT in the primary's stream. */
export function hearSetSlot(core: Core, [slotText = '', action = '', id = '']: readonly string[]): void {
  const slot = parseSlot(slotText);
  if (slot === undefined || core.isPrimary || core.sync !== undefined) return;
  const { primaryId } = core.me;
  core.primaryMarks ??= { primaryId, migratingTo: new Map(), importingFrom: new Map(), taken: new Set() };
  const { migratingTo, importingFrom, taken } = core.primaryMarks;
  const kind = action.toLowerCase();
  taken.delete(slot);
  if (kind === 'migrating') migratingTo.set(slot, id);
  else if (kind === 'importing') importingFrom.set(slot, id);
  else if (kind === 'node' && id === primaryId && importingFrom.has(slot)) taken.add(slot);
  else for (const marks of [migratingTo, importingFrom]) marks.delete(slot);
  forgetTaken(core);
}

/** Begins anew at a full sync. `text` has the marks of a Valkey's data set, as in `7>ID,9<ID,`. */
export function resetPrimaryMarks(core: Core, text: string): void {
  core.primaryMarks = undefined;
  for (const [, slot = '', sign, id = ''] of text.matchAll(/(\d+)([<>])(\w+)/g)) {
    hearSetSlot(core, [slot, sign === '>' ? 'migrating' : 'importing', id]);
  }
}

/** Makes the primary's marks this node's own. Called when it has just taken that primary's slots. */
export function inheritMarks(core: Core): void {
  const { primaryMarks, state } = core;
  if (primaryMarks === undefined) return;
  core.primaryMarks = undefined;
  const owners = state.owners.with(primaryMarks.taken, state.myId);
  for (const slot of primaryMarks.taken) core.unclaimed.delete(slot);
  const keep = (marks: Marks, isOwned: boolean): Marks =>
    new Map(
      [...marks].filter(
        ([slot, id]) => (owners.at(slot) === state.myId) === isOwned && id !== state.myId && state.nodes.has(id),
      ),
    );
  core.state = {
    ...state,
    owners,
    migratingTo: keep(primaryMarks.migratingTo, true),
    importingFrom: keep(primaryMarks.importingFrom, false),
  };
}

/** Has the marks follow a failover, if it is by one that `claimant` has just taken slots of `formerOwners`. */
export function followClaim(
  core: Core,
  claimant: NodeInfo,
  formerOwners: ReadonlySet<string>,
  wasReplica: boolean,
): void {
  if (core.sync !== undefined) return;
  renameMarks(core, (former) => {
    // Redis 7.0 has no shard ids.
    const isOfShard = wasReplica || (former.shardId !== '' && former.shardId === claimant.shardId);
    const isReplaced = formerOwners.has(former.id) && isOfShard && (hasFailed(former) || !core.ownsSlots(former.id));
    return isReplaced ? claimant.id : former.id;
  });
}

/** Brings the marks in line with roles and owners. Called after each step that has changed the state. */
export function settleMarks(core: Core): void {
  if (core.primaryMarks?.primaryId !== core.me.primaryId) core.primaryMarks = undefined;
  renameMarks(core, (node) => (isReplica(node) && node.primaryId !== '' ? node.primaryId : node.id));
  forgetTaken(core);
}

function forgetTaken(core: Core): void {
  if (core.primaryMarks === undefined) return;
  const { importingFrom, taken } = core.primaryMarks;
  for (const slot of taken) {
    if (core.state.owners.at(slot) === importingFrom.get(slot)) continue;
    importingFrom.delete(slot);
    taken.delete(slot);
  }
}

/** No mark comes to name this node's own shard: a source without slots may have become its replica. */
function renameMarks(core: Core, leaderOf: (node: NodeInfo) => string): void {
  const { state, primaryMarks, me } = core;
  const rename = (id: string): string => {
    const node = state.nodes.get(id);
    const leaderId = node === undefined ? id : leaderOf(node);
    return leaderId === me.id || leaderId === me.primaryId ? id : leaderId;
  };
  for (const marks of primaryMarks === undefined ? [] : [primaryMarks.migratingTo, primaryMarks.importingFrom]) {
    for (const [slot, id] of marks) marks.set(slot, rename(id));
  }
  const { migratingTo, importingFrom } = state;
  if ([...migratingTo.values(), ...importingFrom.values()].every((id) => rename(id) === id)) return;
  const renamed = (marks: Marks): Marks => new Map(Array.from(marks, ([slot, id]) => [slot, rename(id)]));
  core.state = { ...state, migratingTo: renamed(migratingTo), importingFrom: renamed(importingFrom) };
}
