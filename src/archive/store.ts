/** What an archive needs of a bucket or a directory. Names are `folder/file`, and only a heartbeat's is given two contents that matter. */

/** Tells what is wrong with an archive or the way to it, in one sentence without a capital or a full stop. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
}

export function missingObject(name: string): ArchiveError {
  return new ArchiveError(`the object ${name} is missing`);
}

/** Whether an object is missing or cannot be read, while the store itself works. Only the message of an error passes between threads. */
export function isObjectError(error: unknown): error is Error {
  return /^the (object|snapshot) /.test((error as Error).message);
}

/** For `catch`: throws all errors but that of a missing object. */
export function ignoreMissing(error: unknown): undefined {
  if (!isObjectError(error) || !error.message.endsWith(' is missing')) throw error;
}

export interface Entry {
  readonly name: string;
  readonly bytes: number;
  /** When it was last written, by the store's clock; undefined if the store does not tell. */
  readonly storedAtMs?: number | undefined;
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
