/** The group of which the node is a member, as commands and the node's other parts see it. */
import type { Client, Login } from './client.ts';

export type Words = readonly (string | Uint8Array)[];

/** What members do for their clients when the primary hands its role over (server/group/group-clients.ts). */
export interface Handover {
  /** On the primary, before it holds commands back: has all members stop sending. */
  announce(): Promise<void>;
  /** On the primary, once all commands are answered: finds the ids behind which clients wait for entries of streams. */
  noteStreamEnds(): Promise<void>;
  /** On the other members. Resolves when no command of theirs is under way to the primary of this epoch. */
  begin(epoch: number): Promise<void>;
  /** On a member that has been elected in this epoch, before it may change any data. */
  prepareTerm(epoch: number): void;
  /** On the other members. Resolves when their subscribers and caching clients listen at the primary of this epoch. */
  end(epoch: number): Promise<void>;
}

/** A member's configuration, from all its sources (server/group/member-files.ts). */
export interface GroupFiles {
  /** Why the TLS files, as they were last read, cannot be used; else ''. */
  readonly tlsError: string;
  /** Reads the files again. What has changed in them to what runs anyway counts as applied, and nothing else takes effect. */
  refresh(): Promise<void>;
  /** Compares the files as they were last read with what runs. Returns undefined while each member has its own settings. */
  report(): FilesReport | undefined;
  /** Returns why the data would not fit the version that is installed by now; else ''. */
  rollbackRefusal(): string;
  /** Makes all that the files have now the group's. `prunes` also removes what they do not name. Resolves with the error, if there is one. */
  apply(by: Client, prunes: boolean): Promise<string | undefined>;
  /** Has the primary take a member's declaration, which is JSON. Resolves as `apply` does. */
  take(by: Client, declaration: string): Promise<string | undefined>;
}

/** Plain data: GROUP DIFF gives it as JSON. */
export interface FilesReport {
  /** Why the files cannot be read, or in GROUP DIFF why the installed version must not be started; else ''. */
  readonly error: string;
  readonly differences: readonly Difference[];
  readonly overridden: readonly Override[];
  /** The consequences of GROUP APPLY, without and with PRUNE. */
  readonly ifApplied: Consequences;
  readonly ifPruned: Consequences;
}

/** A source of passwords that has no effect, and the source that wins, both in words. `name` is as in Difference. */
export interface Override {
  readonly name: string;
  readonly source: string;
  readonly winner: string;
}

/** Who is let in after a dangerous change. */
export type Exposure = 'everybody' | 'nobody';

export interface Consequences {
  readonly exposure: Exposure | undefined;
  /** Each continues the sentence "The files ...". */
  readonly warnings: readonly string[];
}

export interface Difference {
  /** A directive, `user NAME`, `passwords NAME` or `role NAME`. */
  readonly name: string;
  /** `prune` is for what the files do not name, and `restart` for a member's own directives. */
  readonly remedy: 'apply' | 'prune' | 'restart';
  /** Null on the side that lacks it. Secrets are not shown. */
  readonly files: string | null;
  readonly running: string | null;
}

/** What a member knows of the others, which it also does while it loads its data. */
export interface GroupObserver {
  view(): GroupView;
  lastHeard(name: string): LastHeard;
  /** The last primary that the member has known since its start, and the one that its file names. */
  readonly lastPrimary: string | undefined;
  readonly storedPrimary: string | undefined;
}

export interface Group extends GroupObserver {
  readonly files: GroupFiles;
  readonly handover: Handover | undefined;
  /** Returns the command with which this member logs in at another; no words if there is no password. */
  loginAt(name: string): string[];
  /**
   * Has each other member that answers, or only the one at an address, execute a command by itself. Resolves with their
   * replies. A client's command goes to no member at which its `login` is outdated.
   */
  askOthers(words: Words, address?: string, login?: Login): Promise<Buffer[]>;
  /**
   * Changes the group's users or directives: by `execute` if this member is the primary, and else by sending that `words`. Resolves with
   * the reply, or with nothing if that of `execute` holds.
   */
  changeSettings(by: Client | undefined, words: Words, execute: () => Promise<void>): Promise<Buffer | undefined>;
  /** Whether the group has settings, or may have some, and this member has applied none yet. */
  readonly awaitsSettings: boolean;
  /**
   * Calls back when `state` or `primary` of the view, or the login at the primary, has changed: before the member gives up its role, and after it is ready to serve as the
   * primary. Also calls back when there is a new reason why nobody can be elected. Returns a function that ends this.
   */
  onChange(callback: () => void): () => void;
  /** Takes another member's status, if there is one, and returns this member's. Both are JSON. Returns undefined if `status` is malformed. */
  tell(client: Client, status: string | undefined): string | undefined;
  /** These resolve with an error for the client, or with nothing once it is done. */
  add(name: string): Promise<string | undefined>;
  remove(name: string): Promise<string | undefined>;
  /** Has the primary hand its role to the member `name`, or to any that is in sync. */
  handOver(name: string | undefined): Promise<string | undefined>;
  /** Has this member stand for election although it is not in sync. */
  takeOver(): Promise<string | undefined>;
}

/** Plain data: GROUP STATUS gives it as JSON. */
export interface GroupView {
  /** The value of group-name. */
  readonly name: string;
  /** This member's name. */
  readonly me: string;
  /** `following`: another member serves as the primary. `electing`: a majority answers, and has no primary yet. */
  readonly state: 'leading' | 'following' | 'electing' | 'no-majority';
  /** The error for clients while there is no primary; else ''. */
  readonly trouble: string;
  readonly epoch: number;
  /** The member that serves as the primary, which may be this one. */
  readonly primary: MemberView | undefined;
  readonly members: readonly MemberView[];
}

export interface MemberView {
  /** The member's address as the list has it: `host:port`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly role: 'primary' | 'replica' | 'witness';
  readonly isReachable: boolean;
  /** Whether it has every acknowledged write, and so can be elected. */
  readonly isInSync: boolean;
  /** False for a replica with `sync-eligible no`, which is never in sync, and for one whose disk fails. */
  readonly isEligible?: boolean;
  /** False while its disk fails to take its votes, and its data. */
  readonly canVote?: boolean;
  readonly canWrite?: boolean;
  /** The bytes of the primary's stream that it has not acknowledged; undefined if it does not follow the stream. */
  readonly lagBytes: number | undefined;
  /** How long it takes to answer the primary, and to sync a file. Each is undefined unless that is slow. */
  readonly slowLinkMs?: number | undefined;
  readonly slowDiskMs?: number | undefined;
}

/** What a member has last told of itself. Texts are empty for one that has never answered. */
export interface LastHeard {
  readonly runId: string;
  /** How long ago that was, and how long it has been known as the primary, or as not the primary. */
  readonly silentMs: number;
  readonly roleMs: number;
  /** Its place in the replication stream. */
  readonly offset: number;
  /** The highest epoch that it knows, and its vote in that. */
  readonly epoch: number;
  readonly votedFor: string;
}
