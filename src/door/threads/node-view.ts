/**
 * What a front door has to know of the node to take up commands without the main thread. The main thread sends it whenever it changes, and a
 * change that forbids something is done only when every door has it (server/doors/door-threads.ts).
 */
import type { ConfigValues } from '../../config/options.ts';
import type { LockedKeys } from '../key-locks.ts';
import type { SavedRefusals } from '../refusals.ts';

/** The directives that doors go by. */
export const viewedOptions = [
  'databases', 'cluster-enabled', 'cluster-allow-reads-when-down', 'timeout', 'client-output-buffer-limit', 'client-query-buffer-limit',
  'proto-max-bulk-len', 'latency-tracking', 'slowlog-log-slower-than', 'commandlog-request-larger-than', 'commandlog-reply-larger-than',
] as const;

export interface SlotView {
  /** The situation of each slot (cluster/slot-table.ts). */
  readonly situations: Uint8Array;
  /** For each range of slots that has an owner, where MOVED sends clients: over TCP, TCP and IPv6, TLS, TLS and IPv6. */
  readonly owners: readonly { readonly start: number; readonly end: number; readonly endpoints: readonly string[] }[];
}

export interface NodeView {
  readonly values: Pick<ConfigValues, (typeof viewedOptions)[number]>;
  /** Writes wait until then, and all commands until `allUntilMs`. */
  readonly writesUntilMs: number;
  readonly allUntilMs: number;
  readonly locks: LockedKeys;
  readonly refusals: SavedRefusals;
  /** Whether a transaction has the node to itself. */
  readonly isExclusive: boolean;
  /** Whether the main thread has to see every command: somebody monitors them, they have a rate limit, or they go to a group's primary. */
  readonly wantsAll: boolean;
  /** Whether the node stops, and takes up no more commands. */
  readonly isClosed: boolean;
  /** Absent outside a cluster, and if the slots are as before. */
  readonly slots?: SlotView | undefined;
}
