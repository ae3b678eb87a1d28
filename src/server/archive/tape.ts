/**
 * Reads the replication stream for the archive. It copies nothing: it has the backlog keep what is still to be uploaded, up to
 * archive-buffer-size, and notes where the stream ended at which time. While nothing is uploaded here, as on a replica, it keeps the last
 * few intervals, which a primary that fails may not have uploaded.
 */
import { ArchiveClock } from '../../archive/archive-clock.ts';
import type { Mark, Slots } from '../../archive/objects.ts';
import type { Backlog } from '../../replication/backlog.ts';
import type { Host } from '../host.ts';
import type { StreamReader } from '../replication/stream-source.ts';

/** What is needed of the node. */
export type TapeHost = Pick<Host, 'clock' | 'config' | 'replication'>;

/** There is one mark for each such step of the clock, which is how exactly a moment is restored. */
export const stepMs = 100;
const marksMax = 200_000;
/** So many bytes of pings may wait without being uploaded. */
export const idleBytesMax = 64 * 1024;

export class Tape implements StreamReader {
  readonly time: ArchiveClock;
  position = 0;
  /** Undefined while there is no stream. It is another one for each stream. */
  backlog: Backlog | undefined;
  marks: Mark[] = [];
  /** The offset up to which the stream is uploaded; undefined while this node uploads nothing. */
  uploadedTo: number | undefined;
  slots: Slots | undefined;
  settings = '';
  /** The clock of an earlier primary may have been ahead. */
  earliestMs = 0;
  readonly #host: TapeHost;
  #stepEndMs = 0;
  #markedEnd = -1;
  /** The offset up to which marks have been dropped. */
  #unmarkedTo = 0;

  constructor(host: TapeHost) {
    this.#host = host;
    this.time = new ArchiveClock(host.clock);
    host.replication.addReader(this);
  }

  onProgress(backlog: Backlog): void {
    this.backlog = backlog;
    if (backlog.end !== this.#markedEnd) this.mark();
  }

  onEnd(): void {
    this.backlog = undefined;
    this.marks = [];
    this.position = this.#unmarkedTo = 0;
    this.#markedEnd = -1;
    // The feed forgets its readers once it has told them.
    queueMicrotask(() => this.#host.replication.addReader(this));
  }

  /** Returns the time for a mark, which never goes back. */
  now(): number {
    return Math.max(Math.ceil(this.time.now()), this.marks.at(-1)?.atMs ?? 0, this.earliestMs);
  }

  /** Drops the marks, whose times have turned out wrong. */
  forgetTimes(): void {
    this.marks = [];
    this.earliestMs = 0;
    this.#unmarkedTo = this.backlog?.end ?? 0;
  }

  noteSettings(settings: string): void {
    if (settings === this.settings) return;
    this.settings = settings;
    this.mark();
  }

  /** Notes where the stream ends now. */
  mark(): void {
    const { backlog, marks, slots, settings } = this;
    if (backlog === undefined || backlog.end < backlog.wholeFrom) return;
    const [atMs, last] = [this.now(), marks.at(-1)];
    this.#markedEnd = backlog.end;
    if (last !== undefined && atMs <= this.#stepEndMs) {
      last.atMs = atMs;
      last.offset = backlog.end;
      last.slots = slots;
      last.settings = settings;
    } else {
      marks.push({ atMs, offset: backlog.end, slots, settings });
      this.#stepEndMs = Math.ceil(atMs / stepMs) * stepMs;
      this.trim();
    }
  }

  /** Whether the stream from this offset on is here, with its marks. */
  has(offset: number): boolean {
    return this.backlog !== undefined && offset >= Math.max(this.backlog.start, this.#unmarkedTo) && offset <= this.backlog.end;
  }

  /** Lets go of what is no longer needed, or too much. */
  trim(): void {
    const { backlog, marks } = this;
    if (backlog === undefined) return;
    const { values } = this.#host.config;
    const recentMs = this.now() - (3 * values['archive-interval'] + 10) * 1000;
    const needed = this.uploadedTo ?? (marks.findLast(({ atMs }) => atMs < recentMs)?.offset ?? 0) - idleBytesMax;
    this.position = Math.max(0, needed, backlog.end - values['archive-buffer-size']);
    const keptFrom = Math.max(backlog.start, this.uploadedTo ?? 0);
    let count = Math.max(0, marks.length - marksMax);
    while (count < marks.length - 1 && marks[count]!.offset < keptFrom) count++;
    if (count > 0) this.#unmarkedTo = marks.splice(0, count).at(-1)!.offset;
  }
}
