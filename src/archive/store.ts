/** What an archive needs of a bucket or a directory. Names are `folder/file`, and no name is ever given two contents that matter. */

/** Tells what is wrong with an archive or the way to it, in one sentence without a capital or a full stop. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
}

export interface Entry {
  readonly name: string;
  readonly bytes: number;
}

/** The names that begin with `prefix`, and lie between `after` and `before`. */
export interface NameRange {
  readonly prefix: string;
  readonly after?: string;
  readonly before?: string;
}

/** All methods throw ArchiveError. */
export interface Store {
  /** The object is there whole or not at all. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Resolves with false if there is such an object, which may be from this very call. Some servers of S3 write it all the same, and say true. */
  putIfNew?(name: string, bytes: Uint8Array): Promise<boolean>;
  /** Resolves with undefined if there is no such object. */
  get(name: string): Promise<Buffer | undefined>;
  /** Resolves with the entries in the order of their names. */
  list(range: NameRange): Promise<Entry[]>;
  remove(name: string): Promise<void>;
}

export function isInRange(name: string, { prefix, after = '', before }: NameRange): boolean {
  return name.startsWith(prefix) && name > after && (before === undefined || name < before);
}
