/**
 * Writes the section `shards` of INFO, which only this server has: a line for each shard, door and worker. A shard's line has the heap
 * of the worker of its number. Heap figures date from the thread's last second or garbage collection; everything else is current.
 * `main_thread` and `door1`, `door2`, … repeat the lines `door` and `sockets0`, `sockets1`, …, whose names programs rely on.
 */
import { Figure } from '../../channel/door-figures.ts';
import { Reason } from '../../channel/reasons.ts';
import { Counter, queuedCounterOf, type ShardStats, waitedCounterOf } from '../../channel/shard-stats.ts';
import { counted, type InfoSource, type ShardKeys, type ShardRings } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

/** The number of microseconds in one percent of a second. */
const usPerPercent = 10_000;
const heapCounters = [
  Counter.heapUsedBytes, Counter.heapResidentBytes, Counter.bufferBytes,
  Counter.gcPauseMaxMs, Counter.gcPauseTotalMs, Counter.gcCount,
];
const heapTexts = new WeakMap<ShardStats, { readonly values: readonly number[]; readonly text: string }>();
const reasonNames = Object.entries(Reason)
  .filter(([, reason]) => reason !== Reason.none)
  .map(([name, reason]) => [name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`), reason] as const);

export function shardFields({ source, sampler, process, nowMs }: InfoContext): readonly Field[] {
  const { stats, keyspaces, links } = source.pool;
  const allHeldUs = stats[0]!.get(Counter.allHeldUs);
  const shards = stats.map((one, shard): Field => {
    const load = work(one, sampler.shardCommands[shard]!.perSecond, allHeldUs);
    return [`shard${shard}`, `${storage(keyspaces[shard]!)},${load},${rings(links[shard]!)},${heap(one)}`];
  });
  const { ofDoors } = source.doors.figures;
  const sockets = source.doors.links.map(({ connectionCount }, index): Field => {
    const figures = ofDoors[index + 1]!;
    const line = doorLine(connectionCount, figures[Figure.busyPercent]!, source.doors.stats[index]!);
    return [`sockets${index}`, `${line},running=${figures[Figure.isRunning]}`];
  });
  const workers = source.threads.workerPercents.map((percent, i): Field => [`worker${i}`, `busy_percent=${percent}`]);
  process.heap.get(nowMs);
  const busyPercent = Math.min(100, Math.round(sampler.doorWork.perSecond / usPerPercent));
  const door = doorLine(source.door.sessions.count, busyPercent, source.stats);
  const stuckCount = source.stuckShards?.shards.length ?? 0;
  const counts: Field[] = [
    ['running_doors', Math.max(1, source.doors.figures.sum(Figure.isRunning))], ['running_workers', workers.length], ['moved_clients', source.threads.movedCount],
    ['direct_commands', counted(source, Counter.directCommands)],
    ['queued_commands', counted(source, Counter.queuedCommands)],
    ['queued_by_reason', byReason(source, queuedCounterOf)],
    ['waited_by_reason', byReason(source, waitedCounterOf)],
    ['lock_waits', counted(source, Counter.lockWaits)],
    ['lock_wait_usec', Math.round(counted(source, Counter.lockWaitUs))],
    ...(stuckCount === 0 ? [] : [['stuck_shards', stuckCount] as const]),
  ];
  const doors = sockets.map(([, value], index): Field => [`door${index + 1}`, value]);
  return [...shards, ...sockets, ['door', door], ...workers, ...counts, ['main_thread', door], ...doors];
}

function doorLine(clientCount: number, busyPercent: number, stats: ShardStats): string {
  return `clients=${clientCount},busy_percent=${busyPercent},${heap(stats)}`;
}

function byReason({ stats, doors }: InfoSource, counterOf: (reason: Reason) => number): string {
  let text = '';
  for (const [name, reason] of reasonNames) {
    let count = stats.get(counterOf(reason));
    for (const ofDoor of doors.stats) count += ofDoor.get(counterOf(reason));
    text += `${text === '' ? '' : ','}${name}=${count}`;
  }
  return text;
}

function storage(keyspace: ShardKeys): string {
  let [keys, expires] = [0, 0];
  for (let db = 0; db < keyspace.databaseCount; db++) {
    keys += keyspace.keyCount(db);
    expires += keyspace.volatileCount(db);
  }
  const { usedBytes, reservedBytes } = keyspace.arena;
  return `keys=${keys},expires=${expires},used_bytes=${usedBytes},reserved_bytes=${reservedBytes}`;
}

function work(stats: ShardStats, perSecond: number, allHeldUs: number): string {
  return `commands=${stats.executedCount},batches=${stats.get(Counter.batches)},leases=${stats.leaseCount}` +
    // Programs may read these two fields. No script begins with fewer shards than it may need, so they stay 0.
    `,narrow_scripts=0,widened_scripts=0,ops_per_sec=${Math.floor(perSecond)}` +
    `,busy_percent=${stats.get(Counter.busyPercent)},held_usec=${Math.round(stats.get(Counter.heldUs) + allHeldUs)}`;
}

function rings({ requests, replies }: ShardRings): string {
  return `request_ring_bytes=${requests.filledBytes},reply_ring_bytes=${replies.filledBytes}` +
    `,ring_capacity_bytes=${requests.capacityBytes}`;
}

/** A heap's figures seldom change, so their text is kept. */
function heap(stats: ShardStats): string {
  const known = heapTexts.get(stats);
  if (known?.values.every((value, i) => value === stats.get(heapCounters[i]!)) === true) return known.text;
  const values = heapCounters.map((counter) => stats.get(counter));
  const [used, resident, buffers, longestMs, totalMs, count] = values;
  const text = [
    `heap_used_bytes=${used},heap_resident_bytes=${resident},buffer_bytes=${buffers}`,
    `gc_pause_max_ms=${longestMs!.toFixed(3)},gc_pause_total_ms=${totalMs!.toFixed(3)},gc_count=${count}`,
  ].join(',');
  heapTexts.set(stats, { values, text });
  return text;
}
