/** Who leads a shard when no copy that is in sync answers. The rule is that of groups (replication/survivors.ts); here is what a node has heard for it. */
import { nameInCopyId } from '../../replication/in-sync.ts';
import { type Choice, chooseSurvivor, type Survivor } from '../../replication/survivors.ts';
import { MessageFlag } from '../bus/message.ts';
import type { CoreContext } from '../core/context.ts';
import { NodeFlag, hasFailed } from '../node-info.ts';
import { nodeOf, replicasOf } from '../state.ts';
import { hasKeysOf, isInSync, myRegister } from './bid.ts';
import { compareRosters } from './register.ts';
import type { Roster, Statement } from './register.ts';
import type { SyncState } from './sync-state.ts';

/** A failure may be known from before a restart, so a node gets this long to answer in any case. */
const answerMs = 1000;

/**
 * Returns the copies of the roster with which this node would begin an epoch; undefined if it may not. After restarts the primary lists the copy
 * that is chosen, which may be a replica's. A replica lists only its own, and only in place of a primary that has failed.
 */
export function copiesToLeadWith(core: CoreContext, sync: SyncState): readonly string[] | undefined {
  const { me, state } = core;
  const { roster } = myRegister(core);
  if (roster === undefined) return core.isPrimary ? [sync.port.copyId()] : undefined;
  if (core.isPrimary && roster.primaryId !== me.id && state.nodes.has(roster.primaryId)) return undefined;
  if (isInSync(core, sync)) return roster.copies;
  const primary = state.nodes.get(roster.primaryId);
  if (!core.isPrimary && !(primary?.id === me.primaryId && hasFailed(primary))) return undefined;
  const choice = choiceAfterRestart(core, sync, roster);
  if (choice?.kind !== 'leads') return undefined;
  if (choice.name === me.id) return [sync.port.copyId()];
  return core.isPrimary ? [sync.heard.get(choice.name)!.copyId] : undefined;
}

/** Returns undefined if a copy that is in sync has answered. */
export function choiceAfterRestart(core: CoreContext, sync: SyncState, roster: Roster): Choice | undefined {
  const { me, state } = core;
  if (roster.copies.some((copyId) => state.nodes.has(nameInCopyId(copyId)) && sync.heard.get(nameInCopyId(copyId))?.copyId === copyId)) return undefined;
  const hasLeft = (id: string): boolean => !state.nodes.has(id) || (nodeOf(state, id).shardId !== me.shardId && sync.heard.has(id));
  const listed = roster.copies.map(nameInCopyId).filter((id) => !hasLeft(id));
  const others = [...new Set([...listed, ...replicasOf(state, core.isPrimary ? me.id : me.primaryId).map(({ id }) => id)])].filter((id) => id !== me.id);
  const own: Survivor = { name: me.id, hasKeys: hasKeysOf(core, roster), offset: core.progress().offset, ...sync.port.files() };
  const survivors = [own, ...others.flatMap((id) => survivorOf(core, id, sync.heard.get(id), roster) ?? [])];
  const silent = others.filter((id) => !survivors.some(({ name }) => name === id));
  // A shard without slots has nothing to lose.
  if (roster.holding === '' && core.isPrimary && !listed.some((id) => silent.includes(id))) return { kind: 'leads', name: me.id };
  const isEarly = core.uptimeMs() < (sync.beganMs ?? Infinity) + answerMs;
  const mayBeUp = silent.filter((id) => isEarly || (nodeOf(state, id).flags & (NodeFlag.failed | NodeFlag.maybeFailed)) === 0);
  // A node that has become asynchronous cannot lead. If no listed one is left, the primary takes their place.
  const left = roster.copies.filter((copyId) => listed.includes(nameInCopyId(copyId)) && !isAsynchronous(core, nameInCopyId(copyId)));
  const inSync = left.length === 0 && core.isPrimary ? [sync.port.copyId()] : left;
  return chooseSurvivor({ origin: me.shardId, inSync, primary: roster.primaryId, survivors, floors: [], silent, mayBeUp });
}

/** Returns what another node has; undefined if it has not said so since it knows the roster. */
function survivorOf(core: CoreContext, name: string, heard: Statement | undefined, roster: Roster): Survivor | undefined {
  const offset = Number(core.peer(name).replicationOffset);
  // An asynchronous replica tells nothing but its offset.
  if (isAsynchronous(core, name)) return { name, hasKeys: offset > 0, offset, isFromLog: false };
  if (heard === undefined || heard.copyId === '' || compareRosters(heard.register.roster, roster) !== 0) return undefined;
  return { name, hasKeys: heard.isEmpty !== true, offset, isFromLog: heard.isFromLog === true, evidence: heard.evidence };
}

export function isAsynchronous({ peers }: CoreContext, id: string): boolean {
  return ((peers.get(id)?.pongFlags ?? MessageFlag.syncReplication) & MessageFlag.syncReplication) === 0;
}
