/** What the main thread tells all threads about the limit of the process (server/process-limit.ts). */
import { processResidentBytes } from '../base/system-memory.ts';
import type { Layout } from './layout.ts';

/** How close the resident size is to the limit. */
export const Pressure = {
  none: 0,
  /** Less fragmentation is tolerated. */
  near: 1,
  /** The reserve is in use. Compaction and the return of pages run at full speed. */
  short: 2,
  /** Writes wait, and so does the stream of a primary. */
  waiting: 3,
  /** A replica has used up the reserve, and gives up the full sync that it loads. */
  exhausted: 4,
} as const;
export type Pressure = (typeof Pressure)[keyof typeof Pressure];

/** The sizes that the main thread derives from the limit at each look. */
export interface Marks {
  readonly goalBytes: number;
  readonly criticalBytes: number;
  readonly closingBytes: number;
  readonly ceilingBytes: number;
  readonly clientShareBytes: number;
  readonly clientBytesMin: number;
  readonly dataBytesMax: number;
  readonly spareThreadCount: number;
  readonly spareThreadCountWhenFull: number;
}

const Float = {
  limitBytes: 0,
  goalBytes: 1,
  closingBytes: 2,
  ceilingBytes: 3,
  clientShareBytes: 4,
  clientBytesMin: 5,
  dataBytesMax: 6,
  criticalBytes: 7,
  spareThreadCount: 8,
  spareThreadCountWhenFull: 9,
} as const;
/** Any command may take so much. Small ones are held back by the room. */
export const commandBytesMin: number = 2 * 2 ** 20;
const pageBytes = 65_536;
/** A thread checks after so much old garbage whether it has to collect. */
const oldGarbageBytesMax = 4 * 2 ** 20;
const Word = { pressure: 0, commandPages: 1 } as const;

export class ProcessMemory implements Marks {
  /** Holds what the limit leaves for the data, or 0 while it is far away. */
  readonly roomBytes: Float64Array;
  readonly #floats: Float64Array;
  readonly #words: Int32Array;
  /** What this thread has noted since its last check. */
  #oldGarbageBytes = 0;

  constructor(layout: Layout) {
    this.roomBytes = layout.floats(1);
    this.#floats = layout.floats(Object.keys(Float).length);
    this.#words = layout.words(2);
  }

  /** The limit, or 0 while it is so far away that commands need not check it. `applyLimits` follows a change. */
  get limitBytes(): number {
    return this.#floats[Float.limitBytes]!;
  }

  set limitBytes(bytes: number) {
    this.#floats[Float.limitBytes] = bytes;
  }

  /** The resident size at which the reserve begins. */
  get goalBytes(): number {
    return this.#floats[Float.goalBytes]!;
  }

  /** The resident size at which half of the reserve is used. */
  get criticalBytes(): number {
    return this.#floats[Float.criticalBytes]!;
  }

  /** The same, or more if the data alone takes that. Above it, a client that does not read is closed at once. */
  get closingBytes(): number {
    return this.#floats[Float.closingBytes]!;
  }

  /** The resident size that one command may reach, or 0 before the first look. */
  get ceilingBytes(): number {
    return this.#floats[Float.ceilingBytes]!;
  }

  /** What all clients may hold above the goal. */
  get clientShareBytes(): number {
    return this.#floats[Float.clientShareBytes]!;
  }

  /** What all clients may hold in any case. */
  get clientBytesMin(): number {
    return this.#floats[Float.clientBytesMin]!;
  }

  /** What the limit leaves for the data, also while it is far away; 0 before the first look. */
  get dataBytesMax(): number {
    return this.#floats[Float.dataBytesMax]!;
  }

  /** For how many further threads the process has memory. */
  get spareThreadCount(): number {
    return this.#floats[Float.spareThreadCount]!;
  }

  /** The same once the data has taken all of its room, as it may in a load. */
  get spareThreadCountWhenFull(): number {
    return this.#floats[Float.spareThreadCountWhenFull]!;
  }

  setMarks(marks: Marks): void {
    for (const name of Object.keys(marks) as (keyof Marks)[]) this.#floats[Float[name]] = marks[name];
  }

  /** Whether the process can take so many more bytes now. For megabytes it asks the system. */
  fits(bytes: number): boolean {
    return bytes <= commandBytesMin || bytes <= this.leftBytes();
  }

  /** Asks the system how much more the process can take now. */
  leftBytes(): number {
    return this.ceilingBytes === 0 ? Infinity : this.ceilingBytes - processResidentBytes();
  }

  /** Whether the resident size is above a mark now. Near the limit it asks the system. */
  exceeds(mark: 'goalBytes' | 'criticalBytes' | 'closingBytes' | 'ceilingBytes'): boolean {
    return this.limitBytes !== 0 && processResidentBytes() > this[mark];
  }

  /**
   * Has to be called before a command makes something large that only a full collection frees. Above the goal it
   * collects the earlier ones. The main thread has all threads collect too, but they do that only between commands.
   */
  noteOldGarbage(bytes: number): void {
    if (this.#oldGarbageBytes > oldGarbageBytesMax) {
      this.#oldGarbageBytes = 0;
      if (this.exceeds('goalBytes')) globalThis.gc?.({ type: 'major' });
    }
    this.#oldGarbageBytes += bytes;
  }

  get pressure(): Pressure {
    return this.#words[Word.pressure] as Pressure;
  }

  set pressure(pressure: Pressure) {
    this.#words[Word.pressure] = pressure;
  }

  /** The pages of arenas that one command of a client may take, or 0 for any number. */
  get commandPages(): number {
    return this.#words[Word.commandPages]!;
  }

  get commandBytes(): number {
    return this.commandPages * pageBytes;
  }

  set commandBytes(bytes: number) {
    this.#words[Word.commandPages] = Math.min(2 ** 30 - 1, Math.floor(bytes / pageBytes));
  }
}
