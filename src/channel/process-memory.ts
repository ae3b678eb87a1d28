/** What the main thread tells all threads about the limit of the process (server/process-limit.ts). */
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

const Float = { limitBytes: 0, closingBytes: 1 } as const;
const pageBytes = 65_536;
const Word = { pressure: 0, commandPages: 1 } as const;

export class ProcessMemory {
  /** Holds what the limit leaves for the data, or 0 while it is far away. */
  readonly roomBytes: Float64Array;
  readonly #floats: Float64Array;
  readonly #words: Int32Array;

  constructor(layout: Layout) {
    this.roomBytes = layout.floats(1);
    this.#floats = layout.floats(2);
    this.#words = layout.words(2);
  }

  /** The limit, or 0 while it is so far away that commands need not check it. `applyLimits` follows a change. */
  get limitBytes(): number {
    return this.#floats[Float.limitBytes]!;
  }

  set limitBytes(bytes: number) {
    this.#floats[Float.limitBytes] = bytes;
  }

  /** The resident size above which a client that does not read its large replies is closed at once. */
  get closingBytes(): number {
    return this.#floats[Float.closingBytes]!;
  }

  set closingBytes(bytes: number) {
    this.#floats[Float.closingBytes] = bytes;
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
