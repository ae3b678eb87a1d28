/**
 * Tells what is next in a shard's ring, for whoever has the shard. The record of a narrow lease that has ended without the shard is stepped
 * over here, so nobody else meets one.
 */
import type { Control } from '../channel/control.ts';
import { RequestKind, requestWord } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { RunsAside } from './runs-aside.ts';

/** What a shard has to do, as its own thread sees it. */
export interface ShardWork {
  readonly requests: Ring;
  readonly aside: RunsAside;
}

/** Returns the index of the next record that concerns the shard; -1 if there is none. */
export function nextRecord(requests: Ring, control: Control): number {
  const { i32 } = requests;
  const first = requests.next();
  let index = first;
  while (index >= 0 && i32[index + requestWord.kind] === RequestKind.park && control.hasNarrowEnded(i32[index + requestWord.narrow]!)) {
    requests.advance(index);
    index = requests.next();
  }
  if (index !== first) requests.release();
  return index;
}

/**
 * Returns the next record if it is for the shard itself, now; -1 if there is none, or a lease of another shard comes before it, or the record
 * has to wait for runs set aside.
 */
export function nextToExecute({ requests, aside }: ShardWork, control: Control): number {
  const index = nextRecord(requests, control);
  return index < 0 || requests.i32[index + requestWord.kind] === RequestKind.park || aside.holdsUp(requests, index) ? -1 : index;
}

/** Whether the next record waits for runs set aside. */
export function isHeldUp({ requests, aside }: ShardWork): boolean {
  return aside.count > 0 && requests.next() >= 0 && aside.holdsUp(requests, requests.next());
}

/** Returns the next record if the shard has to wait there for the coordinator of a lease; else -1. */
export function awaitedLease({ requests, aside }: ShardWork, control: Control): number {
  const index = nextRecord(requests, control);
  return index >= 0 && requests.i32[index + requestWord.kind] === RequestKind.park && !aside.holdsUp(requests, index) ? index : -1;
}

/**
 * Decides whether a shard's own thread leaves its ring to the front door, which it does if that has reserved it and the thread `isIdle`: it
 * has woken by itself. Otherwise the door is told that it need not wait.
 */
export function leavesToDoor(shard: number, { requests }: ShardWork, control: Control, isIdle: boolean): boolean {
  if (!control.isReserved(shard)) return false;
  const index = requests.next();
  // Nothing else is done to a shard in the middle of a script.
  if (isIdle && !control.stopping && (index < 0 || requests.i32[index + requestWord.kind] !== RequestKind.begun)) return true;
  control.reserve(shard, false);
  control.wakeDoor();
  return false;
}

/**
 * Lets another thread's shard go on behind narrow leases that have ended. Its thread is woken if it has something to execute, or if a third
 * thread has the shard, which may have looked at the ring before they ended.
 */
export function letPass(shard: number, work: ShardWork, control: Control): void {
  if (!control.tryBorrow(shard)) return control.wakeShard(shard);
  work.requests.takeOver();
  work.aside.takeOver();
  return control.giveBack(shard, nextToExecute(work, control) >= 0 || work.aside.hasReady);
}
