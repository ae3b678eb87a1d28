/** The parsed arguments of `tessera memory` and `tessera keys`. */
import type { Endpoint } from '../connect.ts';

interface DataRequest {
  readonly server: Endpoint;
  /** One character for each byte. */
  readonly match: string;
}

export interface MemoryRequest extends DataRequest {
  readonly db: number | undefined;
  readonly depth: number;
  readonly idleSeconds: number;
  readonly asJson: boolean;
}

export interface KeysRequest extends DataRequest {
  readonly db: number;
  readonly type: string | undefined;
  readonly change: 'delete' | { readonly expireSeconds: number } | undefined;
  readonly onlyCounts: boolean;
  readonly isConfirmed: boolean;
  readonly keysPerSecond: number;
}

export const coreTypeNames = ['string', 'list', 'set', 'zset', 'hash', 'stream', 'gcra'];
