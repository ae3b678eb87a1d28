/** A lock in one word of shared memory, for work that takes microseconds. A thread spins for it a little, and then sleeps. */
import { assert } from '../base/assert.ts';
import { noteHeld, noteReleased, Sleep, sleepForLock } from '../base/sleep.ts';

const [free, held, contended] = [0, 1, 2];
/** The lock is held for less time than a sleep takes, unless its holder loses the processor. */
const spinsMax = 100;

/** The caller has told `noteHeld` of the lock's rank. */
export function lock(words: Int32Array, word: number): void {
  if (Atomics.compareExchange(words, word, free, held) === free) return;
  for (let spins = 0; spins < spinsMax; spins++) {
    Atomics.pause();
    // Reading first leaves the cache line with the holder.
    if (Atomics.load(words, word) === free && Atomics.compareExchange(words, word, free, held) === free) return;
  }
  // Rare: a thread sleeps for a lock whose holder is preempted.
  while (Atomics.exchange(words, word, contended) !== free) sleepForLock(words, word, contended);
}

export function unlock(words: Int32Array, word: number): void {
  const before = Atomics.exchange(words, word, free);
  assert(before !== free, 'only a lock that is held is unlocked');
  if (before === contended) Atomics.notify(words, word, 1);
}

export function locked<Result>(words: Int32Array, word: number, work: () => Result): Result {
  const rankBefore = noteHeld(Sleep.shortLock);
  lock(words, word);
  try {
    return work();
  } finally {
    noteReleased(rankBefore);
    unlock(words, word);
  }
}
