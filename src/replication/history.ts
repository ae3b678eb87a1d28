/**
 * The name of a data set among servers: an id for its history, and an offset, which counts the bytes of the command stream that
 * has made the data. Two servers with the same id and offset have the same data. When a replica becomes a primary, the history
 * goes on under a new id. The former id stays valid up to that offset, so that its other replicas need no full sync.
 */
import { randomHexId } from '../base/random-hex.ts';

export const noHistory = '0'.repeat(40);

export class History {
  id = randomHexId();
  /** The number of bytes of the stream so far. */
  offset = 0;
  /** Whether these bytes have made exactly the data in memory. Without replicas and a primary, nobody counts the stream. */
  isExact = false;
  /**
   * Whether the id stands for this node's own stream. Otherwise another node may go on under the same id, so that this one needs a new id before
   * it changes anything.
   */
  isOwn = false;
  /** The database that the stream's next command uses. */
  db = 0;
  formerId = noHistory;
  /**
   * The position, counted from 1, of the first byte that the former history does not share with this one; -1 if there is no
   * former one.
   */
  formerEnd = -1;

  /** Makes the history this node's own, before its clients change anything: a new one, or the same one under a new id. */
  lead(): void {
    if (!this.isExact) this.replace(randomHexId(), this.offset);
    else if (!this.isOwn) this.rename(randomHexId());
    this.isOwn = true;
  }

  /** Leaves the history to another node. If nothing has changed here under a new id that nobody knows, the former one names the same data. */
  follow(isIdKnown: boolean): void {
    if (this.isOwn && !isIdKnown && this.formerEnd === this.offset + 1) {
      this.id = this.formerId;
      this.forgetFormer();
    }
    this.isOwn = false;
  }

  /** Notes that the data was replaced by that of another history. */
  replace(id: string, offset: number, db = 0): void {
    this.id = id;
    this.offset = offset;
    this.db = db;
    this.isExact = true;
    this.isOwn = false;
    this.forgetFormer();
  }

  /** Notes that the same data goes on under another id. */
  rename(id: string): void {
    if (id === this.id) return;
    this.formerId = this.id;
    this.formerEnd = this.offset + 1;
    this.id = id;
  }

  forgetFormer(): void {
    this.formerId = noHistory;
    this.formerEnd = -1;
  }

  /**
   * Whether a server with the history `id`, which waits for the stream's byte `next`, counted from 1, has the same data as this
   * one had at that point.
   */
  includes(id: string, next: number): boolean {
    return id === this.id || (id === this.formerId && next <= this.formerEnd);
  }
}
