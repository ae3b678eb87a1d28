/** What commands may ask of the node's backup: a snapshot and everything that changes after it, as files that are fetched while the node goes on. */
export type BackupState = 'idle' | 'snapshotting' | 'incrementing' | 'sealed' | 'failed';

export interface Backups {
  readonly state: BackupState;
  /** Why the backup has failed; '' if it has not. */
  readonly failure: string;
  /** The times at which the backup began and was sealed, in seconds since 1970; 0 for what has not happened yet. */
  readonly startedAt: number;
  readonly sealedAt: number;
  /** The paths of the files that are complete. */
  readonly paths: readonly string[];
  /** Begins a backup. This and the functions below return an error reply if they cannot do what is asked. */
  start(): Promise<string | undefined>;
  /** Resolves once everything that was answered before is in the files, and these are on the disk. */
  seal(): Promise<string | undefined>;
  abort(): Promise<string | undefined>;
  /** Removes the files. */
  cleanUp(): Promise<string | undefined>;
}
