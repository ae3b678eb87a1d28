/**
 * The system calls that a thread owes for its commits: writes to the AOF, and wake-ups of doors. It makes them with no
 * lock held, a door once a turn and a worker after each step.
 *
 * A worker's step may go on with a slow command. So a worker wakes doors at once, and a door that gets a worker's reply
 * writes the log if the worker has not.
 */
import type { Control } from '../channel/control.ts';
import { type EffectLog, LogWord } from '../effects/effect-log.ts';

export class DeferredCalls {
  isEmpty = true;
  readonly #control: Control;
  readonly #ownDoor: number | undefined;
  readonly #logs: EffectLog[] = [];
  readonly #doors: number[] = [];
  #wakesGated = false;

  /** `ownDoor` is absent in workers. */
  constructor(control: Control, ownDoor?: number) {
    this.#control = control;
    this.#ownDoor = ownDoor;
  }

  get hasWrites(): boolean {
    return this.#logs.length > 0;
  }

  /** Ends a log's new effects with their checksum, and has them written. The caller holds the shard's lock. */
  seal(log: EffectLog): void {
    if (log.words[LogWord.enabled] === 0) return;
    log.announce();
    this.write(log);
  }

  /** Also writes the effects that other threads have sealed, since these may be busy for long. */
  write(log: EffectLog): void {
    if (this.#logs.includes(log) || log.consumed === log.written) return;
    this.#logs.push(log);
    this.#wakesGated = true;
    this.isEmpty = false;
  }

  wake(door: number): void {
    if (this.#ownDoor === undefined || door === this.#ownDoor) return this.#control.wakeDoor(door);
    if (!this.#doors.includes(door)) this.#doors.push(door);
    this.isEmpty = false;
  }

  /** Wakes the doors whose replies or messages wait for a horizon. */
  wakeGated(): void {
    if (this.#ownDoor === undefined) return this.#control.wakeGatedDoors();
    this.#wakesGated = true;
    this.isEmpty = false;
  }

  flush(): void {
    while (this.#doors.length > 0) this.#control.wakeDoor(this.#doors.pop()!);
    while (this.#logs.length > 0) this.#logs.pop()!.save();
    if (this.#wakesGated) this.#control.wakeGatedDoors();
    this.#wakesGated = false;
    this.isEmpty = true;
  }
}
