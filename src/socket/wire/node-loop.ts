/**
 * Node's event loop, as seen by a thread that sleeps elsewhere: tells when the loop has something to do. That is when
 * one of its descriptors is ready, a timer is due, `setImmediate` was called, or a descriptor is new, of which the loop
 * tells the kernel only in its own turn.
 *
 * To ask libuv takes two native calls. So it is only asked when a timer may be due, or when its memory shows that
 * somebody has given it work.
 */
import { type Ffi, openLoopCalls } from '../../base/ffi.ts';

/** Indexes of 32-bit words in libuv's uv_loop_t, the same in all versions 1.x. */
const [descriptorWord, pendingWord, newWatchersWord] = [16, 18, 22];
/** These count back from the loop's time, which lies behind locks whose sizes depend on the platform. */
const [closingWordsBack, idleWordsBack, timerCountWordsBack] = [46, 32, 2];
const [timeWordMin, timeWordMax] = [120, 160];
/** The longest sleep without a look at the loop's timers. */
const sleepMsMax = 1000;

/** Runs what `process.nextTick` and promises have left, which Node would do behind each of its own callbacks. */
type RunTicks = () => void;

export class NodeLoop {
  /** Becomes readable when the loop has something to do. */
  readonly descriptor: number;
  /** Whether the kernel has been asked to tell of `descriptor`. */
  isWatched = false;
  readonly runPromises: RunTicks;
  /** The uptime until which the loop may be left alone. */
  dueMs = 0;
  readonly #address: bigint;
  readonly #calls: ReturnType<typeof openLoopCalls>;
  readonly #words: Int32Array;
  readonly #timeWord: number;
  /** The lower half of the loop's address. An empty list points at itself. */
  readonly #addressLow: number;
  /** The number of timers that had been started when libuv was last asked. */
  #timerCount = 0;
  #isReady = false;
  /** When the timer that was set last wakes this thread. */
  #timerAtMs = Infinity;

  /** Throws if this version of Node is not as expected. */
  constructor(ffi: Ffi) {
    this.#calls = openLoopCalls(ffi);
    this.#address = ffi.getCurrentEventLoop();
    this.#addressLow = Number(BigInt.asIntN(32, this.#address));
    this.descriptor = this.#calls.uv_backend_fd(this.#address);
    const memory = ffi.toArrayBuffer(this.#address, timeWordMax * 4, false);
    this.#words = new Int32Array(memory);
    this.#timeWord = 2 * new BigUint64Array(memory).indexOf(this.#calls.uv_now(this.#address), timeWordMin / 2);
    const { _tickCallback: runTicks } = process as unknown as { readonly _tickCallback?: RunTicks };
    if (runTicks === undefined || this.#words[descriptorWord] !== this.descriptor || !this.#showsImmediates()) {
      throw new Error(`Node ${process.version} has another event loop than expected`);
    }
    this.runPromises = runTicks;
  }

  /** Called when `descriptor` is readable. */
  wake(): void {
    this.#isReady = true;
    this.isWatched = false;
  }

  /** Called when the timer has rung that was set last, or an earlier one. */
  ring(): void {
    this.#timerAtMs = Infinity;
  }

  /**
   * Has to be called where `setImmediate` has led to. Node stops asking for the next turn of its loop only after that,
   * or when the last callback that waits is called off.
   */
  begin(): void {
    clearImmediate(setImmediate(doNothing));
    this.dueMs = 0;
  }

  /** Whether the loop has to have its turn now. `turn.readAtMs` is a recent uptime. */
  hasWork(turn: { readonly readAtMs: number }): boolean {
    // The loop counts whole milliseconds, so a timer may be due up to one earlier.
    if (!this.#isReady && turn.readAtMs < this.dueMs - 1 && this.#isUntouched()) return false;
    this.#calls.uv_update_time(this.#address);
    const timeoutMs = this.#calls.uv_backend_timeout(this.#address);
    const hasWork = this.#isReady || timeoutMs === 0 || this.#linkOf(newWatchersWord) !== 0;
    this.#isReady = false;
    this.#timerCount = this.#words[this.#timeWord - timerCountWordsBack]!;
    this.dueMs = performance.now() + (timeoutMs < 0 ? sleepMsMax : Math.min(timeoutMs, sleepMsMax));
    return hasWork;
  }

  /** Whether a timer has to be set before this thread sleeps, to wake it at `dueMs`. */
  needsTimer(): boolean {
    if (this.#timerAtMs <= this.dueMs + 1) return false;
    this.#timerAtMs = this.dueMs;
    return true;
  }

  /** Whether nobody has started a timer, closed a handle, or added to the lists that libuv's timeout depends on. */
  #isUntouched(): boolean {
    const words = this.#words;
    const timeWord = this.#timeWord;
    const links = this.#linkOf(pendingWord) | this.#linkOf(newWatchersWord) | this.#linkOf(timeWord - idleWordsBack);
    const closing = words[timeWord - closingWordsBack]!;
    return (links | closing) === 0 && words[timeWord - timerCountWordsBack] === this.#timerCount;
  }

  /** Returns 0 if the list at a word is empty. */
  #linkOf(word: number): number {
    return this.#words[word]! ^ (this.#addressLow + word * 4);
  }

  /** Checks the words that count back from the time: `setImmediate` starts an idle handle. */
  #showsImmediates(): boolean {
    if (this.#timeWord < 0) return false;
    const idleWord = this.#timeWord - idleWordsBack;
    const immediate = setImmediate(doNothing);
    const isListed = this.#linkOf(idleWord) !== 0 && this.#words[idleWord] === this.#words[idleWord + 2];
    clearImmediate(immediate);
    return isListed;
  }
}

function doNothing(): void {
  // Nothing is to be done.
}
