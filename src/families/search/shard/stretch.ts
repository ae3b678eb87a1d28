/** A part of a sorted list whose entries end with a document, which is gone through a chunk at a time. */
import type { Sieve } from './sieve.ts';
import type { Cursor } from './sorted-lists.ts';
import type { Steps } from './steps.ts';

const chunksPerStep = 32;

export class Stretch {
  readonly #cursor: Cursor;
  /** Is at the first entry behind the stretch. Without it the stretch goes to the end of the list. */
  readonly #behind: Cursor | undefined;

  constructor(cursor: Cursor, behind?: Cursor) {
    this.#cursor = cursor;
    this.#behind = behind;
  }

  get isOver(): boolean {
    return this.#cursor.at === (this.#behind?.at ?? 0);
  }

  /** Returns the Int32 index of the next entry whose document may be in the sieve, or 0 if the rest of a chunk has none. */
  next(sieve: Sieve | undefined): number {
    const cursor = this.#cursor;
    const { arena, width } = cursor.lists;
    const last = width - 1;
    const end = this.#endInChunk();
    const at = sieve === undefined ? cursor.at : sieve.findIn(arena.i32, cursor.at + last, end, width) - last;
    cursor.moveTo(Math.min(at + width, end));
    return at < end ? at : 0;
  }

  /** Adds the documents of the rest to a sieve, and stays where it is. */
  *fill(sieve: Sieve): Steps {
    const rest = new Stretch(this.#cursor.copy(), this.#behind);
    const cursor = rest.#cursor;
    const { arena, width } = cursor.lists;
    for (let count = 1; !rest.isOver; count++) {
      const end = rest.#endInChunk();
      sieve.addAll(arena.i32, cursor.at + width - 1, end, width);
      cursor.moveTo(end);
      if (count % chunksPerStep === 0) yield;
    }
  }

  #endInChunk(): number {
    const { at, chunkEnd } = this.#cursor;
    const behind = this.#behind?.at ?? 0;
    return behind > at && behind < chunkEnd ? behind : chunkEnd;
  }
}
