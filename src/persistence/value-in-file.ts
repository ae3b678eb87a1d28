/**
 * A large value that the reader of a file only passes over. The shard that stores it reads it from the file again
 * (rdb/restore-from-file.ts), so no thread holds a copy of the whole.
 */

/** Values of more bytes stay in their file. */
export const heldValueBytesMax: number = 2 ** 20;

/** Plain data. */
export interface ValueInFile {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
  /** What the bytes are: a value of an RDB file, the payload of a RESTORE, or the string of a SET. */
  readonly form: 'value' | 'payload' | 'string';
  /** What the RDB file has said of a stream's consumers (rdb/active-times.ts). */
  readonly activeTimes?: Uint8Array | undefined;
  /** Whether the SET has KEEPTTL. */
  readonly keepsExpiry?: boolean;
}
