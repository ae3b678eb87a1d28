/**
 * Merges the logs of all shards into one stream, in the order of the sequence: by place, and within a batch by run. So each client's writes
 * reach replicas in the order in which it has sent them.
 *
 * A batch that has a client's writes on several shards is taken only once it is whole, which the horizon tells. Any other that is still being
 * executed has had no answer, so nobody can tell that later ones are taken before it.
 *
 * With many shards most runs have one command, so a run must cost no more than its copy: a batch's runs are put in order through a table, short
 * ones are gathered for the sink, and the logs are told only once a round what has been taken.
 */
import { copyWords } from '../base/word-copier.ts';
import { selectCommand } from '../effects/effect-writer.ts';
import type { Mark, StreamLog } from '../effects/stream-log.ts';

export interface StreamSink {
  /** The database that the last command selected; -1 if that is not known. */
  db: number;
  append(source: Uint8Array, offset: number, length: number): void;
  /** Called when all logs have come to the mark of a moment. */
  moment(moment: number): void;
}

/** A shard's log, with what had to be taken out of it when it was full and it was not its turn yet. */
interface Held {
  readonly log: StreamLog;
  readonly view: DataView;
  readonly pieces: Buffer[];
  /** The position up to which bytes have been taken out of the log. */
  position: number;
  /** The database at the last mark. */
  db: number;
  /** The next mark, while `taken` is below `seen`. */
  readonly mark: Mark;
  /** The number of marks that were there at the first look of a round and at the second, and of those taken since. */
  ripe: number;
  seen: number;
  taken: number;
  /** The number of marks taken before this round. */
  takenBefore: number;
}

const selectPrefix = Buffer.from('*2\r\n$6\r\nSELECT\r\n');
/** The number of consecutive run numbers that are put in order at once. */
const turnCount = 4096;
/** Runs of fewer bytes are gathered, and reach the sink in pieces of up to `gatheredBytesMax`. */
const shortBytes = 1024;
const gatheredBytesMax = 32 * 1024;

export class StreamMerger {
  /** Whether the last `pump` has left something behind that was there when it began. */
  isBehind = false;

  readonly #shards: readonly Held[];
  readonly #sink: StreamSink;
  /** For each run from some number on, its shard + 1; else 0. */
  readonly #turns = new Uint16Array(turnCount);
  readonly #later = newMark();
  readonly #gathered = new Uint8Array(gatheredBytesMax);
  readonly #gatheredView = new DataView(this.#gathered.buffer);
  #gatheredBytes = 0;

