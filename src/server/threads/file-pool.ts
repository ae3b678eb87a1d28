/** Node's pool of threads for file calls, in which the AOFs of all shards are synced at once. */
import { hostLimits, threadsMax } from '../../base/host-limits.ts';

/** Node's own number. These stay free for other calls while syncs hang. */
const usualThreads = 4;
/** During a rewrite a shard syncs its former increment together with the new one. */
const syncsPerShard = 2;
/** A member of a group or cluster also writes its state, a probe of the disk, its copy id and its checkpoints. */
const syncsOfMember = 4;
/** Node ends the process if it cannot start the pool. So syncs get at most this share of the threads and of the address space that are allowed. */
const allowedShare = 1 / 16;
/** A thread's stack, and the area that the C library reserves for its allocations. */
const threadAddressBytes = 72 * 2 ** 20;

/** Has to come before the first asynchronous file call, with which Node starts the pool. */
export function sizeFilePool(shardCount: number, isMember: boolean): void {
  const syncCount = (shardCount === 1 ? 0 : shardCount * syncsPerShard) + (isMember ? syncsOfMember : 0);
  if (syncCount === 0) return;
  const allowed = Math.min(threadsMax(), hostLimits().addressSpaceBytes / threadAddressBytes);
  process.env.UV_THREADPOOL_SIZE ??= String(usualThreads + Math.min(syncCount, Math.floor(allowed * allowedShare)));
}
