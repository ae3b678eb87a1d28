/**
 * Writes a term's heartbeat, beside the uploads so that a slow one does not delay it. Before each it lists the terms, which shows a successor, a
 * lost term, and the time that the bucket gave the heartbeat before.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ArchiveClock, Reading } from '../../archive/archive-clock.ts';
import type { Catalog } from '../../archive/catalog.ts';
import { heartbeatPeriodMs } from '../../archive/heartbeat.ts';
import { type Heartbeat, heartbeatName } from '../../archive/objects.ts';
import type { Host } from '../host.ts';
import type { Claimed } from './term-claim.ts';
import type { Uploader } from './uploader.ts';

export interface TermParts {
  readonly host: Pick<Host, 'clock' | 'cluster' | 'config' | 'logger'>;
  readonly catalog: Catalog;
  readonly time: ArchiveClock;
  readonly uploader: Uploader;
  readonly claimed: Claimed;
}

const retryMs = 1000;

export class HeartbeatWriter {
  /** Why the last heartbeat has failed; '' if it has not. */
  failure = '';
  readonly #parts: TermParts;
  readonly #stopping = new AbortController();
  readonly #done: Promise<void>;
  #lastUpload: Omit<Reading, 'storedAtMs'> | undefined;
  #wholeToMs = 0;

  /** Begins at once, and goes on until the term is over. */
  constructor(parts: TermParts) {
    this.#parts = parts;
    this.#done = this.#run();
  }

  /** Says that this process uploads no more, so that a successor need not wait. If that fails, it waits. */
  async end(): Promise<void> {
    this.#stopping.abort();
    await this.#done;
    await this.#beat(true).catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { host: { config: { values } }, uploader } = this.#parts;
    const { signal } = this.#stopping;
    while (!uploader.isOver && !signal.aborted) {
      const periodMs = heartbeatPeriodMs(values['archive-interval'] * 1000);
      this.failure = await this.#beat(false).then(() => '', ({ message }: Error) => message);
      await delay(this.failure === '' ? periodMs : retryMs, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  async #beat(isEnded: boolean): Promise<void> {
    const { host: { clock, config: { values }, logger }, catalog, time, uploader, claimed: { term, header, line } } = this.#parts;
    const intervalMs = values['archive-interval'] * 1000;
    const terms = await catalog.termEntries(line.name);
    const own = terms.get(term);
    if (own === undefined) logger.warning('The objects of this server are gone from the archive');
    if (own === undefined || [...terms.keys()].at(-1) !== term) return uploader.end();
    if (own.term === undefined) await catalog.vault.put(`terms/${term}`, header);
    const storedAtMs = own.heartbeat?.storedAtMs;
    if (storedAtMs !== undefined && this.#lastUpload !== undefined) time.compare({ ...this.#lastUpload, storedAtMs });
    if (!uploader.isOver && uploader.isGrounded) this.#wholeToMs = uploader.wholeToMs();
    const sentMs = clock.uptimeMs();
    const atMs = Math.ceil(time.now());
    const heartbeat: Heartbeat = { atMs, wholeToMs: this.#wholeToMs, offset: uploader.offset, intervalMs, isEnded, term: header };
    // An upload that fails may arrive all the same.
    this.#lastUpload = undefined;
    await catalog.vault.put(heartbeatName(term), heartbeat);
    this.#lastUpload = { sentMs, answeredMs: clock.uptimeMs() };
    return undefined;
  }
}