  constructor(logs: readonly StreamLog[], sink: StreamSink) {
    this.#shards = logs.map((log) => {
      const { ring, consumed: position } = log.log;
      const view = new DataView(ring.buffer, ring.byteOffset, ring.length);
      return { log, view, pieces: [], position, db: -1, mark: newMark(), ripe: 0, seen: 0, taken: 0, takenBefore: 0 };
    });
    this.#sink = sink;
  }

  /** Makes room in a shard's log that is full while this thread writes to it. Nothing is given to the sink meanwhile. */
  makeRoom(shard: number): void {
    makeRoom(this.#shards[shard]!);
  }

  /** Takes everything whose turn it is. `horizon` returns the first place that is not whole. */
  pump(horizon: () => number): void {
    while (this.#takeRound(horizon));
    for (const shard of this.#shards) makeRoom(shard);
  }

  /** Returns a function that tells whether all has been taken that the logs have now. */
  watchEnd(): () => boolean {
    const ends = this.#shards.map(({ log, takenBefore }) => takenBefore + log.markCount);
    return () => this.#shards.every(({ takenBefore }, shard) => takenBefore >= ends[shard]!);
  }

  /**
   * The logs cannot be looked at in one instant, so a mark may be seen while an earlier one of another shard is not. That one is there at a
   * second look. So only marks of the first look are taken, in the order of all that the second has shown. Returns true if a new mark was in the way.
   */
  #takeRound(horizonNow: () => number): boolean {
    const shards = this.#shards;
    let ripe = 0;
    for (const shard of shards) ripe += shard.ripe = shard.log.markCount;
    this.isBehind = false;
    if (ripe === 0) return false;
    const horizon = horizonNow();
    for (const shard of shards) {
      shard.seen = shard.log.markCount;
      if (shard.seen > 0) shard.log.read(0, shard.mark);
    }
    let isInTheWay = false;
    for (let next = this.#earliest(); next !== undefined && next.mark.place < horizon; next = this.#earliest()) {
      if (next.taken >= next.ripe) {
        isInTheWay = shards.some((shard) => shard.taken < shard.ripe);
        break;
      }
      if (next.mark.moment === 0) this.#takeRuns(next);
      else if (!this.#takeMoment(next.mark.moment)) break;
    }
    this.#flush();
    for (const shard of shards) {
      if (shard.taken < shard.ripe) this.isBehind = true;
      if (shard.taken === 0) continue;
      shard.log.log.setConsumed(shard.position);
      shard.log.take(shard.taken);
      shard.takenBefore += shard.taken;
      shard.taken = 0;
    }
    return isInTheWay;
  }

  /** Returns the shard whose next mark comes first in the sequence. */
  #earliest(): Held | undefined {
    let earliest: Held | undefined;
    for (const shard of this.#shards) {
      if (shard.taken === shard.seen) continue;
      const order = earliest === undefined ? -1 : shard.mark.place - earliest.mark.place || (shard.mark.run - earliest.mark.run) | 0;
      if (order < 0) earliest = shard;
    }
    return earliest;
  }

  /** Takes the next mark of `first`, and behind it those of the same batch in the order of their runs, as far as they are ripe. */
  #takeRuns(first: Held): void {
    const [shards, turns, later] = [this.#shards, this.#turns, this.#later];
    const { place, run } = first.mark;
    this.#take(first);
    let limit = turnCount;
    let end = 0;
    for (let index = 0; index < shards.length; index++) {
      const { log, taken, seen, ripe } = shards[index]!;
      for (let i = taken, last = 0; i < seen; i++) {
        log.read(i, later);
        if (later.place !== place) break;
        const turn = (later.run - run) | 0;
        // Only the runs of one batch have numbers that ascend and differ.
        if (i >= ripe || turn <= last || turn >= limit || turns[turn] !== 0 || later.moment !== 0) {
          limit = Math.min(limit, turn);
          break;
        }
        turns[turn] = index + 1;
        last = turn;
        if (turn >= end) end = turn + 1;
      }
    }
    for (let turn = 1; turn < end; turn++) {
      if (turns[turn] !== 0 && turn < limit) this.#take(shards[turns[turn]! - 1]!);
      turns[turn] = 0;
    }
  }

  /** Takes a moment from all logs. Returns false if some shard has not come to it. */
  #takeMoment(moment: number): boolean {
    if (!this.#shards.every(({ taken, seen, mark }) => taken < seen && mark.moment === moment)) return false;
    for (const shard of this.#shards) this.#take(shard);
    this.#flush();
    this.#sink.moment(moment);
    return true;
  }

  /** Takes the shard's bytes up to its next mark. */
  #take(shard: Held): void {
    const { log, mark } = shard;
    // It is below 0 if the mark is among what was taken out of the log.
    const length = (mark.position - shard.position) | 0;
    const at = log.log.placeOf(shard.position);
    if (length >= 8 && length < shortBytes && shard.db === this.#sink.db && shard.pieces.length === 0 && at + length <= log.log.capacityBytes) {
      if (this.#gatheredBytes + length > gatheredBytesMax) this.#flush();
      copyWords(this.#gatheredView, this.#gatheredBytes, shard.view, at, length);
      this.#gatheredBytes += length;
      shard.position = mark.position;
      this.#sink.db = mark.db;
    } else {
      this.#takeAny(shard, length);
    }
    shard.db = mark.db;
    if (++shard.taken < shard.seen) log.read(shard.taken, mark);
  }

  #takeAny(shard: Held, length: number): void {
    const { log, pieces, mark } = shard;
    const heldBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    if (length + heldBytes <= 0) return;
    this.#flush();
    this.#select(shard);
    if (heldBytes > 0) for (const piece of takeOut(pieces, heldBytes + Math.min(0, length))) this.#sink.append(piece, 0, piece.length);
    if (length > 0) {
      copyOut(log, shard.position, length, this.#sink);
      shard.position = mark.position;
    }
    this.#sink.db = mark.db;
  }

  /** Selects the database that the shard's next command needs, unless that command does so itself. */
  #select({ log: { log }, pieces, position, db }: Held): void {
    if (db < 0 || db === this.#sink.db) return;
    const isNext = selectPrefix.every((byte, i) => (pieces.length > 0 ? pieces[0]![i] : log.ring[log.placeOf(position + i)]) === byte);
    if (isNext) return;
    const select = selectCommand(db);
    this.#sink.append(select, 0, select.length);
  }

  #flush(): void {
    const length = this.#gatheredBytes;
    this.#gatheredBytes = 0;
    if (length > 0) this.#sink.append(this.#gathered, 0, length);
  }
}

function newMark(): Mark {
  return { position: 0, db: 0, place: 0, run: 0, moment: 0 };
}

/** Makes room in a full log. This is needed for a batch larger than the log, whose writer has to go on before any of it can be taken. */
function makeRoom(shard: Held): void {
  const { log } = shard.log;
  const from = shard.position;
  const length = (log.written - from) | 0;
  if (length < log.capacityBytes / 2) return;
  copyOut(shard.log, from, length, { append: (ring, at, count) => { shard.pieces.push(Buffer.from(ring.subarray(at, at + count))); } });
  shard.position = (from + length) | 0;
  log.setConsumed(shard.position);
}

/** Takes the first `length` bytes out of `pieces`. */
function takeOut(pieces: Buffer[], length: number): Buffer[] {
  const taken: Buffer[] = [];
  for (let left = length; left > 0; left -= taken.at(-1)!.length) {
    const piece = pieces.shift()!;
    taken.push(piece.subarray(0, left));
    if (piece.length > left) pieces.unshift(piece.subarray(left));
  }
  return taken;
}

function copyOut({ log }: StreamLog, from: number, length: number, to: Pick<StreamSink, 'append'>): void {
  const at = log.placeOf(from);
  const first = Math.min(length, log.capacityBytes - at);
  if (first > 0) to.append(log.ring, at, first);
  if (length > first) to.append(log.ring, 0, length - first);
}

