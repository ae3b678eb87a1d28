/** What the command logs and the latency monitor are told of a command. */
import { copyOf } from '../base/copy-bytes.ts';
import { Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';

/** A command on its way to the door. */
export interface ReportedCommand {
  readonly id: number;
  readonly atMs: number;
  /** The first arguments, each cut to a length that is enough for the logs. */
  readonly args: readonly Uint8Array[];
  readonly lengths: readonly number[];
  readonly argc: number;
  /** Position of the client among the door's sessions. */
  readonly connection: number;
  /** The number of queued reports that come before this one (channel/report-queue.ts). */
  readonly queuedCount: number;
  /** Its place among the reports of all threads. */
  readonly rank: number;
}

/** A command slower than the threshold of the slow log or the latency monitor. */
export interface SlowCommand extends ReportedCommand {
  readonly kind: 'slow';
  /** Which of the two it has reached. */
  readonly isForSlowLog: boolean;
  readonly isForMonitor: boolean;
  readonly us: number;
}

/** A command whose request or reply is so large that it is logged. */
export interface LargeCommand extends ReportedCommand {
  readonly kind: 'large';
  readonly log: 'large-request' | 'large-reply';
  readonly bytes: number;
}

/** A command that has destroyed data in bulk or changed functions, which the server's log always tells. */
export interface ChangeReport extends Pick<ReportedCommand, 'id' | 'connection'> {
  readonly kind: 'change';
  readonly number: number;
  readonly details: readonly string[];
}

/** Copied of a command: beyond the defaults of slowlog-entry-max-argc and slowlog-entry-max-string-len. */
const maxArguments = 128;
const maxArgumentBytes = 1024;

/** The report of the command that `call` has just executed in `us` microseconds. */
export function slowCommand(call: Call, us: number): SlowCommand {
  const { settings } = call.control;
  const latencyMs = settings[Setting.latencyThresholdMs]!;
  return {
    ...reported(call), kind: 'slow', isForSlowLog: settings[Setting.slowerThanUs]! >= 0 && us >= settings[Setting.slowerThanUs]!,
    isForMonitor: latencyMs > 0 && us >= latencyMs * 1000, us,
  };
}

/** The report of the command that `call` has just executed, for the log of its size. */
export function largeCommand(call: Call, log: LargeCommand['log'], bytes: number): LargeCommand {
  return { ...reported(call), kind: 'large', log, bytes };
}

function reported(call: Call): ReportedCommand {
  const args: Uint8Array[] = [];
  const lengths: number[] = [];
  for (let i = 0; i < call.argc && i < maxArguments; i++) {
    args.push(copyOf(call.bytes, call.offset(i), call.offset(i) + Math.min(call.length(i), maxArgumentBytes)));
    lengths.push(call.length(i));
  }
  const { id, argc, connection, control } = call;
  const [queuedCount, rank] = [control.reports.addedCount, control.reports.takeRank()];
  return { id, atMs: call.countedFromMs, args, lengths, argc, connection, queuedCount, rank };
}
