/** The values of maxmemory-policy: which keys may be removed when memory is full, and which of them first. */

/**
 * The keys that are removed first: the least recently used, the least frequently used, the least recently modified, those that
 * expire next, or random ones.
 */
export type EvictionOrder = 'lru' | 'lfu' | 'lrm' | 'ttl' | 'random';

export interface EvictionPolicy {
  readonly name: string;
  /** The order of removal; undefined if no key may be removed. */
  readonly order: EvictionOrder | undefined;
  /** Whether only keys with an expiry may be removed. */
  readonly onlyVolatile: boolean;
}

/** All policies. Shards know theirs by its index here, and use the first one until they are told. */
export const evictionPolicies: readonly EvictionPolicy[] = [
  { name: 'noeviction', order: undefined, onlyVolatile: false },
  { name: 'volatile-lru', order: 'lru', onlyVolatile: true },
  { name: 'volatile-lfu', order: 'lfu', onlyVolatile: true },
  { name: 'volatile-random', order: 'random', onlyVolatile: true },
  { name: 'volatile-ttl', order: 'ttl', onlyVolatile: true },
  { name: 'volatile-lrm', order: 'lrm', onlyVolatile: true },
  { name: 'allkeys-lru', order: 'lru', onlyVolatile: false },
  { name: 'allkeys-lfu', order: 'lfu', onlyVolatile: false },
  { name: 'allkeys-random', order: 'random', onlyVolatile: false },
  { name: 'allkeys-lrm', order: 'lrm', onlyVolatile: false },
];

/** Only the databases below this one can have a limit and a policy of their own. */
export const limitedDatabasesMax = 1024;
