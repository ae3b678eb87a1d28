/** What is done for every front door alike, whether it is the main thread's or not. */
import type { Clock } from '../base/clock.ts';
import { canFree, evictionPolicies } from '../base/eviction-policy.ts';
import type { Logger } from '../base/logger.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { DoorCall } from '../commands/call/door-call.ts';
import type { Session } from '../door/clients/session.ts';
import type { Door } from '../door/door.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

export function countDoorCall(stats: ShardStats, call: DoorCall, us: number, tracksLatency: boolean): void {
  stats.countCalls(call.id, 1, us);
  if (call.failed) stats.countFailed(call.id);
  stats.add(Counter.commandsProcessed, 1);
  if (tracksLatency) stats.countLatency(call.id, us, 1);
}

export function closeForQueryLimit({ stats, logger, door }: { stats: ShardStats; logger: Logger; door: Door }, session: Session): void {
  stats.add(Counter.queryLimitClosures, 1);
  logger.warning('Closing client that reached max query buffer length', { client: session.id });
  door.closeNow(session);
}

/** Whether more memory is in use than maxmemory allows, and none can be freed. */
export function isOutOfMemory({ control: { settings }, keyspaces }: { control: Control; keyspaces: readonly Keyspace[] }, clock: Clock): boolean {
  const limitBytes = settings[Setting.maxmemory]!;
  if (limitBytes === 0 || keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0) <= limitBytes) return false;
  const policy = evictionPolicies[settings[Setting.evictionPolicy]!]!;
  return !keyspaces.some((keyspace) => canFree(policy, keyspace) || keyspace.cold?.takesMore(clock.now()));
}

/** Logs that a defect of ours has ended a command with an error. The command has changed nothing. */
export function logDefect(logger: Logger, command: string, error: unknown, details: object = {}): void {
  logger.warning(`An internal error ended ${command} with an error. No data was changed and the server goes on. Please report this line as a bug`, { error, ...details });
}
