/** What the door for HTTP needs of the node. It reaches data through clients of its own only (http-client.ts). */
import type { AccessControl } from '../acl/access-control.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Config } from '../config/config.ts';
import type { Door } from '../door/door.ts';

/** A command with its arguments. */
export type Words = readonly (string | Uint8Array)[];

/** A key, and its shares in the time and in the traffic of all commands with keys. */
export interface HotKey {
  readonly name: string;
  readonly timeShare: number;
  readonly trafficShare: number;
}

export interface HttpHost {
  readonly config: Pick<Config, 'values'>;
  readonly logger: Logger;
  readonly clock: Pick<Clock, 'now' | 'uptimeMs'>;
  readonly door: Pick<Door, 'welcome' | 'loading' | 'sessions' | 'throttle'>;
  readonly access: Pick<AccessControl, 'defaultUser' | 'find'>;
  /** Executes commands in the node's own name, which clients do not see. Resolves with the replies, RESP2 with strings as bytes. */
  ask(...commands: readonly Words[]): Promise<readonly unknown[]>;
  /** Tells the hottest keys of the last seconds. They are counted from the first call of `look` to `end`. */
  readonly hotKeys: { look(): Promise<readonly HotKey[]>; end(): void };
}
