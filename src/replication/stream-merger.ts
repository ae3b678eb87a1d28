/**
 * Merges the logs of all shards into one stream, in the order of the sequence: by place, and within a batch by run. So each client's writes
 * reach replicas in the order in which it has sent them.
 *
 * A batch that has a client's writes on several shards is taken only once it is whole, which the horizon tells. Any other that is still being
 * executed has had no answer, so nobody can tell that later ones are taken before it.
 *
 * A batch of many runs usually lies in its door's log too, already in order (batch-order.ts). It is then taken from there in one piece.
 *
 * What has to wait for the horizon is moved out of a log that fills up, both bytes and marks. So no writer waits for the
 * horizon, which may itself be waiting for that writer's thread.
 */
import { empty } from '../base/empty.ts';
import { firstCount } from '../base/head-start.ts';
import { comparePositions } from '../channel/position.ts';
import { selectCommand } from '../effects/effect-writer.ts';
import { markBytes, MarkRing } from '../effects/mark-ring.ts';
import type { StreamLog } from '../effects/stream-log.ts';

export interface StreamSink {
  /** The database that the last command selected; -1 if that is not known. */
  db: number;
  append(source: Uint8Array, offset: number, length: number): void;
  /** Called when all logs have come to the mark of a moment. */
  moment(moment: number): void;
}

/** A log, with what had to be taken out of it when it was full and it was not its turn yet. */
interface Held {
  readonly log: StreamLog;
  readonly isDoors: boolean;
  readonly pieces: Buffer[];
  /** The marks from `next` up to `taken`, whose room in the log has been given back. */
  copies: MarkRing | undefined;
  taken: number;
  /** The position up to which bytes have been taken out of the log. */
  position: number;
  /** The database at the last mark. */
  db: number;
  /** The numbers of the next mark, and of the first that was not there at the first look of a round, and at the second. */
  next: number;
  ripe: number;
  seen: number;
  /** The last moment that was taken from it. */
  moment: number;
}

const selectPrefix = Buffer.from('*2\r\n$6\r\nSELECT\r\n');
const nowhere: StreamSink = { db: -1, append() {}, moment() {} };

export class StreamMerger {
  /** Whether the last `pump` has left something behind that was there when it began. */
  isBehind = false;
  readonly #shards: readonly Held[];
  /** The doors' logs, and behind them the shards'. */
  readonly #all: readonly Held[];
  /** Those of them that have marks in this round. */
  readonly #active: Held[] = [];
  readonly #sink: StreamSink;

