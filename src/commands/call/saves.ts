/** What commands may ask of the node's snapshots on disk, and of the compaction of its append-only files. */
export interface Saves {
  /** Whether a stop of the node saves the data; undefined if the save points decide. */
  atEnd: boolean | undefined;
  /** Whether a snapshot is being written to dbfilename. */
  readonly isRunning: boolean;
  /** Resolves once the moment is past whose data is being written. */
  readonly begun: Promise<void>;
  /** The time of the last snapshot that succeeded, or of the start, in milliseconds since 1970. */
  readonly lastSavedMs: number;
  /**
   * Resolves once the data of this moment is on the disk; rejects if it could not be written, which the log tells.
   * FLUSHALL cancels a snapshot that is not awaited.
   */
  save(isAwaited?: boolean): Promise<void>;
  /** Does what `save` does for all that was answered before. A snapshot that is under way already does not count. */
  saveAll(): Promise<void>;
  readonly hasSavePoints: boolean;
  /**
   * Cancels a BGSAVE that has keys which FLUSHALL has removed. With save points, resolves once the file no longer has
   * these keys, or cannot be written.
   */
  saveAfterFlush(): Promise<void>;
}

export interface Compaction {
  /** Whether append-only files are being written anew. */
  readonly isRunning: boolean;
  /** Resolves when they are all compact, or cannot be, which the log tells. */
  run(): Promise<void>;
}
