/**
 * Writes a term's heartbeat, beside the uploads so that a slow one does not delay it. Before each it lists the terms, which shows a successor, a
 * lost term, and the time that the bucket gave the heartbeat before.
 *
 * The heartbeat also shows a reader that the term's last objects are lost. So it comes before them, and is written
 * again with the new offset behind each upload.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ArchiveClock, Reading } from '../../archive/archive-clock.ts';
import type { Catalog } from '../../archive/catalog.ts';
import { heartbeatPeriodMs } from '../../archive/heartbeat.ts';
import { type Heartbeat, heartbeatName } from '../../archive/objects.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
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
/** Some buckets take only one write of an object a second. */
const rewriteMsMin = 1000;

export class HeartbeatWriter {
  /** Why the last heartbeat has failed; '' if it has not. */
  failure = '';
  readonly #parts: TermParts;
  readonly #stopping = new AbortController();
  readonly #done: Promise<void>;
  #lastUpload: Omit<Reading, 'storedAtMs'> | undefined;
  #wholeToMs = 0;
  #stored: Heartbeat | undefined;
  #sentMs = 0;
  readonly #turns = new OneAtATime();

  /** Begins at once, and goes on until the term is over. */
  constructor(parts: TermParts) {
    this.#parts = parts;
    this.#done = this.#run();
  }

  get hasBegun(): boolean {
    return this.#stored !== undefined;
  }

  /**
   * Stores the offset that uploads have reached. The heartbeat keeps its time, so a successor counts no further one.
   */
  noteOffset(): void {
    const { host: { clock }, uploader } = this.#parts;
    if (this.#stored?.offset === uploader.offset || clock.uptimeMs() < this.#sentMs + rewriteMsMin) return;
    this.#sentMs = Infinity;
    // If this fails, it is tried again, and the next heartbeat reports the failure.
    this.#turns.use(() => this.#put({ ...this.#stored!, offset: uploader.offset })).catch(() => undefined);
  }

  /** Says that this process uploads no more, so that a successor need not wait. If that fails, it waits. */
  async end(): Promise<void> {
    this.#stopping.abort();
    await this.#done;
    await this.#turns.use(() => this.#beat(true)).catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { host: { config: { values } }, uploader } = this.#parts;
    const { signal } = this.#stopping;
    while (!uploader.isOver && !signal.aborted) {
      const periodMs = heartbeatPeriodMs(values['archive-interval'] * 1000);
      this.failure = await this.#turns.use(() => this.#beat(false)).then(() => '', ({ message }: Error) => message);
      await delay(this.failure === '' ? periodMs : retryMs, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  async #beat(isEnded: boolean): Promise<void> {
    const { host: { config: { values }, logger }, catalog, time, uploader, claimed: { term, header, line } } = this.#parts;
    const intervalMs = values['archive-interval'] * 1000;
    const terms = await catalog.termEntries(line.name);
    const own = terms.get(term);
    if (own === undefined) logger.warning('The objects of this server are gone from the archive');
    if (own === undefined || [...terms.keys()].at(-1) !== term) return uploader.end();
    if (own.term === undefined) await catalog.vault.put(`terms/${term}`, header);
    const storedAtMs = own.heartbeat?.storedAtMs;
    if (storedAtMs !== undefined && this.#lastUpload !== undefined) time.compare({ ...this.#lastUpload, storedAtMs });
    if (!uploader.isOver && uploader.isGrounded) this.#wholeToMs = uploader.wholeToMs();
    const [atMs, wholeToMs] = [Math.ceil(time.now()), this.#wholeToMs];
    return await this.#put({ atMs, wholeToMs, offset: uploader.offset, intervalMs, isEnded, term: header });
  }

  async #put(heartbeat: Heartbeat): Promise<void> {
    const { host: { clock }, catalog, claimed: { term } } = this.#parts;
    const sentMs = clock.uptimeMs();
    // An upload that fails may arrive all the same.
    this.#lastUpload = undefined;
    await catalog.vault.put(heartbeatName(term), heartbeat).finally(() => { this.#sentMs = sentMs; });
    [this.#stored, this.#lastUpload] = [heartbeat, { sentMs, answeredMs: clock.uptimeMs() }];
  }
}
