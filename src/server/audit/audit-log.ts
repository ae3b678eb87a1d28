/**
 * Takes the lines of all threads from their queue (channel/audit-queue.ts) and appends them to `audit-log`. It takes more only when the last
 * ones are written, so a full or slow disk makes the queue overflow and holds nobody up. A line in the log then tells how many are lost.
 */
import { resolve } from 'node:path';
import { wholeLines } from '../../audit/auditor.ts';
import { Selection } from '../../audit/selection.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { byteText } from '../../base/text-file.ts';
import type { AuditQueue } from '../../channel/audit-queue.ts';
import { type Control, Setting } from '../../channel/control.ts';
import type { Node } from '../../commands/call/node.ts';
import { options } from '../../config/options.ts';
import { systemReason } from '../../config/system-reason.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import type { Field } from '../../observe/info/section.ts';
import { AuditFile, newline } from './audit-file.ts';

type Surroundings = Pick<Node, 'clock' | 'config' | 'logger'> & { readonly control: Control };

const periodMs = 20;
/** How often it looks whether the file has been rotated. SIGHUP has it look at once. */
const rotationLookMs = 1000;
/** A loss is told in the status for so long. */
const recentMs = 60_000;

export class AuditLog {
  readonly #host: Surroundings;
  readonly #queue: AuditQueue;
  readonly #callers = new Map<string, string>();
  readonly #disk = new OneAtATime();
  #file: AuditFile | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isBusy = false;
  /** What has been taken from the queue and is not written yet, and whether that begins within a line. */
  #pending: Buffer = Buffer.alloc(0);
  #isMidLine = false;
  #lookDueMs = 0;
  #error = '';
  #writtenCount = 0;
  #lostCount = 0;
  #lostAtMs = -Infinity;

  constructor(host: Surroundings) {
    this.#host = host;
    this.#queue = host.control.audit;
  }

  /** Follows the directives from now on. Throws StartError. */
  async open(): Promise<void> {
    const { config } = this.#host;
    try {
      // Checking the default rules would slow down every start.
      if (config.values['audit-commands'] !== options['audit-commands'].fallback) this.#shareRules();
      if (config.values['audit-log'] !== '') await this.#switchFile();
    } catch (error) {
      throw new StartError((error as Error).message, { cause: error });
    }
    config.onChange(['audit-commands'], () => this.#shareRules());
    config.onChange(['audit-log'], () => this.#switchFile());
  }

  /** Resolves when the lines so far are written, or the file takes no more. */
  flush(): Promise<void> {
    return this.#disk.use(() => this.#write());
  }

  /** Returns the section of INFO. */
  fields(): readonly Field[] {
    const isLosing = this.#queue.lostCount > 0 || this.#host.clock.uptimeMs() - this.#lostAtMs < recentMs;
    return [
      ['audit_status', this.#error === '' ? (isLosing ? 'losing' : 'ok') : 'failing'], ['audit_error', this.#error],
      ['audit_written_lines', this.#writtenCount], ['audit_lost_lines', this.#lostCount + this.#queue.lostCount],
    ];
  }

  #shareRules(): void {
    this.#queue.rules.set(new Selection(this.#host.config.values['audit-commands'].map(byteText)).rules);
  }

  async #switchFile(): Promise<void> {
    const { 'audit-log': name, dir } = this.#host.config.values;
    this.#shareRules();
    await this.#disk.use(async () => {
      await this.#write();
      await this.#replaceFile(name === '' ? undefined : await AuditFile.open(resolve(dir, name)).catch((error: unknown) => {
        throw new Error(`The audit-log ${resolve(dir, name)} cannot be opened: ${systemReason(error)}`, { cause: error });
      }));
    });
    this.#host.control.settings[Setting.audits] = Number(name !== '');
    clearInterval(this.#timer);
    process.off('SIGHUP', this.#lookSoon);
    if (name === '') return this.#forgetCallers();
    process.on('SIGHUP', this.#lookSoon);
    this.#timer = setInterval(() => void this.#tick(), periodMs).unref();
    return undefined;
  }

  readonly #lookSoon = (): void => { this.#lookDueMs = 0; };

  async #tick(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    await this.flush();
    this.#isBusy = false;
  }

  async #write(): Promise<void> {
    if (this.#file === undefined) return;
    try {
      await this.#followRotation(this.#file);
      if (await this.#writePending()) this.#take();
      await this.#writePending();
      this.#noteError('');
    } catch (error) {
      this.#noteError(systemReason(error));
    }
  }

  async #followRotation(file: AuditFile): Promise<void> {
    const nowMs = this.#host.clock.uptimeMs();
    if (nowMs < this.#lookDueMs) return;
    if (await file.isRotated()) await this.#replaceFile(await AuditFile.open(file.path));
    this.#lookDueMs = nowMs + rotationLookMs;
  }

  async #replaceFile(next: AuditFile | undefined): Promise<void> {
    await this.#file?.close();
    this.#file = next;
    if (!this.#isMidLine) return;
    this.#pending = Buffer.concat([Buffer.from(this.#noteLoss(1)), this.#pending.subarray(this.#pending.indexOf(newline) + 1)]);
    this.#isMidLine = false;
  }

  #take(): void {
    const { text, wasFull, lostCount } = this.#queue.take();
    this.#pending = Buffer.from(wholeLines(text, this.#callers) + (lostCount === 0 ? '' : this.#noteLoss(lostCount)), 'latin1');
    // A position may be another client's now, whose introduction was dropped.
    if (wasFull) this.#forgetCallers();
  }

  /** Resolves with whether all is written. */
  async #writePending(): Promise<boolean> {
    while (this.#pending.length > 0) {
      const written = this.#pending.subarray(0, await this.#file!.append(this.#pending));
      if (written.length === 0) return false;
      for (let at = written.indexOf(newline); at >= 0; at = written.indexOf(newline, at + 1)) this.#writtenCount++;
      this.#isMidLine = written.at(-1) !== newline;
      this.#pending = this.#pending.subarray(written.length);
    }
    return true;
  }

  #forgetCallers(): void {
    this.#callers.clear();
    this.#queue.nextEpoch();
  }

  /** Returns the line that tells of it. */
  #noteLoss(count: number): string {
    const { clock } = this.#host;
    this.#lostCount += count;
    this.#lostAtMs = clock.uptimeMs();
    return `${JSON.stringify({ time: new Date(clock.now()), event: 'lost', count })}\n`;
  }

  #noteError(error: string): void {
    const { logger } = this.#host;
    if (error === this.#error) return;
    this.#error = error;
    if (error === '') logger.notice('The audit log is written again');
    else logger.warning(`The audit log cannot be written: ${error}. Clients are served, and lines are lost once its buffer is full`);
  }
}
