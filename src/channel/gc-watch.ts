/** Counts this thread's garbage collections and their pauses among its statistics, two turns of its event loop later, and publishes what they have left. */
import { PerformanceObserver } from 'node:perf_hooks';
import { v8 } from '../base/lazy-modules.ts';
import { Counter, type ShardStats } from './shard-stats.ts';

export function watchGarbageCollection(stats: ShardStats): void {
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      stats.add(Counter.gcCount, 1);
      stats.add(Counter.gcPauseTotalMs, duration);
      stats.set(Counter.gcPauseMaxMs, Math.max(stats.get(Counter.gcPauseMaxMs), duration));
    }
    publishHeap(stats);
  });
  observer.observe({ entryTypes: ['gc'] });
  publishHeap(stats);
}

/** Puts the size of this thread's heap among its statistics, where INFO reads it without asking the thread. */
export function publishHeap(stats: ShardStats): void {
  const heap = v8().getHeapStatistics();
  stats.set(Counter.heapUsedBytes, heap.used_heap_size);
  stats.set(Counter.heapResidentBytes, heap.total_physical_size);
  stats.set(Counter.bufferBytes, heap.external_memory);
}
