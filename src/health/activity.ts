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
  readonly host?: HostUse | undefined;
  /** The newest entries of these command logs, the newest first. */
  readonly slow?: readonly LoggedCommand[];
  readonly largeReplies?: readonly LoggedCommand[];
  readonly largeRequests?: readonly LoggedCommand[];
  readonly hot?: readonly HotKey[];
  readonly clients?: Clients;
  /** The newest entries of ACL LOG. */
  readonly denials?: readonly Denial[];
  /** The last FLUSHALL or FLUSHDB, as the server's log describes it. */
  readonly flush?: { readonly secondsAgo: number; readonly text: string } | undefined;
}

/** The limits of the host or container, and the process's use of them. */
export interface HostUse {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly swappedBytes: number;
  readonly majorFaults: number;
  /** The sum of the main thread's long stalls. They are measured only while somebody keeps calling ACTIVITY. */
  readonly stalledMs: number;
  /** The file system of `dir`. Absent if the node saves no data, or the disk does not answer. */
  readonly disk?: { readonly freeBytes: number; readonly sizeBytes: number } | undefined;
}

export interface Denial {
  readonly id: number;
  readonly count: number;
  /** `auth`, or the kind of `object`: `command`, `key`, `channel` and so on. */
  readonly reason: string;
  readonly object: string;
  readonly client: Caller;
}

export interface Caller {
  readonly address: string;
  readonly name: string;
  readonly user: string;
}

export interface LoggedCommand {
  readonly id: number;
  readonly atSeconds: number;
  /** Microseconds in the slow log, and bytes in the others. */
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
  /** Those with the most traffic, the largest buffers or the most subscriptions, monitors, and the newest. */
  readonly notable: readonly ClientActivity[];
  /** The largest pools. */
  readonly pools?: readonly Pool[];
}

/** The connections that have the same host, user and name, apart from numbers in the name. */
export interface Pool extends Caller {
  readonly count: number;
  /** Silent for some seconds, and neither blocked nor listening. */
  readonly idleCount: number;
  readonly blockedCount: number;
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
  /** Unfinished or waiting commands, and those of an open transaction. */
  readonly inputBytes?: number;
  /** The commands of its open transaction. */
  readonly queuedCount?: number;
  readonly commandCount?: number;
  readonly subscriptionCount?: number;
  readonly isBlocked?: boolean;
  /** Whether a reply is due to it. */
  readonly isUnanswered?: boolean;
  readonly isMonitor?: boolean;
  /** Absent unless it watches keys. `broken`: one has changed, so that EXEC will fail. */
  readonly watch?: 'intact' | 'broken' | undefined;
}

/** Returns the name of a connection's pool. */
export function poolOf({ address, name, user }: Caller): Caller {
  return { address: address.replace(/:\d+$/, ''), name: name.replaceAll(/\d+/g, '*'), user };
}
