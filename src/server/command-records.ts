/** Keeps what commands have cost and what went wrong with them: those of the door, and those of which shards report. */
import type { Question } from '../channel/question.ts';
import type { DoorCall } from '../commands/call/door-call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { Session } from '../door/clients/session.ts';
import type { CommandLogName } from '../observe/command-log.ts';
import type { LargeCommand, SlowCommand } from '../shard/command-reports.ts';
import { countDoorCall, logDefect } from './door-duties.ts';
import type { Host } from './host.ts';
import type { ShardReport } from './shard-ports.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'stats' | 'config' | 'observer' | 'logger' | 'commandLogs' | 'takeReports' | 'door'>;

export class CommandRecords {
  readonly #host: Surroundings;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Counts a command that the door has executed, and logs it if that is wanted. */
  countDoorCall(session: Session, call: DoorCall, us: number): void {
    const { stats, config, observer } = this.#host;
    countDoorCall(stats, call, us, config.values['latency-tracking']);
    observer.noteLatency(latencyEventOf(call.id), us, call.nowMs);
    if ((flagsOf[call.id]! & CommandFlag.skip_slowlog) !== 0) return;
    this.#log('slow', us, call);
    this.#log('large-request', call.requestBytes, call);
    this.#log('large-reply', session.modes.isSilent ? 0 : call.reply.pos, call);
  }

  note(report: Exclude<ShardReport, Question>): void {
    const { observer, logger } = this.#host;
    if (report.kind === 'slow') this.#noteSlow(report);
    else if (report.kind === 'large') this.#logReported(report.log, report.bytes, report);
    else if (report.kind === 'cycle') observer.latency.add('expire-cycle', report.us / 1000, report.atMs);
    else if (report.kind === 'script-line') logger[report.level](report.text);
    else this.noteDefect(report.command, report.error);
  }

  /** Logs that a defect of ours has ended a command with an error. The command has changed nothing. */
  noteDefect(command: string, error: unknown, details: object = {}): void {
    logDefect(this.#host.logger, command, error, details);
  }

  /** Logs a command of the door if its figure has reached the log's threshold. */
  #log(name: CommandLogName, figure: number, call: DoorCall): void {
    const log = this.#host.commandLogs[name];
    if (figure < log.threshold) return;
    this.#host.takeReports();
    const args = Array.from({ length: call.argc }, (_, i) => call.shownBytes(i));
    const { connection, who } = call.session;
    log.add(call.nowMs, figure, { args, lengths: args.map(({ length }) => length), argc: call.argc }, connection.peerAddress, who.name);
  }

  #noteSlow(command: SlowCommand): void {
    const { id, isForSlowLog, isForMonitor, atMs, us } = command;
    if (isForMonitor) this.#host.observer.latency.add(latencyEventOf(id), us / 1000, atMs);
    if (!isForSlowLog || (flagsOf[id]! & CommandFlag.skip_slowlog) !== 0) return;
    this.#logReported('slow', us, command);
  }

  #logReported(log: CommandLogName, figure: number, command: SlowCommand | LargeCommand): void {
    const session = this.#host.door.sessions.at(command.connection);
    this.#host.commandLogs[log].add(command.atMs, figure, command, session?.connection.peerAddress ?? '', session?.who.name ?? '');
  }
}

function latencyEventOf(id: number): string {
  return (flagsOf[id]! & CommandFlag.fast) !== 0 ? 'fast-command' : 'command';
}
