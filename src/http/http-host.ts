/** What the door for HTTP needs of the node. It reaches data through clients of its own only (http-client.ts). */
import type { Socket } from 'node:net';
import type { AccessControl } from '../acl/access-control.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Config } from '../config/config.ts';
import type { Door } from '../door/door.ts';
import type { PatternUsage } from '../observe/prefixes/report.ts';
import type { NodeActivity } from '../health/activity.ts';
import type { Events } from './live/events.ts';
import type { History } from './live/history.ts';

/** A command with its arguments. */
export type Words = readonly (string | Uint8Array)[];

export interface ShownKey {
  readonly db: number;
  readonly name: string;
  readonly isCut: boolean;
  readonly type: string;
  readonly bytes: number;
}

/** What a scan of all keys has found. Names have one character for each byte, and `isCut` says that one is longer. */
export interface KeyReport {
  readonly types: readonly { readonly type: string; readonly keyCount: number; readonly bytes: number }[];
  readonly largest: readonly (ShownKey & { readonly restrictedBytes: number })[];
  readonly keyCount: number;
  readonly isDone: boolean;
  /** The time since the scan began. */
  readonly ageSeconds: number;
}

export interface HttpHost {
  readonly config: Pick<Config, 'values'>;
  readonly logger: Logger;
  readonly clock: Pick<Clock, 'now' | 'uptimeMs'>;
  readonly door: Pick<Door, 'welcome' | 'loading' | 'sessions' | 'throttle'>;
  readonly stuckShards: { readonly areAny: boolean };
  readonly access: Pick<AccessControl, 'defaultUser' | 'find'>;
  /** Executes commands in the node's own name, which clients do not see. Resolves with the replies, RESP2 with strings as bytes. */
  ask(...commands: readonly Words[]): Promise<readonly unknown[]>;
  /** Slow commands, hot keys and clients, of this node and of its group (server/observe/activity.ts). */
  readonly activity: {
    atHand(): NodeActivity;
    collect(asksOthers: boolean): Promise<NodeActivity[]>;
    visibleTo(user: string, nodes: readonly NodeActivity[]): NodeActivity[];
  };
  /** Tells the largest keys. They are searched for while `look` is called every second. */
  readonly largeKeys: { look(): KeyReport };
  /** Tells the memory of the keys that `metrics-key-patterns` names. */
  readonly patternUsages: { look(): Promise<readonly PatternUsage[]> };
  readonly history: Pick<History, 'points'>;
  readonly events: Pick<Events, 'recent'>;
  /** The events that name users and clients: flushes, CONFIG SET and their like. */
  readonly changes: Pick<Events, 'recent'>;
  /** Opens a connection to the port for clients of a member of the cluster. Throws if there is no such member. */
  connectToMember(id: string): Socket;
}
