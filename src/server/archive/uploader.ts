/**
 * Uploads one term: the committed part of the stream in segments, and snapshots beside them. A snapshot's manifest waits for the stream up to
 * it, so a snapshot never shows a write that is not committed, and the stream of a term has no holes.
 */
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { type LogSize, type Mark, partName, type SegmentHeader, segmentName, type SnapshotHeader, snapshotName } from '../../archive/objects.ts';
import type { Vault } from '../../archive/vault.ts';
import { archiveCopiedBytesMax, archiveMarksMax, archiveObjectBytes } from '../../base/capacities.ts';
import type { Backlog } from '../../replication/backlog.ts';
import type { Host } from '../host.ts';
import { idleBytesMax, stepMs, type Tape } from './tape.ts';

/** What is needed of the node. */
export type UploaderHost = Pick<Host, 'clock' | 'config' | 'door' | 'persistence' | 'replication'>;

export interface UploaderParts {
  readonly host: UploaderHost;
  readonly vault: Vault;
  readonly tape: Tape;
  readonly term: string;
  /** Where the term's stream begins. */
  readonly start: Mark;
  /** Whether it goes on from an earlier term, and so needs no snapshot at first. */
  readonly isGrounded: boolean;
  /** Whether the node still leads under the replication id with which the term began. */
  readonly isLeading: () => boolean;
  readonly commitOffset: () => number;
  readonly logSize: () => LogSize | undefined;
  readonly onUploaded: (byteCount: number) => void;
}

export interface UploadedSnapshot {
  readonly name: string;
  readonly offset: number;
  readonly atMs: number;
  readonly bytes: number;
}

const lookMs = 20;
/** What a primary says to its replicas without changing anything. */
const chatter = /\*1\r\n\$4\r\nPING\r\n|\*3\r\n\$8\r\nREPLCONF\r\n\$6\r\nGETACK\r\n\$\d+\r\n[^\r]*\r\n/g;

export class Uploader {
  readonly term: string;
  /** Whether the term has a moment that can be restored. */
  isGrounded: boolean;
  /** The offset behind the last write that is uploaded, as far as is known. */
  changedTo = 0;
  /** The most bytes that one attempt at a snapshot has uploaded. */
  snapshotBytes = 0;
  readonly #parts: UploaderParts;
  readonly #backlog: Backlog | undefined;
  readonly #memory = sharedBytes();
  /** The end of what is uploaded, and its time and slots. */
  #done: Mark;
  /** Up to here the stream is uploaded or changes nothing. */
  #idleTo: number;
  /** A snapshot waits until the stream is uploaded up to here. */
  #awaitedTo = 0;
  #uploadedAtMs = -Infinity;
  #isEnded = false;

  constructor(parts: UploaderParts) {
    this.#parts = parts;
    this.term = parts.term;
    this.isGrounded = parts.isGrounded;
    this.#backlog = parts.tape.backlog;
    this.#done = parts.start;
    this.#idleTo = parts.tape.uploadedTo = parts.start.offset;
  }

  get offset(): number {
    return this.#done.offset;
  }

  /** Whether the present users and settings are uploaded. */
  get hasSettings(): boolean {
    return (this.#done.settings ?? '') === this.#parts.tape.settings;
  }

  /** Whether the stream that is still to be uploaded has been let go. */
  get isOverrun(): boolean {
    return this.#parts.tape.backlog === this.#backlog && !this.#parts.tape.has(this.#done.offset);
  }

  get isOver(): boolean {
    return this.#isEnded || !this.#parts.isLeading() || this.#parts.tape.backlog !== this.#backlog || this.isOverrun;
  }

  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#parts.tape.uploadedTo = undefined;
  }

