/**
 * The system calls that a thread owes for its commits: writes to the AOF, and wake-ups of other threads. It makes them
 * with no lock held, a door once a turn and a worker after each step.
 *
 * A worker's step may go on with a slow command, so it unlocks in between if it owes a wake-up (runner.ts). A door that
 * is awake gets the worker's reply without one, and writes the log if the worker has not.
 */
import type { Control } from '../channel/control.ts';
import { type EffectLog, LogWord } from '../effects/effect-log.ts';

export class DeferredCalls {
  isEmpty = true;
  readonly #control: Control;
  readonly #ownDoor: number | undefined;
  readonly #logs: EffectLog[] = [];
  readonly #doors: number[] = [];
  readonly #shards: number[] = [];
  readonly #calls: (() => void)[] = [];
  #wakesGated = false;

  /** `ownDoor` is absent in workers. */
  constructor(control: Control, ownDoor?: number) {
    this.#control = control;
    this.#ownDoor = ownDoor;
  }

  get hasWrites(): boolean {
    return this.#logs.length > 0;
  }

  get hasWakeUps(): boolean {
    return this.#doors.length + this.#shards.length + this.#calls.length > 0;
  }

  /** Ends a log's new effects with their checksum, and has them written. The caller holds the shard's lock. */
  seal(log: EffectLog): void {
    if (log.words[LogWord.enabled] === 0) return;
    log.announce();
    this.write(log);
  }

  /** Also writes the effects that other threads have sealed, since these may be busy for long. */
  write(log: EffectLog): void {
    if (log.consumed === log.written && log.isSwitched) return;
    this.#add(this.#logs, log);
    this.#wakesGated = true;
  }

  wake(door: number): void {
    const isUrgent = this.#ownDoor === undefined || door === this.#ownDoor;
    if (!isUrgent || !this.#control.notifyIfAwake(door)) this.#add(this.#doors, door);
  }

  wakeShard(shard: number): void {
    this.#add(this.#shards, shard);
  }

  /** Has a function called that wakes some other thread. */
  call(wake: () => void): void {
    this.#add(this.#calls, wake);
  }

  /** Wakes the doors whose replies or messages wait for a horizon. */
  wakeGated(): void {
    if (this.#ownDoor === undefined) {
      for (let door = this.#control.nextGated(0); door >= 0; door = this.#control.nextGated(door + 1)) this.wake(door);
    } else {
      this.#wakesGated = true;
      this.isEmpty = false;
    }
  }

  /** Wakes a door at once, which settles a wake-up that is owed. */
  wakeNow(door: number): void {
    if (this.#doors.at(-1) === door) this.#doors.pop();
    this.#control.wakeDoor(door);
  }

  /** With `keepsDoors`, doors are woken by the next call. */
  flush(keepsDoors = false): void {
    if (!keepsDoors) while (this.#doors.length > 0) this.#control.wakeDoor(this.#doors.pop()!);
    while (this.#logs.length > 0) this.#logs.pop()!.save();
    while (this.#shards.length > 0) this.#control.wakeShard(this.#shards.pop()!);
    while (this.#calls.length > 0) this.#calls.shift()!();
    if (this.#wakesGated) this.#control.wakeGatedDoors();
    this.#wakesGated = false;
    this.isEmpty = this.#doors.length === 0;
  }

  #add<Item>(list: Item[], item: Item): void {
    if (!list.includes(item)) list.push(item);
    this.isEmpty = false;
  }
}
