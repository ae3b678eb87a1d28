/**
 * Where a node's threads block, and the one order of what they wait for (docs/internals/waits.md).
 *
 * Whoever ends a wait needs only things of a higher rank to do so, and a thread waits only for things that rank above
 * all that it holds. So no threads wait for each other in a circle. Room is made by doors, which may be waiting for room
 * or for a door themselves. They therefore go on making it while they sleep.
 */
import { assert } from './assert.ts';

/** What a thread waits for, by rank. */
export const Sleep = {
  /** A worker has nothing to do. */
  work: 1,
  /** A worker waits for the main thread's answer, or for a door's message. */
  message: 2,
  /** The main thread waits for a door's answer. */
  door: 3,
  /** Room in a ring or a log that a door reads. */
  room: 4,
  /** Room in the log of a file or a snapshot. Its reader needs nothing of doors and workers but their writes to files. */
  logRoom: 5,
  /** The counter of places (channel/place-counter.ts). */
  counter: 6,
  /** The files are changing hands between the log thread and those that execute. */
  files: 7,
  /** A lock whose holder waits for nothing. */
  shortLock: 8,
} as const;
export type Sleep = (typeof Sleep)[keyof typeof Sleep];

/**
 * The words that a thread publishes of itself. `state` is 0 without a thread, `awake`, or a Sleep. `served` counts the
 * sleeps after which it had the room or the answer that it waited for.
 */
export const StateWord = { state: 0, beats: 1, served: 2 } as const;
export const awake = -1;

export interface Sleeper {
  readonly role: 'main' | 'door' | 'worker';
  /** In shared memory. */
  readonly words: Int32Array;
  /** Passes on what the thread owes to others, before a sleep that may be long. */
  handOn(): void;
  /** Empties the rings and logs that the thread reads. A worker reads none. */
  makeRoom?(): void;
}

/** A thread that waits for more than work wakes at least this often, and so shows that it is alive. */
const sleepMsMax = 100;

let sleeper: Sleeper | undefined = undefined;
/** The highest rank among the things that this thread holds; 0 for none. */
let heldRank = 0;

/** Names the door or worker that this thread is from now on; undefined at its end. */
export function setSleeper(next: Sleeper | undefined): void {
  if (sleeper !== undefined) sleeper.words[StateWord.state] = 0;
  sleeper = next;
  if (next !== undefined) next.words[StateWord.state] = awake;
}

/** Shows that the thread is between two pieces of work. */
export function noteAlive(): void {
  if (sleeper !== undefined) sleeper.words[StateWord.beats]! += 1;
}

/** Has to be called before the counter or a short lock is taken. Returns what `noteReleased` needs. */
export function noteHeld(rank: Sleep): number {
  const before = heldRank;
  assert(before !== Sleep.shortLock, 'the holder of a short lock takes no other lock');
  heldRank = rank;
  return before;
}

export function noteReleased(rankBefore: number): void {
  heldRank = rankBefore;
}

/** Sleeps while a word has a value, for a tenth of a second at most unless for work. The caller has to look at its condition again. */
export function sleep(kind: Sleep, words: Int32Array, word: number, value: number, timeoutMs = sleepMsMax): void {
  const sleepMs = kind === Sleep.work ? timeoutMs : Math.min(timeoutMs, sleepMsMax);
  if (sleeper === undefined) return void Atomics.wait(words, word, value, sleepMs);
  const mayBeLong = kind > Sleep.work && kind < Sleep.counter;
  if (mayBeLong) sleeper.handOn();
  assertOrder(kind, sleeper);
  noteAlive();
  sleeper.words[StateWord.state] = kind;
  const outcome = Atomics.wait(words, word, value, sleepMs);
  sleeper.words[StateWord.state] = awake;
  if (mayBeLong && Atomics.load(words, word) !== value) sleeper.words[StateWord.served]! += 1;
  if (mayBeLong && outcome === 'timed-out') sleeper.makeRoom?.();
  return undefined;
}

/** Sleeps for the lock that `noteHeld` has just been told of. */
export function sleepForLock(words: Int32Array, word: number, value: number): void {
  sleep(heldRank as Sleep, words, word, value);
}

function assertOrder(kind: Sleep, { role }: Sleeper): void {
  // A lock counts as held while its taker waits for it.
  assert(kind >= heldRank, 'a thread waits only for what ranks above all that it holds');
  assert(kind > Sleep.message || role === 'worker', 'no door waits for a worker or for the main thread to answer');
  assert(kind !== Sleep.door || role === 'main', 'only the main thread waits for a door to answer');
}
