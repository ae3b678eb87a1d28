/**
 * While `sync-replication` is turned on or off, a shard can get its primary in two ways: by votes, and by its roster. These rules put them in one order.
 *
 * - A voter that keeps a roster gives no vote (vote.ts). One that has voted stores a first roster only once the election is over, and in a later epoch.
 * - A roster is void if another member of the shard has been elected since. Nothing was served under one without slots, so it gives way to any election.
 * - A primary without the directive keeps no roster of its own shard: it drops a void one, and else follows the primary that is named there.
 */
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import { votingMs } from '../core/candidacy.ts';
import type { CoreContext } from '../core/context.ts';
import { followRoster } from '../core/ownership.ts';
import { isPrimary } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import { registerOf, rosterOf, withoutRegisters } from './register.ts';
import type { Register, Roster, Statement } from './register.ts';

/** Returns this node's register, into which a statement is to be merged; undefined if an election by votes stands against the statement's roster. */
export function registerToMerge(core: CoreContext, { shardId, register: { roster } }: Statement): Register | undefined {
  const { state, nowMs, votes } = core;
  const mine = registerOf(state, shardId);
  if (roster === undefined || mine.roster?.holding) return mine;
  const leaders = [...state.owners.ids()].map((id) => nodeOf(state, id)).filter((node) => node.shardId === shardId && isPrimary(node));
  if (leaders.some(({ id, configEpoch }) => isOvertaken(roster, id, configEpoch))) return undefined;
  if (mine.roster !== undefined || roster.holding !== '') return mine;
  if (nowMs - (votes.get(roster.primaryId)?.atMs ?? 0) <= votingMs(core)) return undefined;
  return state.lastVoteEpoch < mine.epoch ? mine : { epoch: state.lastVoteEpoch, writerId: '', roster: undefined };
}

/** Drops the register of a shard whose primary has no synchronous replication, since nobody keeps its roster true. */
export function dropIfAsynchronous(core: CoreContext, { sender, primaryId, configEpoch, messageFlags }: MessageHeader): void {
  if (primaryId === '' && (messageFlags & MessageFlag.syncReplication) === 0) dropIfVoid(core, sender, configEpoch);
}

/** Settles what the roster of its shard means for a node without the directive. Called after each step. */
export function settleAsynchronous(core: CoreContext): void {
  if (core.state.registers === undefined || !core.isPrimary) return;
  const { id, configEpoch } = core.me;
  dropIfVoid(core, id, configEpoch);
  const roster = rosterOf(core.state, id);
  if (roster?.holding) followRoster(core, roster);
}

function dropIfVoid(core: CoreContext, primaryId: string, configEpoch: bigint): void {
  const roster = rosterOf(core.state, primaryId);
  if (roster === undefined || (roster.primaryId !== primaryId && !isOvertaken(roster, primaryId, configEpoch))) return;
  core.state = withoutRegisters(core.state, (shardId) => shardId === nodeOf(core.state, primaryId).shardId);
}

function isOvertaken(roster: Roster, primaryId: string, configEpoch: bigint): boolean {
  return roster.primaryId !== primaryId && configEpoch > (roster.holding === '' ? roster.configEpoch : roster.epoch);
}
