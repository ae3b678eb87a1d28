/**
 * The cold entries whose values the read in hand has brought back into a shard. They keep their compressed block or
 * their place on disk until the read ends, so that a value can be cold again at no cost (eviction/cold-loans.ts).
 */
export interface ColdOriginal {
  readonly db: number;
  readonly slot: number;
  /** It is in no table. */
  readonly entry: number;
}

export class ColdOriginals {
  /** Whether such a read is in hand. */
  areKept = false;
  readonly list: ColdOriginal[] = [];

  /** Whether an entry that is being replaced must not be freed. */
  spares(entry: number): boolean {
    return this.list.at(-1)?.entry === entry;
  }
}