  /** Returns the time of the oldest write that is not uploaded; undefined if there is none. */
  waitingSinceMs(): number | undefined {
    const { end } = this.#backlog!;
    if (this.#idleTo < end && end - this.#done.offset <= idleBytesMax && !this.isOver && this.#isChatter(this.#idleTo, end)) this.#idleTo = end;
    return this.#parts.tape.marks.find(({ offset }) => offset > this.#idleTo)?.atMs;
  }

  /** Returns the time up to which all writes are uploaded. A mark has the time of the last write in its step. */
  wholeToMs(): number {
    const waitingSinceMs = this.waitingSinceMs();
    return waitingSinceMs === undefined ? this.#parts.tape.now() - 1 : waitingSinceMs - stepMs;
  }

  /** Whether a segment is to be uploaded now. With `flushTo` that is so while anything before that offset waits. */
  isDue(flushTo: number): boolean {
    const { host: { clock, config: { values } }, tape } = this.#parts;
    const waitingBytes = this.#backlog!.end - this.#done.offset;
    if (this.#done.offset < Math.max(flushTo, this.#awaitedTo) || waitingBytes >= Math.min(archiveObjectBytes, values['archive-buffer-size']) / 2) return true;
    const isChanged = this.waitingSinceMs() !== undefined;
    if (this.hasSettings && JSON.stringify(tape.slots) === JSON.stringify(this.#done.slots)) {
      // While keys move between shards, a restore has to know up to when each of them is whole.
      const isMoving = Boolean(tape.slots?.importing || tape.slots?.migrating);
      if (!(isChanged || isMoving) || clock.uptimeMs() - this.#uploadedAtMs < values['archive-interval'] * 1000 - lookMs) return false;
      if (isChanged) return true;
    }
    tape.mark();
    return true;
  }

  /** Uploads the next segment. Resolves with false if there is none yet. */
  async uploadSegment(): Promise<boolean> {
    const { host: { clock }, tape, vault, term, commitOffset, logSize, onUploaded } = this.#parts;
    const [done, startedMs] = [this.#done, clock.uptimeMs()];
    const committedTo = commitOffset();
    const waiting = tape.marks.filter(({ offset, atMs }) => offset <= committedTo && (offset > done.offset || (offset === done.offset && atMs > done.atMs)));
    if (waiting.length === 0 || this.isOver) return false;
    const marks = waiting.slice(0, archiveMarksMax).filter(({ offset }) => offset <= done.offset + archiveObjectBytes)
      .map((mark) => ({ ...mark, atMs: Math.max(mark.atMs, done.atMs) }));
    const end = marks.at(-1) ?? { ...done, offset: done.offset + archiveObjectBytes };
    const header: SegmentHeader = {
      marks: marks.map((mark, i) => (mark.settings === (marks[i - 1]?.settings ?? '') ? { ...mark, settings: undefined } : mark)),
      isGrounded: this.isGrounded, log: marks.length === waiting.length ? logSize() : undefined,
    };
    if (!await this.#copy(done.offset, end.offset)) return false;
    const name = segmentName(term, { from: done.offset, to: end.offset, atMs: marks.length === 0 ? 0 : end.atMs });
    onUploaded(await vault.put(name, header, this.#memory.subarray(0, end.offset - done.offset)));
    if (end.offset > this.#idleTo) this.changedTo = this.#idleTo = end.offset;
    this.#done = end;
    this.#uploadedAtMs = startedMs;
    if (!this.#isEnded) tape.uploadedTo = end.offset;
    return true;
  }

  /** Resolves with the snapshot's place and size, or with undefined if the term has ended meanwhile. */
  async uploadSnapshot(): Promise<UploadedSnapshot | undefined> {
    const { host: { door, persistence: { snapshots }, replication }, tape, vault, term, logSize, onUploaded } = this.#parts;
    await snapshots.prepare();
    if (this.isOver || door.pause.has('stop')) return undefined;
    const log = logSize();
    let at!: Mark;
    const stream = await replication.atMoment(
      (offset) => { at = { offset, atMs: tape.now(), slots: tape.slots, settings: tape.settings }; },
      () => snapshots.stream({ aux: { 'repl-stream-db': '0' } }),
    );
    const name = snapshotName(term, at.offset, at.atMs);
    let [partCount, bytes, isWhole] = [0, 0, false];
    try {
      for await (const part of inParts(stream)) {
        if (this.isOver) return undefined;
        onUploaded(await vault.put(partName(name, partCount++), {}, part));
        bytes += part.length;
        this.snapshotBytes = Math.max(this.snapshotBytes, bytes);
      }
      for (this.#awaitedTo = at.offset; this.#done.offset < at.offset; await delay(lookMs)) if (this.isOver) return undefined;
      // From here on the parts stay, since a manifest that seems to fail may arrive.
      isWhole = true;
    } finally {
      if (!isWhole) for (let index = 0; index < partCount; index++) vault.remove(partName(name, index)).catch(() => undefined);
    }
    onUploaded(await vault.put(name, { partCount, bytes, slots: at.slots, settings: at.settings, log } satisfies SnapshotHeader));
    this.isGrounded = true;
    return { name, offset: at.offset, atMs: at.atMs, bytes };
  }

  /**
   * Resolves with false if the bytes have gone meanwhile. Clients get turns in between, but not once more than an object waits: a turn can
   * add more to the stream than is copied in it.
   */
  async #copy(from: number, to: number): Promise<boolean> {
    for (let [offset, restedAt] = [from, from]; offset < to;) {
      if (offset - restedAt >= archiveCopiedBytesMax && this.#backlog!.end - from <= archiveObjectBytes) {
        restedAt = offset;
        await nextTurn();
        if (this.isOver) return false;
      }
      offset += this.#backlog!.read(offset, to - offset).copy(this.#memory, offset - from);
    }
    return true;
  }

  #isChatter(from: number, to: number): boolean {
    let text = '';
    while (from + text.length < to) text += this.#backlog!.read(from + text.length, to - from - text.length).toString('latin1');
    return text.replace(chatter, '') === '';
  }
}

/** Yields the bytes in parts of one size. Each is valid until the next is asked for. */
async function* inParts(blocks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const part = sharedBytes();
  let length = 0;
  for await (const block of blocks) {
    for (let at = 0; at < block.length;) {
      const count = block.copy(part, length, at);
      at += count;
      length += count;
      if (length < part.length) continue;
      yield part;
      length = 0;
    }
  }
  if (length > 0) yield part.subarray(0, length);
}

function sharedBytes(): Buffer {
  return Buffer.from(new SharedArrayBuffer(archiveObjectBytes));
}
