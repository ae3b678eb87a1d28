/** What a seed draws before its servers start: the limit, the policy, the threads, the files and the kinds of data. */
import type { Pick } from '../pick.ts';

export const mib = 2 ** 20;

/** The kinds of values that take much memory in few commands. A `feed` is a capped list of a few nodes. */
const bulkKinds = ['text', 'json', 'feed', 'list', 'stream'] as const;
const compactKinds = ['hash', 'set', 'zset'] as const;
export type Kind = (typeof bulkKinds)[number] | (typeof compactKinds)[number];

export interface Plan {
  readonly limit: 'maxmemory' | 'maxmemory-process';
  readonly limitBytes: number;
  readonly policy: string;
  readonly shards: number;
  readonly clientCount: number;
  readonly files: 'snapshot' | 'aof' | 'rewritten aof';
  readonly kinds: readonly Kind[];
  /** The largest strings and documents. Replies have to stay below the size at which a client is closed. */
  readonly valueBytes: number;
  /** The long lists of each client, and as many streams. */
  readonly longKeyCount: number;
}

/**
 * Most seeds have few kinds of data, since a server that can compress one kind hides that it cannot compress another.
 */
export function drawPlan(pick: Pick, limit?: Plan['limit']): Plan {
  const drawn = pick.chance(0.3) ? 'maxmemory-process' : 'maxmemory';
  const isProcess = (limit ?? drawn) === 'maxmemory-process';
  const limitBytes = pick.of(isProcess ? [256, 288, 320, 400] : [4, 4, 6, 8, 12, 32]) * mib;
  const share = pick.of([0, 0.3, 1]);
  const first = pick.of(isProcess || share > 0 ? bulkKinds : [...bulkKinds, ...compactKinds]);
  const largeSizes = [16_000, 60_000, 250_000, 1_500_000, 3_000_000];
  // The server's own code and buffers take up to 200 MB under this load with values of megabytes (docs/eviction.md).
  if (isProcess && limitBytes < 320 * mib) largeSizes.length = 3;
  const valueSizes = limitBytes >= 32 * mib ? largeSizes : [4000, 16_000, 40_000, limitBytes / 64];
  return {
    limit: limit ?? drawn,
    limitBytes,
    policy: pick.chance(0.7) ? 'noeviction' : pick.of(['allkeys-lru', 'allkeys-lfu', 'allkeys-random']),
    shards: pick.of([1, 2, 4]),
    clientCount: pick.of([1, 1, 3]),
    files: pick.of(['snapshot', 'aof', 'rewritten aof'] as const),
    kinds: [...bulkKinds, ...compactKinds].filter((kind) => kind === first || pick.chance(share)),
    valueBytes: pick.of(valueSizes),
    longKeyCount: pick.of([1, 1, 8]),
  };
}

export function describePlan(plan: Plan): string {
  return (
    `${plan.limit} ${plan.limitBytes / mib}mb, ${plan.policy}, ${plan.shards} shards, ${plan.clientCount} clients, ` +
    `${plan.files}, ${plan.kinds.join(' ')} of up to ${plan.valueBytes} bytes`
  );
}
