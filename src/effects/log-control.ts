/**
 * The control block that the log thread shares with the door and all shards: its sleep, its fsync
 * policy, its stop, its error, and who writes the files.
 *
 *   int32 word   0   wake: the log thread sleeps on it        1   1 while the log thread sleeps
 *               16   errno of the write or fsync that fails, 0 = fine
 *               17   fsync policy (see FsyncPolicy)          18   1 = drain, fsync and end
 *               19   1 once the log thread has ended
 *               20   the second since 1970 that logs tell, 0 = none   21   syncs that took too long
 *               22   errno of what keeps the files from holding what is in memory, 0 = they do
 *               23   1 while a restart would take the files for all that replies have shown
 *               24   1 while a timer or a replica's answer will wake the main thread, so that the stream need not
 *               25   errno of a failed sync after which a file may have a hole, 0 = none
 *               26   how often a sync of all files has been asked for
 *               27   1 while writes to the files are slow (write-timer.ts)
 *               32…  file-keeper.ts
 */
import { readAfterAtomic } from '../channel/memory-order.ts';
import { FileKeeper } from './file-keeper.ts';

export const FsyncPolicy = { no: 0, everysec: 1, always: 2 } as const;
export type FsyncPolicyName = keyof typeof FsyncPolicy;

const wakeWord = 0;
const sleepingWord = 1;
const errorWord = 16;
const policyWord = 17;
const stopWord = 18;
const endedWord = 19;
const secondWord = 20;
const slowSyncsWord = 21;
const staleWord = 22;
const trustedWord = 23;
const polledWord = 24;
const holeWord = 25;
const syncRequestsWord = 26;
const slowWritesWord = 27;
const firstKeeperWord = 32;
const wordCount = firstKeeperWord + FileKeeper.wordCount;

export class LogControl {
  readonly buffer: SharedArrayBuffer;
  readonly keeper: FileKeeper;
  readonly #words: Int32Array;

  static create(policy: FsyncPolicyName = 'everysec'): LogControl {
    const control = new LogControl(new SharedArrayBuffer(wordCount * 4));
    control.setPolicy(policy);
    return control;
  }

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#words = new Int32Array(buffer);
    this.keeper = new FileKeeper(this.#words.subarray(firstKeeperWord));
  }

  /** errno of what keeps the log thread from writing or syncing; 0 = fine. Any thread may ask. */
  get error(): number {
    return Atomics.load(this.#words, errorWord);
  }

  setError(errno: number): void {
    Atomics.store(this.#words, errorWord, errno);
  }

  /**
   * errno of what keeps the files from being begun anew, after the data has changed in another way than by commands; 0 = they hold what is in
   * memory.
   */
  get staleError(): number {
    return Atomics.load(this.#words, staleWord);
  }

  setStale(errno: number): void {
    Atomics.store(this.#words, staleWord, errno);
  }

  /** errno of a failed sync whose bytes the log thread cannot write again, so that the files have to be rewritten; 0 = none. */
  get holeError(): number {
    return Atomics.load(this.#words, holeWord);
  }

  setHoleError(errno: number): void {
    Atomics.store(this.#words, holeWord, errno);
  }

  /** errno of the reason for which writes are refused; 0 = none. */
  get refusal(): number {
    return this.error || this.staleError;
  }

  /** Whether there is a `refusal`, for the holder of a shard's lock (channel/memory-order.ts). */
  get hasRefusal(): boolean {
    return (this.#words[errorWord]! | this.#words[staleWord]!) !== 0;
  }

  /** Whether the node would count as in sync after a restart (server/replication/copy.ts). No reply may show what the files lack then. */
  get areFilesTrusted(): boolean {
    return Atomics.load(this.#words, trustedWord) === 1;
  }

  setFilesTrusted(areTrusted: boolean): void {
    Atomics.store(this.#words, trustedWord, Number(areTrusted));
  }

  get isStreamPolled(): boolean {
    return Atomics.load(this.#words, polledWord) === 1;
  }

  setStreamPolled(isPolled: boolean): void {
    Atomics.store(this.#words, polledWord, Number(isPolled));
  }

  get areWritesSlow(): boolean {
    return Atomics.load(this.#words, slowWritesWord) === 1;
  }

  setWritesSlow(areSlow: boolean): void {
    Atomics.store(this.#words, slowWritesWord, Number(areSlow));
  }

  get policy(): FsyncPolicyName {
    const policy = readAfterAtomic(this.#words, policyWord);
    return policy === FsyncPolicy.always ? 'always' : policy === FsyncPolicy.everysec ? 'everysec' : 'no';
  }

  /** Takes effect in the log thread's next round. */
  setPolicy(policy: FsyncPolicyName): void {
    Atomics.store(this.#words, policyWord, FsyncPolicy[policy]);
    this.interrupt();
  }

  /** Has all that is published synced now, whatever the policy is. No reply waits for that. */
  requestSync(): void {
    Atomics.add(this.#words, syncRequestsWord, 1);
    this.interrupt();
  }

  get syncRequestCount(): number {
    return Atomics.load(this.#words, syncRequestsWord);
  }

  /** Writers tell it in files when it has changed; 0 where they do not. */
  get second(): number {
    return this.#words[secondWord]!;
  }

  /** Returns false, and changes nothing, if another thread has replaced `former` meanwhile. */
  setSecond(second: number, former = this.second): boolean {
    return Atomics.compareExchange(this.#words, secondWord, former, second) === former;
  }

  /** How many syncs took so long that Redis would no longer have waited for them with its next write. */
  get slowSyncCount(): number {
    return Atomics.load(this.#words, slowSyncsWord);
  }

  noteSlowSync(): void {
    Atomics.add(this.#words, slowSyncsWord, 1);
  }

  /** Asks the log thread to write and sync all that is published, and to end. */
  stop(): void {
    Atomics.store(this.#words, stopWord, 1);
    this.interrupt();
  }

  get stopping(): boolean {
    return Atomics.load(this.#words, stopWord) === 1;
  }

  get ended(): boolean {
    return Atomics.load(this.#words, endedWord) === 1;
  }

  markEnded(): void {
    Atomics.store(this.#words, endedWord, 1);
    Atomics.notify(this.#words, endedWord);
  }

  /** Wakes the log thread if it sleeps; called after something has been left to it. */
  wake(): void {
    if (Atomics.load(this.#words, sleepingWord) === 0) return;
    if (Atomics.exchange(this.#words, sleepingWord, 0) === 0) return;
    this.interrupt();
  }

  /** Wakes the log thread from its sleep; called when someone waits for it. */
  interrupt(): void {
    Atomics.add(this.#words, wakeWord, 1);
    Atomics.notify(this.#words, wakeWord);
  }

  /** The log thread's sleep until it is woken, unless `hasWork` says otherwise once it is announced. Its event loop goes on. */
  async sleep(hasWork: () => boolean): Promise<void> {
    const seen = Atomics.load(this.#words, wakeWord);
    Atomics.store(this.#words, sleepingWord, 1);
    const outcome = hasWork() ? undefined : Atomics.waitAsync(this.#words, wakeWord, seen);
    // The ends of syncs are heard of only in a turn of the event loop.
    await (outcome?.async === true ? outcome.value : new Promise((resolve) => { setImmediate(resolve); }));
    Atomics.store(this.#words, sleepingWord, 0);
  }
}
