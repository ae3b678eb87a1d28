/**
 * Finds the files with which threads begin. They are in `workers/`, as sources or in the bundle. A bundled file of this depth is
 * as far from `workers/` as this file is here.
 */
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';

/** Where the shards' threads begin in the server of a test, which build.ts fills in (src/boot/quick-shard.ts). All others do without. */
declare const quickShardEntry: string;

/** Returns the address of `workers/<name>`. */
export function threadEntry(name: 'shard' | 'log' | 'snapshot' | 'archive' | 'door' | 'search' | 'load'): string {
  const isQuick = name === 'shard' && typeof quickShardEntry !== 'undefined';
  return new URL(isQuick ? quickShardEntry : `../../workers/${name}.${extension}`, import.meta.url).href;
}
