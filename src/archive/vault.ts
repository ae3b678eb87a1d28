/** An archive's objects as headers and bodies. A server uses one that works on another thread (server/archive/vault-thread.ts). */
import type { Opened } from './seal.ts';
import type { Entry, NameRange } from './store.ts';

/** The way to an archive. Plain data. */
export interface ArchiveAccess {
  readonly url: string;
  readonly endpoint: string;
  readonly region: string;
  readonly usesInstanceMetadata: boolean;
  /** The content of the key file; undefined if objects are not encrypted. */
  readonly secret: Uint8Array | undefined;
}

/** All methods reject with an error whose message is for the operator. */
export interface Vault {
  /** Resolves with the number of bytes stored. `body` has to stay as it is until then. */
  put(name: string, header: object, body?: Uint8Array): Promise<number>;
  /** Resolves with false if there is such an object. A store that cannot tell says true, whatever it does. */
  putIfNew(name: string, header: object): Promise<boolean>;
  get<Header>(name: string): Promise<Opened<Header>>;
  list(range: NameRange): Promise<Entry[]>;
  remove(name: string): Promise<void>;
}
