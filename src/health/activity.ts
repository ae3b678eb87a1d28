/**
 * What ACTIVITY tells of a node, as JSON. Members of different releases exchange it, so fields may only be added. Names and words have one character
 * for each byte. The parts that the user may not see are absent.
 */
export interface NodeActivity {
  /** Its name in its group; '' outside of one. */
  readonly address: string;
  /** The uptime of its process. */
  readonly atMs: number;
  readonly info?: string;
  /** For how long its threads have run, and waited for a core. */
  readonly cpu?: { readonly ranMs: number; readonly waitedMs: number } | undefined;
  /** The newest entries of these two command logs, the newest first. */
  readonly slow?: readonly LoggedCommand[];
  readonly largeReplies?: readonly LoggedCommand[];
  readonly hot?: readonly HotKey[];
  readonly clients?: Clients;
}

export interface Caller {
  readonly address: string;
  readonly name: string;
  readonly user: string;
}

export interface LoggedCommand {
  readonly id: number;
  readonly atSeconds: number;
  /** Microseconds in the slow log, and bytes in that of large replies. */
  readonly figure: number;
  /** Its name in INFO commandstats. */
  readonly command: string;
  /** Absent unless the command has exactly one. */
  readonly key?: string | undefined;
  readonly words: readonly string[];
  readonly client: Caller;
}

/** A key, and its shares in the time and in the traffic of all commands with keys. */
export interface HotKey {
  readonly db: number;
  readonly name: string;
  readonly timeShare: number;
  readonly trafficShare: number;
}

/** The clients that are connected to a node. Links between members are none. */
export interface Clients {
  readonly count: number;
  /** Those with the most traffic, those with the most unread output, and the newest. */
  readonly notable: readonly ClientActivity[];
}

export interface ClientActivity extends Caller {
  readonly id: number;
  readonly command: string;
  readonly isListener: boolean;
  readonly ageSeconds: number;
  readonly idleSeconds: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly unreadBytes: number;
}
