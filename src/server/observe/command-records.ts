/** Keeps what commands have cost and what went wrong with them: those of the door, and those of which shards report. */
import type { AccessControl } from '../../acl/access-control.ts';
import { shortText } from '../../audit/changes.ts';
import type { Question } from '../../channel/question.ts';
import { CommandFlag } from '../../commands/table/command.ts';
import { flagsOf } from '../../commands/table/table.ts';
import { type ClientLabel, labelOf } from '../../door/clients/label.ts';
import type { CommandLogName } from '../../observe/command-log.ts';
import type { ChangeReport, LargeCommand, SlowCommand } from '../../shard/command-reports.ts';
import type { ChangeLog } from '../audit/change-log.ts';
import { logDefect } from '../doors/door-duties.ts';
import type { DenialReport } from '../doors/guard.ts';
import type { Host } from '../host.ts';
import type { ShardReport } from '../threads/workers.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'observer' | 'logger' | 'commandLogs' | 'door' | 'doors' | 'pool'> &
  { readonly access: Pick<AccessControl, 'denials'>; readonly changes: ChangeLog };

export class CommandRecords {
  readonly #host: Surroundings;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  note(report: Exclude<ShardReport, Question> | DenialReport): void {
    const { observer, logger, access, config } = this.#host;
    if (report.kind === 'denial') access.denials.add(report.denial, config.values['acllog-max-len']);
    else if (report.kind === 'slow') this.#noteSlow(report);
    else if (report.kind === 'large') this.#logReported(report.log, report.bytes, report);
    else if (report.kind === 'change') this.#noteChange(report);
    else if (report.kind === 'cycle') observer.latency.add('expire-cycle', report.us / 1000, report.atMs);
    else if (report.kind === 'script-line') logger[report.level](report.text);
    else this.noteDefect(report.command, report.error);
  }

  /** Logs that a defect of ours has ended a command with an error. The command has changed nothing. */
  noteDefect(command: string, error: unknown, details: object = {}): void {
    logDefect(this.#host.logger, command, error, details);
  }

  #noteSlow(command: SlowCommand): void {
    const { id, isForSlowLog, isForMonitor, atMs, us } = command;
    if (isForMonitor) this.#host.observer.latency.add(latencyEventOf(id), us / 1000, atMs);
    if (!isForSlowLog || (flagsOf[id]! & CommandFlag.skip_slowlog) !== 0) return;
    this.#logReported('slow', us, command);
  }

  #logReported(log: CommandLogName, figure: number, command: SlowCommand | LargeCommand): void {
    const { commandLogs } = this.#host;
    const { address = '', name = '', user = '' } = this.#labelAt(command.connection) ?? {};
    commandLogs[log].add(command.atMs, figure, command, { address, name, user });
  }

  #noteChange({ id, details, connection, number }: ChangeReport): void {
    this.#host.changes.note(id, details.map(shortText), this.#labelAt(connection, number));
    this.#host.pool.control.audit.noteChangeRead();
  }

  #labelAt(position: number, change?: number): ClientLabel | undefined {
    const { door: { sessions }, doors } = this.#host;
    const session = sessions.at(position) ?? sessions.departures.at(position);
    return session === undefined ? doors.labelAt(position, change) : labelOf(session);
  }
}

function latencyEventOf(id: number): string {
  return (flagsOf[id]! & CommandFlag.fast) !== 0 ? 'fast-command' : 'command';
}
