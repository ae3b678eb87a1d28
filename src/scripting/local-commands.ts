/** Commands that a door executes for clients, and the shard itself for scripts. */
import type { Clock } from '../base/clock.ts';
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { rows } from '../commands/table/table.ts';
import type { Request } from '../protocol/request.ts';

const byId = rows.map((row) => ('executeInScript' in row ? row.executeInScript : undefined));

export function isLocal(id: number): boolean {
  return byId[id] !== undefined;
}

/** Executes and counts a command. It takes no time worth reading the clock for. */
export function executeLocally(call: Call, request: Request, clock: Clock): void {
  const { stats, control } = call;
  byId[request.id]!(call, request, clock);
  stats.countCalls(request.id, 1, 0);
  stats.add(Counter.commandsProcessed, 1);
  if (control.settings[Setting.latencyTracking] === 1) stats.countLatency(request.id, 0, 1);
  if (call.failed) stats.countFailed(request.id);
  call.failed = false;
}

