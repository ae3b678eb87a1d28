/**
 * A discrete-event simulation of doors that each have a core, and replay one recording from different turns on.
 *
 * Doors meet at the shards' locks, at the counter of places, and at the AOFs. Each door is a generator that yields the
 * time at which it goes on, and the door with the earliest time runs next.
 */
import type { Hold, Step, Turn } from './recording.ts';

export interface Conditions {
  readonly doors: number;
  /** The time in which a cache line moves from one core to another. It makes one move at a time. */
  readonly lineUs: number;
  /** The lines that also move when a shard or a file gets another writer. */
  readonly dataLines: number;
  /** Multiplies all recorded times. */
  readonly scale: number;
  /**
   * For a server whose direct commands wait only so long, and never for queued work. A door that gives up does the rest
   * of its turn as in these `turns`, since a queued command makes those behind it queue too.
   */
  readonly giveUp?: { readonly afterUs: number; readonly turns: readonly Turn[]; readonly scale: number } | undefined;
}

type Process<Result = void> = Generator<number, Result, void>;

/** Enough for the doors' common start and their unfinished turns not to matter. */
const turnsPerDoorMin = 30;

/** Returns the microseconds that the node takes for an exchange. */
export function replay(turns: readonly Turn[], conditions: Conditions): number {
  return new Simulation(conditions).run(turns);
}

interface QueuedPart {
  readonly sender: Door;
  readonly hold: Hold;
  readonly scale: number;
}

class Door {
  wakeUs = 0;
  /** The hold that it has or waits for. */
  hold: Hold | undefined;
  /** When the writes end that it has left to other doors. Its replies wait for them. */
  savedAtUs = 0;
  /** The queued parts that other doors have left to it, and the number of its own that they have yet to execute. */
  readonly backlog: QueuedPart[] = [];
  awaitedParts = 0;
  isAsleep = false;
}

class CacheLine {
  readonly #moveUs: number;
  readonly #copies = new Set<Door>();
  #freeAtUs = 0;

  constructor(moveUs: number) {
    this.#moveUs = moveUs;
  }

