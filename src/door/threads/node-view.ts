/**
 * What a front door has to know of the node to take up commands without the main thread. The main thread sends it whenever it changes, and a
 * change that forbids something is done only when every door has it (server/doors/door-threads.ts).
 */
import type { ConfigValues } from '../../config/options.ts';
import type { KeyLock } from '../key-locks.ts';
import type { Reasons } from '../refusals.ts';

export interface SlotView {
  /** The situation of each slot (cluster/slot-table.ts). */
  readonly situations: Uint8Array;
  /** For each slot the place of its owner in `owners`, or -1. */
  readonly places?: Int16Array | undefined;
  /** For each owner, where MOVED sends clients: over TCP, TCP and IPv6, TLS, TLS and IPv6. */
  readonly owners: readonly (readonly string[])[];
  /** The same for ASK, by the slots that are migrating. */
  readonly importers: ReadonlyMap<number, readonly string[]>;
}

export interface NodeView {
  /** The configuration; absent if it is as before. */
  readonly values?: ConfigValues | undefined;
  /** Whether more of the same change may follow, until the letter `settled`. */
  readonly isChanging: boolean;
  /** Writes wait until then, and all commands until `allUntilMs`. */
  readonly writesUntilMs: number;
  readonly allUntilMs: number;
  readonly locks: readonly KeyLock[];
  readonly refusals: Reasons;
  /** Whether a transaction has the node to itself. */
  readonly isExclusive: boolean;
  /** Whether the node stops, and takes up no more commands. */
  readonly isClosed: boolean;
  /** Absent outside a cluster, and if the slots are as before. */
  readonly slots?: SlotView | undefined;
}
