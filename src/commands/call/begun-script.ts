/**
 * A script that the front door has begun on a shard and leaves to the shard's thread, since it takes long. The thread runs it from its beginning
 * and gives it the answers that it has had already, so it comes to where the door has left it without doing anything twice. A script
 * under a narrow lease is left in the same way, by either thread, and goes on with all shards. Plain data.
 */
export interface BegunScript {
  /** The digest of `text`. */
  readonly name: string;
  readonly text: string;
  /** The replies to its commands so far, and where each of them ends. */
  readonly answers: Uint8Array;
  readonly ends: readonly number[];
  /** Whether it has written: then its transaction is open. */
  readonly hasWritten: boolean;
  /** The line of the user who has called it; undefined for one who may do everything. */
  readonly caller: string | undefined;
  /** Whether data could be old when it began. */
  readonly isStale: boolean;
  /** The database that it has selected. */
  readonly db: number;
  /** The only slot that it may use; -1 if it has had no key yet, or may cross slots. */
  readonly onlySlot: number;
  /** How many lines it has had written to the server's log. */
  readonly logLines: number;
}
