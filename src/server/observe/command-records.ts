/** Keeps what commands have cost and what went wrong with them: those of the door, and those of which shards report. */
import type { AccessControl } from '../../acl/access-control.ts';
import { shortText } from '../../audit/changes.ts';
import type { Question } from '../../channel/question.ts';
import { CommandFlag } from '../../commands/table/command.ts';
import { flagsOf } from '../../commands/table/table.ts';
import { type ClientLabel, labelOf } from '../../door/clients/label.ts';
import type { ChangeReport, LargeCommand, SlowCommand } from '../../shard/command-reports.ts';
import type { ChangeLog } from '../audit/change-log.ts';
import { logDefect } from '../doors/door-duties.ts';
import type { DenialReport } from '../doors/guard.ts';
import type { Host } from '../host.ts';
import type { ShardReport } from '../threads/workers.ts';
import { parseReport } from './queued-reports.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'observer' | 'logger' | 'commandLogs' | 'door' | 'doors' | 'pool'> &
  Pick<Host, 'persistence'> &
  { readonly access: Pick<AccessControl, 'denials'>; readonly changes: ChangeLog };

export class CommandRecords {
  readonly #host: Surroundings;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  note(report: Exclude<ShardReport, Question> | DenialReport): void {
    const { observer, logger, access, config } = this.#host;
    if (report.kind === 'denial') access.denials.add(report.denial, config.values['acllog-max-len']);
    else if (report.kind === 'slow' || report.kind === 'large') this.#notePosted(report);
    else if (report.kind === 'change') this.#noteChange(report);
    else if (report.kind === 'cycle') observer.latency.add('expire-cycle', report.us / 1000, report.atMs);
    else if (report.kind === 'script-line') logger[report.level](report.text);
    else this.noteDefect(report.command, report.error);
  }

  /** Notes the reports that are left of the first `count` in the doors' queue. */
  takeQueued(count: number): void {
    for (const line of this.#host.pool.control.reports.takeUpTo(count)) this.#noteCommand(...parseReport(line));
  }

  /** Logs that a defect of ours has ended a command with an error. The command has changed nothing. */
  noteDefect(command: string, error: unknown, details: object = {}): void {
    logDefect(this.#host.logger, command, error, details);
  }

  #notePosted(command: SlowCommand | LargeCommand): void {
    this.takeQueued(command.queuedCount);
    this.#noteCommand(command, this.#labelAt(command.connection) ?? { address: '', name: '', user: '' });
  }

  #noteCommand(command: SlowCommand | LargeCommand, client: ClientLabel): void {
    const { commandLogs, observer } = this.#host;
    if (command.kind === 'large') return commandLogs[command.log].add(command.atMs, command.bytes, command, client);
    const { id, isForSlowLog, isForMonitor, atMs, us } = command;
    if (isForMonitor) observer.latency.add(latencyEventOf(id), us / 1000, atMs);
    if (!isForSlowLog || (flagsOf[id]! & CommandFlag.skip_slowlog) !== 0) return;
    commandLogs.slow.add(atMs, us, command, client);
  }

  #noteChange({ id, details, connection, number }: ChangeReport): void {
    this.#host.changes.note(id, details.map(shortText), this.#labelAt(connection, number));
    this.#host.pool.control.audit.noteChangeRead();
    // A transaction or script may have had a FLUSHALL.
    void this.#host.persistence.saves.saveAfterFlush();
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