  /** Both accesses return the time at which they end. */
  read(door: Door, nowUs: number): number {
    if (this.#copies.has(door)) return nowUs;
    this.#copies.add(door);
    return Math.max(nowUs, this.#freeAtUs) + (this.#copies.size > 1 ? this.#moveUs : 0);
  }

  write(door: Door, nowUs: number, keptUs = 0): number {
    const isElsewhere = this.#copies.size > Number(this.#copies.has(door));
    if (isElsewhere) this.#copies.clear();
    this.#copies.add(door);
    this.#freeAtUs = Math.max(nowUs, this.#freeAtUs) + (isElsewhere ? this.#moveUs : 0) + keptUs;
    return this.#freeAtUs;
  }
}

/** A readers-writer lock that serves doors in the order of their arrival. */
class ShardLock {
  readonly line: CacheLine;
  readonly holders: Door[] = [];
  writer: Door | undefined;
  readonly #waiters: Door[] = [];

  constructor(lineUs: number) {
    this.line = new CacheLine(lineUs);
  }

  request(door: Door, nowUs: number): void {
    this.#waiters.push(door);
    this.#grant(nowUs);
  }

  /** Ends a door's hold or its wait. */
  leave(door: Door, nowUs: number): void {
    const doors = this.holders.includes(door) ? this.holders : this.#waiters;
    doors.splice(doors.indexOf(door), 1);
    this.#grant(nowUs);
  }

  #grant(nowUs: number): void {
    for (let next = this.#waiters[0]; next !== undefined; next = this.#waiters[0]) {
      if (this.holders.length > 0 && !(next.hold!.isShared && this.holders[0]!.hold!.isShared)) return;
      this.holders.push(this.#waiters.shift()!);
      next.wakeUs = nowUs;
    }
  }
}

/** An AOF, with the times of its last write, which may be still to come. */
interface LogFile {
  writer: Door | undefined;
  fromUs: number;
  untilUs: number;
}

class Simulation {
  readonly #conditions: Conditions;
  readonly #counter: CacheLine;
  readonly #locks: ShardLock[] = [];
  readonly #files: LogFile[] = [];
  #nowUs = 0;
  #turnCount = 0;
  #exchangeCount = 0;

  constructor(conditions: Conditions) {
    this.#conditions = conditions;
    this.#counter = new CacheLine(conditions.lineUs);
  }

  run(turns: readonly Turn[]): number {
    const doors = Array.from({ length: this.#conditions.doors }, () => new Door());
    const processes = doors.map((door, i) => this.#serve(door, turns, Math.floor((i * turns.length) / doors.length)));
    const passes = Math.ceil((turnsPerDoorMin * doors.length) / turns.length);
    while (this.#turnCount < passes * turns.length) {
      let next = 0;
      for (let i = 1; i < doors.length; i++) if (doors[i]!.wakeUs < doors[next]!.wakeUs) next = i;
      this.#nowUs = doors[next]!.wakeUs;
      doors[next]!.wakeUs = processes[next]!.next().value;
    }
    return this.#nowUs / this.#exchangeCount;
  }

  *#serve(door: Door, turns: readonly Turn[], firstTurn: number): Process<never> {
    const { scale, giveUp } = this.#conditions;
    for (let at = firstTurn; ; at++) {
      const { exchanges, steps } = turns[at % turns.length]!;
      yield this.#nowUs;
      const doneCount = yield* this.#play(door, steps, scale, giveUp?.afterUs ?? Infinity);
      if (doneCount < steps.length) {
        const queued = giveUp!.turns[at % giveUp!.turns.length]!;
        const left = (exchanges * steps.slice(doneCount).filter(isDirect).length) / steps.filter(isDirect).length;
        yield* this.#play(door, queued.steps, (giveUp!.scale * left) / queued.exchanges, Infinity);
      }
      this.#exchangeCount += exchanges;
      this.#turnCount++;
    }
  }

  /** Returns the number of steps that were done before the door gave up. */
  *#play(door: Door, steps: readonly Step[], scale: number, patienceUs: number): Process<number> {
    let hasQueued = false;
    for (const [i, step] of steps.entries()) {
      const us = step.us * scale;
      hasQueued ||= step.kind === 'place';
      // The last step of a turn sends the replies.
      if (i === steps.length - 1) yield* this.#awaitOtherDoors(door);
      if (step.kind === 'hold') {
        if (hasQueued && !step.isDirect && this.#leaveToHolder({ sender: door, hold: step, scale })) continue;
        const isLocked = yield* this.#lock(door, step, step.isDirect ? patienceUs : Infinity);
        if (isLocked) yield* this.#executeAndUnlock(door, step, scale);
        if (door.backlog.length > 0) yield* this.#executeBacklog(door);
        if (!isLocked) return i;
      } else if (step.kind === 'write') {
        yield* this.#write(door, step.file, us);
      } else {
        yield step.kind === 'place' ? this.#counter.write(door, this.#nowUs, us) : this.#nowUs + us;
      }
    }
    return steps.length;
  }

  *#awaitOtherDoors(door: Door): Process {
    door.isAsleep = door.awaitedParts > 0;
    if (door.isAsleep) yield Infinity;
    door.isAsleep = false;
    yield Math.max(this.#nowUs, door.savedAtUs);
  }

  /** A door that has queued a part does not wait for its shard: the holder executes it. Returns false without one. */
  #leaveToHolder(part: QueuedPart): boolean {
    const [holder] = part.hold.shards.flatMap((shard) => this.#locks[shard]?.holders ?? []);
    if (holder === undefined) return false;
    holder.backlog.push(part);
    part.sender.awaitedParts++;
    return true;
  }

  *#executeBacklog(door: Door): Process {
    while (door.backlog.length > 0) {
      const { sender, hold, scale } = door.backlog.shift()!;
      yield* this.#lock(door, hold, Infinity);
      yield* this.#executeAndUnlock(door, hold, scale);
      if (--sender.awaitedParts === 0 && sender.isAsleep) sender.wakeUs = this.#nowUs;
    }
  }

  *#lock(door: Door, hold: Hold, patienceUs: number): Process<boolean> {
    const deadlineUs = this.#nowUs + patienceUs;
    door.hold = hold;
    for (const [i, shard] of hold.shards.entries()) {
      const lock = (this.#locks[shard] ??= new ShardLock(this.#conditions.lineUs));
      lock.request(door, this.#nowUs);
      const mayWait = patienceUs === Infinity || lock.holders[0]!.hold!.isDirect;
      if (!lock.holders.includes(door) && mayWait) yield Math.max(this.#nowUs, deadlineUs);
      if (!lock.holders.includes(door)) {
        for (const requested of hold.shards.slice(0, i + 1)) this.#locks[requested]!.leave(door, this.#nowUs);
        return false;
      }
      yield lock.line.write(door, this.#nowUs);
    }
    return true;
  }

  *#executeAndUnlock(door: Door, hold: Hold, scale: number): Process {
    const locks = hold.shards.map((shard) => this.#locks[shard]!);
    if (hold.isDirect) yield this.#counter.read(door, this.#nowUs);
    if (hold.placeUs !== undefined) yield this.#counter.write(door, this.#nowUs, hold.placeUs * scale);
    const movesUs = hold.isShared ? 0 : locks.reduce((sum, lock) => sum + this.#becomeWriter(door, lock), 0);
    yield this.#nowUs + movesUs + (hold.us - (hold.placeUs ?? 0)) * scale;
    for (const lock of locks) {
      yield lock.line.write(door, this.#nowUs);
      lock.leave(door, this.#nowUs);
    }
  }

  /** The door that is writing a file makes one more write for all doors that have come meanwhile. */
  *#write(door: Door, number: number, us: number): Process {
    const file = (this.#files[number] ??= { writer: undefined, fromUs: 0, untilUs: 0 });
    if (file.untilUs <= this.#nowUs) {
      file.fromUs = this.#nowUs;
      file.untilUs = this.#nowUs + us + this.#becomeWriter(door, file);
      while (file.writer === door && file.untilUs > this.#nowUs) yield file.untilUs;
      return;
    }
    if (file.fromUs <= this.#nowUs) [file.fromUs, file.untilUs] = [file.untilUs, file.untilUs + us];
    door.savedAtUs = Math.max(door.savedAtUs, file.untilUs);
  }

  /** Returns the time that it takes to fetch the lines of the last writer. */
  #becomeWriter(door: Door, target: ShardLock | LogFile): number {
    const isOthers = (target.writer ?? door) !== door;
    target.writer = door;
    return isOthers ? this.#conditions.dataLines * this.#conditions.lineUs : 0;
  }
}

function isDirect(step: Step): boolean {
  return step.kind === 'hold' && step.isDirect;
}