  constructor(shardLogs: readonly StreamLog[], doorLogs: readonly StreamLog[], sink: StreamSink) {
    const [position, next] = [firstCount('logByte'), firstCount('mark')];
    this.#all = [...doorLogs, ...shardLogs].map((log, i) => ({
      log, isDoors: i < doorLogs.length, pieces: [], copies: undefined,
      taken: next, position, db: -1, next, ripe: next, seen: next, moment: 0,
    }));
    this.#shards = this.#all.slice(doorLogs.length);
    this.#sink = sink;
  }

  /** Makes room in a shard's log that is full while this thread writes to it. Nothing is given to the sink meanwhile. */
  makeRoom(shard: number): void {
    makeRoom(this.#shards[shard]!);
  }

  /** Takes everything whose turn it is. `horizon` returns the first place that is not whole. */
  pump(horizon: () => number): void {
    while (this.#takeRound(horizon));
    for (const shard of this.#shards) if (hasRipe(shard) || shard.log.hasBytesBehind(shard.position)) makeRoom(shard);
  }

  /** The bytes that have been moved out of the logs, and wait for their turn. */
  get heldBytes(): number {
    let bytes = 0;
    for (const { pieces, copies } of this.#shards) {
      for (const piece of pieces) bytes += piece.length;
      bytes += (copies?.capacity ?? 0) * markBytes;
    }
    return bytes;
  }

  /** Returns a function that tells whether all has been taken that the logs have now. */
  watchEnd(): () => boolean {
    const ends = this.#shards.map(({ log }) => log.published);
    return () => this.#shards.every(({ next }, shard) => ((next - ends[shard]!) | 0) >= 0);
  }

  /**
   * The logs cannot be looked at in one instant, so a mark may be seen while an earlier one of another shard is not. That one is there at a
   * second look. So only marks of the first look are taken, in the order of all that the second has shown. Returns true if a new mark was in the way.
   */
  #takeRound(horizonNow: () => number): boolean {
    const all = this.#all;
    const active = this.#active;
    for (const held of all) held.ripe = held.log.publishedSince(held.next);
    this.isBehind = false;
    if (!all.some(hasRipe)) return false;
    const horizon = horizonNow();
    empty(active);
    for (const held of all) {
      held.seen = held.log.publishedSince(held.next);
      if (held.seen !== held.next) active.push(held);
    }
    let isInTheWay = false;
    for (let first = this.#earliest(); first !== undefined && placeAt(first, first.next) < horizon; first = this.#earliest()) {
      const moment = marksWith(first, first.next).momentAt(first.next);
      isInTheWay = !hasRipe(first);
      if (isInTheWay || (moment !== 0 && !this.#takeMoment(moment))) break;
      if (first.isDoors) this.#takeBatch(first);
      else if (moment === 0) take(first, first.next, this.#sink);
    }
    for (const held of active) giveRoomBack(held);
    this.isBehind = active.some(hasRipe);
    return isInTheWay && this.isBehind;
  }

  /** Returns the log whose next mark comes first in the sequence. A door's comes before those of the same batch. */
  #earliest(): Held | undefined {
    let earliest: Held | undefined;
    let place = Infinity;
    let run = 0;
    for (const held of this.#active) {
      const { next } = held;
      const marks = marksWith(held, next);
      if (next === held.seen || comparePositions(marks.placeAt(next), marks.runAt(next), place, run) >= 0) continue;
      if (marks.placeAt(next) === place && earliest!.isDoors) continue;
      earliest = held;
      place = marks.placeAt(next);
      run = marks.runAt(next);
    }
    return earliest;
  }

  /** Takes a batch from its door's log, and passes over its parts in those of the shards. */
  #takeBatch(door: Held): void {
    const place = placeAt(door, door.next);
    take(door, door.next, this.#sink);
    for (const shard of this.#shards) {
      let end = shard.next;
      while (end !== shard.seen && placeAt(shard, end) === place) end = (end + 1) | 0;
      if (end !== shard.next) take(shard, (end - 1) | 0, nowhere);
    }
  }

  /** Takes a moment from all logs, or from those that a defect has left. Returns false if some shard has not come to it. */
  #takeMoment(moment: number): boolean {
    const left = this.#shards.filter((shard) => shard.moment !== moment);
    const isThere = (held: Held): boolean =>
      held.next !== held.seen && marksWith(held, held.next).momentAt(held.next) === moment;
    if (!left.every(isThere)) return false;
    for (const shard of left) {
      take(shard, shard.next, this.#sink);
      shard.moment = moment;
    }
    this.#sink.moment(moment);
    return true;
  }
}

function hasRipe({ next, ripe }: Held): boolean {
  return ((ripe - next) | 0) > 0;
}

/** Returns the ring in which a mark lies. */
function marksWith(held: Held, mark: number): MarkRing {
  return ((mark - held.taken) | 0) < 0 ? held.copies! : held.log.marks;
}

function placeAt(held: Held, mark: number): number {
  return marksWith(held, mark).placeAt(mark);
}

/** Frees the room of all that has gone to the sink. */
function giveRoomBack(held: Held): void {
  const { log, next, position } = held;
  if (position !== log.log.consumed) log.log.setConsumed(position);
  if (((next - held.taken) | 0) < 0) return;
  held.copies = undefined;
  log.takeMarks((held.taken = next));
}

/** Gives a sink the bytes of a log up to a mark. */
function take(held: Held, mark: number, sink: StreamSink): void {
  const { pieces } = held;
  const marks = marksWith(held, mark);
  // It is below 0 if the mark is among what was taken out of the log, which may be gigabytes.
  const length = marks.lengthAt(mark) - held.log.log.progress.lengthAt(held.position);
  const heldBytes = pieces.length === 0 ? 0 : pieces.reduce((sum, piece) => sum + piece.length, 0);
  if (length + heldBytes > 0) {
    if (held.db >= 0 && held.db !== sink.db) select(held, sink);
    if (heldBytes > 0) for (const piece of takeOut(pieces, heldBytes + Math.min(0, length))) sink.append(piece, 0, piece.length);
    if (length > 0) copyOut(held, length, sink);
    sink.db = marks.dbAt(mark);
  }
  held.db = marks.dbAt(mark);
  held.next = (mark + 1) | 0;
}

/** Selects the database that a log's next command needs, unless that command does so itself. */
function select({ log: { log }, pieces, position, db }: Held, sink: StreamSink): void {
  if (selectPrefix.every((byte, i) => (pieces.length > 0 ? pieces[0]![i] : log.ring[log.placeOf(position + i)]) === byte)) return;
  const command = selectCommand(db);
  sink.append(command, 0, command.length);
}

/** Makes room in a log that fills up, behind a horizon or with a batch that is larger than the log. */
function makeRoom(shard: Held): void {
  // Bug switch full-stream-log-waits-for-the-horizon: skip.
  if (shard.log.isFilling) moveMarksOut(shard);
  const { log } = shard.log;
  const length = (log.written - shard.position) | 0;
  if (length < log.capacityBytes / 2) return;
  copyOut(shard, length, { append: (ring, at, count) => { shard.pieces.push(Buffer.from(ring.subarray(at, at + count))); } });
  log.setConsumed(shard.position);
}

function moveMarksOut(held: Held): void {
  const { log, next, taken, copies } = held;
  const end = log.published;
  const count = (end - next) | 0;
  if (end === taken) return;
  if (copies === undefined || count > copies.capacity) {
    held.copies = new MarkRing(new ArrayBuffer(2 ** Math.ceil(Math.log2(count)) * markBytes), 0);
    if (copies !== undefined) held.copies.copyFrom(copies, next, taken);
  }
  // Rare: marks are moved out of a stream's log.
  held.copies!.copyFrom(log.marks, taken, end);
  log.takeMarks((held.taken = end));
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

/** Takes the next bytes out of a log. */
function copyOut(held: Held, length: number, to: Pick<StreamSink, 'append'>): void {
  const { log } = held.log;
  const at = log.placeOf(held.position);
  const first = Math.min(length, log.capacityBytes - at);
  to.append(log.ring, at, first);
  if (length > first) to.append(log.ring, 0, length - first);
  held.position = (held.position + length) | 0;
}
