/** What a cluster node needs of the sockets of its bus, and what it shows of them. */
import type { Output } from './core/output.ts';

/** Owns the sockets of the bus, and carries out what the node wants done with them. */
export interface BusDriver {
  /** The number of links that were cut because their send buffer outgrew its limit. */
  readonly linksOverLimit: number;
  perform(output: Output): void;
  /** Called after each step, which may have shortened the time until the next tick. */
  followPace?(): void;
  /** Returns why no node at this address may connect; undefined if one may. */
  refusalOf?(ip: string): string | undefined;
  /** Returns the number of bytes that wait to be sent over a link. */
  waitingBytes(link: number): number;
  /** Called when nodes.conf could not be written, and other nodes may come to rely on what is not in it. */
  failedToSave(reason: string): void;
}

/** A link as CLUSTER LINKS shows it. */
export interface LinkView {
  readonly isInbound: boolean;
  readonly nodeId: string;
  readonly createdMs: number;
  readonly waitingBytes: number;
}
