/**
 * Puts the effects of a door's batch in the order of its runs, and writes them into the door's own log. With many shards most runs have one
 * command, and the one thread that merges the stream (stream-merger.ts) would have to copy each.
 *
 * It reads the shards' logs in place, while the door's horizon keeps the merger from taking the batch. It never waits: whatever is unusual, it
 * leaves to the merger, which needs nothing from it. That includes a log in which the merger makes room meanwhile.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { copyWords } from '../base/word-copier.ts';
import { fence } from '../channel/memory-order.ts';
import { distance } from '../channel/position.ts';
import { LogWord } from '../effects/effect-log.ts';
import { selectCommand } from '../effects/effect-writer.ts';
import type { StreamLog } from '../effects/stream-log.ts';

/** What is needed of a batch. */
export interface WholeBatch {
  readonly place: number;
  readonly runs: number;
  readonly shards: readonly number[];
}

/** A shard's log, and its share of the batch in hand. */
interface Share {
  readonly log: StreamLog;
  readonly view: DataView;
  /** The numbers of the first mark, of the next, and of the one behind the last. */
  first: number;
  next: number;
  end: number;
  /** The position of its first byte, and where in the ring that is. */
  start: number;
  at: number;
  /** Where in the ring it ends. */
  endAt: number;
}

/** The merger takes fewer runs faster than a door looks for them. */
const runsMin = 16;
/** The numbers of a batch's runs may be so far apart. */
const turnCount = 8192;
/** Runs of fewer bytes are copied without a native call. */
const shortBytes = 256;
const selectBytesMax = 32;

export class BatchOrder {
  readonly #shares: readonly Share[];
  readonly #own: StreamLog;
  readonly #view: DataView;
  /** For each run from the first on, its shard + 1; else 0. */
  readonly #turns = new Uint16Array(turnCount);

  constructor(shardLogs: readonly StreamLog[], own: StreamLog) {
    this.#shares = shardLogs.map((log) => ({ log, view: viewOf(log), first: 0, next: 0, end: 0, start: 0, at: 0, endAt: 0 }));
    this.#own = own;
    this.#view = viewOf(own);
  }

  /** Takes a batch that is wholly executed, and that the door's horizon has not passed. They have to come in the order of their places. */
  readonly add = ({ place, runs, shards }: WholeBatch): void => {
    if (runs < runsMin) return;
    const { log } = this.#own;
    let bytes = runs * selectBytesMax;
    for (let i = 0; i < shards.length; i++) bytes += find(this.#shares[shards[i]!]!, place);
    log.startOver();
    const at = log.placeOf(log.words[LogWord.head]!);
    if (!this.#own.hasRoom(bytes) || at + bytes > log.capacityBytes) return;
    const count = this.#listTurns(shards);
    if (count > 0) this.#write(place, shards, count, at);
    this.#turns.fill(0, 0, count < 0 ? turnCount : count);
  };

  /** Fills `#turns`, and returns how many there are; -1 if the runs have no such order. */
  #listTurns(shards: readonly number[]): number {
    const turns = this.#turns;
    let first = 0;
    let count = 0;
    for (let i = 0; i < shards.length; i++) {
      const { log: { marks }, next, end } = this.#shares[shards[i]!]!;
      if (next !== end && (first === 0 || distance(marks.runAt(next), first) < 0)) first = marks.runAt(next);
    }
    for (let i = 0; i < shards.length; i++) {
      const { log: { marks }, next, end } = this.#shares[shards[i]!]!;
      for (let mark = next, last = -1; mark !== end; mark = (mark + 1) | 0) {
        const turn = distance(marks.runAt(mark), first);
        if (marks.runAt(mark) === 0 || turn <= last || turn >= turnCount || turns[turn] !== 0) return -1;
        turns[turn] = shards[i]! + 1;
        last = turn;
        count = Math.max(count, turn + 1);
      }
    }
    return count;
  }

  #write(place: number, shards: readonly number[], count: number, from: number): void {
    const { words, ring } = this.#own.log;
    let db = words[LogWord.selectedDb]!;
    let to = from;
    for (let turn = 0; turn < count; turn++) {
      if (this.#turns[turn] === 0) continue;
      const share = this.#shares[this.#turns[turn]! - 1]!;
      const { log, log: { marks }, next } = share;
      const length = (marks.positionAt(next) - marks.positionAt(next - 1)) | 0;
      if (length < 0 || share.at + length > share.endAt) return;
      if (marks.dbAt(next - 1) !== db && marks.dbAt(next - 1) >= 0) {
        const select = selectCommand(marks.dbAt(next - 1));
        ring.set(select, to);
        to += select.length;
      }
      if (length < shortBytes) copyWords(this.#view, to, share.view, share.at, length);
      else copyBytes(ring, to, log.log.ring, share.at, length);
      to += length;
      db = marks.dbAt(next);
      share.at += length;
      share.next = (next + 1) | 0;
    }
    // The merger may have made room in a full log meanwhile, and then bytes and marks were somebody else's.
    fence();
    for (let i = 0; i < shards.length; i++) {
      const { log, start, first, end } = this.#shares[shards[i]!]!;
      if (distance(log.taken, first) > 0) return;
      if (first !== end && ((log.log.consumed - start) | 0) > 0) return;
    }
    words[LogWord.selectedDb] = db;
    words[LogWord.head]! += to - from;
    if (this.#own.mark(place, 0) && this.#own.isFilling) this.#own.log.save();
  }
}

/** Finds a shard's share of the batch at a place. Returns its bytes; Infinity if they do not lie together. */
function find(share: Share, place: number): number {
  const { log, log: { marks, taken } } = share;
  let end = log.published;
  while (end !== taken && marks.placeAt(end - 1) > place) end = (end - 1) | 0;
  let next = end;
  while (next !== taken && marks.placeAt(next - 1) === place) next = (next - 1) | 0;
  share.first = share.next = next;
  share.end = end;
  share.start = marks.positionAt(next - 1);
  share.at = log.log.placeOf(share.start);
  const bytes = (marks.positionAt(end - 1) - share.start) | 0;
  share.endAt = share.at + bytes;
  const isWhole = marks.placeAt(next - 1) < place && distance(log.taken, next) <= 0;
  return isWhole && share.endAt <= log.log.capacityBytes ? bytes : Infinity;
}

function viewOf({ log: { ring } }: StreamLog): DataView {
  return new DataView(ring.buffer, ring.byteOffset, ring.length);
}
