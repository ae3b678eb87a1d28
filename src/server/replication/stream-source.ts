/** Gives the stream of all changes to readers that are not replicas. */
import type { ArchiveFigures } from '../../observe/info/archive-section.ts';
import type { Backlog } from '../../replication/backlog.ts';
import type { PlaceOptions } from './saved-place.ts';

export interface StreamReader {
  /** The position of the first byte that the reader still needs; -1 before that is known. */
  readonly position: number;
  /** Called when there may be more to read. */
  onProgress(backlog: Backlog): void;
  /** Called when the stream ends. */
  onEnd(): void;
}

/** The reader that uploads the stream (server/archive), as others use it. */
export interface ArchivePart {
  figures(): ArchiveFigures;
  /** Whether the archive is to be loaded before this node leads. */
  readonly wantsRestore: boolean;
  /** Restores the data of a group whose members have none, before this one leads it. It keeps trying while `isElected` holds. */
  healGroup(isElected: () => boolean): Promise<void>;
}

export interface StreamSource {
  /**
   * Does something at one place among the commands of all clients. `hold` is given the position of that place in the stream, and
   * `action` the database that is selected there.
   */
  atMoment<T>(hold: (position: number) => void, action: (db: number) => T): Promise<T>;
  /** Resolves when nothing of a primary's stream is being executed. */
  atRest(): Promise<void>;
  /** Begins a snapshot within the call of `begin`, which is handed what the file is to say of its place in the history. */
  beginSnapshot<T>(begin: (options: PlaceOptions) => T): Promise<T>;
  readonly end: {
    /** Asks replicas how far they are. Nothing but changes is added to the stream after that, so that a snapshot may be the last of it. */
    beQuiet(): Promise<void>;
  };
  /** Adds a reader. What it has yet to read is kept until it is removed. */
  addReader(reader: StreamReader): void;
  removeReader(reader: StreamReader): void;
  /** Makes replicas fetch all data again. This is needed when data has changed without commands. */
  beginAnew(): Promise<void>;
}
