/** Says in words what is wrong with a node, and what to do about it. */
import type { Snapshot, ThreadFigures } from './snapshot.ts';

export interface Advice {
  /** Whether clients suffer from it now. */
  readonly isSevere: boolean;
  readonly text: string;
}

/** A thread that is busy for this share of the time has none to spare. */
const fullPercent = 90;
const nearlyFullShare = 0.9;
const lagSecondsMax = 10;

export function adviceFor(now: Snapshot): Advice[] {
  const { memory, clients, threads, files, primary, replicas } = now;
  const isFull = memory.maxBytes > 0 && memory.usedBytes >= nearlyFullShare * memory.maxBytes;
  const removes = memory.policy !== 'noeviction';
  const list: (Advice | false)[] = [
    files.isLoading && severe('The data is being loaded. Clients are answered when that is done.'),
    !files.isLogWell && severe('Writes are refused, since the append-only files cannot be written. The log of the server says why.'),
    !files.isSaveWell && mild('The last snapshot could not be written. The log of the server says why.'),
    primary !== null && !primary.isUp && severe(primary.isSyncing
      ? `This replica is taking in all data of ${primary.address}.`
      : `This replica has lost its primary ${primary.address}, so its data is getting old.`),
    isFull && !removes && severe('Memory is nearly used up, and then writes fail: raise maxmemory, or choose keys that may go by maxmemory-policy.'),
    isFull && removes && memory.evictedPerSecond > 0
      && mild('Memory is full, so keys are removed for new ones. That is fine for a cache; else raise maxmemory.'),
    clients.connected >= nearlyFullShare * clients.max && severe('There is hardly room for more clients: raise maxclients.'),
    isBusy(threads.sockets) && mild('The front doors are at their limit: raise io-threads.'),
    isBusy(threads.shards) && mild('The shards are at their limit: raise shards, or look for slow commands below.'),
    isBusy([threads.door]) && mild(`The main thread is at its limit: ${threads.sockets.length === 0 ? 'raise io-threads' : 'add nodes'}.`),
    ...replicas.map(({ address, lagSeconds }) =>
      lagSeconds > lagSecondsMax && mild(`The replica ${address} has said nothing for ${lagSeconds} seconds.`)),
  ];
  return list.filter((advice) => advice !== false);
}

function severe(text: string): Advice {
  return { isSevere: true, text };
}

function mild(text: string): Advice {
  return { isSevere: false, text };
}

/** Whether the threads are at their limit on average. A single busy one only has a client or a key that is used a lot. */
function isBusy(threads: readonly ThreadFigures[]): boolean {
  return threads.length > 0 && threads.reduce((sum, { busyPercent }) => sum + busyPercent, 0) / threads.length >= fullPercent;
}
