/** Tells when the memory of databases that were emptied is free, which shards see to in short steps (keyspace/unlinked.ts). */
import { setTimeout as delay } from 'node:timers/promises';
import { emptiedAtOnceBytesMax } from '../keyspace/unlinked.ts';
import type { Host } from './host.ts';

const lookMs = 2;

/**
 * Resolves when the commands that are being sent have been executed, and what they have removed is freed. Returns undefined if there is so
 * little data that they free it at once, even if some more comes before them.
 */
export function whenFreed(host: Pick<Host, 'pool' | 'order'>, db?: number): Promise<void> | undefined {
  const bytes = host.pool.keyspaces.reduce((sum, { unlinked }) => sum + unlinked.flushedBytes(db), 0);
  return bytes <= emptiedAtOnceBytesMax / 2 ? undefined : awaitFreeing(host);
}

async function awaitFreeing(host: Pick<Host, 'pool' | 'order'>): Promise<void> {
  // The command is sent once the caller has returned, and the order has to come behind it.
  await Promise.resolve();
  await host.order(() => ({ order: 'hello' }));
  // Other clients may remove more all the time, so it is enough that as much is freed as waits now.
  const waiting = host.pool.keyspaces.map(({ unlinked }) => ({ unlinked, from: unlinked.freedCount, count: unlinked.pendingCount }));
  for (const { unlinked, from, count } of waiting) {
    while (unlinked.hasAny && (unlinked.freedCount - from) >>> 0 <= count) await delay(lookMs, undefined, { ref: false });
  }
  // The counts were read without the locks, so a worker may still be at the last blocks.
  await host.order(() => ({ order: 'hello' }));
}
