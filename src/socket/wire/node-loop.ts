/**
 * Node's event loop, as seen by a thread that sleeps elsewhere: tells when the loop has something to do. That is when one of its
 * descriptors is ready, a timer is due, `setImmediate` was called, or a descriptor is new, of which the loop tells the kernel only
 * in its own turn.
 */
import { performance } from 'node:perf_hooks';
import { type Ffi, openLoopCalls } from '../../base/ffi.ts';

/** Offsets within libuv's uv_loop_t, the same in all versions 1.x. */
const descriptorOffset = 64;
const newWatchersOffset = 88;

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
  readonly #address: bigint;
  readonly #calls: ReturnType<typeof openLoopCalls>;
  /** The first pointer of the list of new descriptors, which points at itself while the list is empty. */
  readonly #newWatchers: Int32Array;
  readonly #emptyListLow: number;
  #isReady = false;
  /** How long the loop may be left alone. */
  dueMs = 0;
  /** When the timer that was set last wakes this thread. */
  #timerAtMs = Infinity;

  /** Throws if this version of Node is not as expected. */
  constructor(ffi: Ffi) {
    this.#calls = openLoopCalls(ffi);
    this.#address = ffi.getCurrentEventLoop();
    this.descriptor = this.#calls.uv_backend_fd(this.#address);
    const { _tickCallback: runTicks } = process as unknown as { readonly _tickCallback?: RunTicks };
    if (runTicks === undefined || ffi.getInt32(this.#address, descriptorOffset) !== this.descriptor) {
      throw new Error(`Node ${process.version} has another event loop than expected`);
    }
    this.runPromises = runTicks;
    const listAddress = this.#address + BigInt(newWatchersOffset);
    this.#newWatchers = new Int32Array(ffi.toArrayBuffer(listAddress, 8, false));
    this.#emptyListLow = Number(BigInt.asIntN(32, listAddress));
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

  /** Tells the loop the time, by which it judges its timers. */
  noteTime(): void {
    this.#calls.uv_update_time(this.#address);
  }

  /**
   * Has to be called where `setImmediate` has led to. Node stops asking for the next turn of its loop only after that, or when
   * the last callback that waits is called off.
   */
  begin(): void {
    clearImmediate(setImmediate(doNothing));
  }

  /** Whether the loop has to have its turn now. */
  hasWork(): boolean {
    const dueMs = this.#calls.uv_backend_timeout(this.#address);
    this.dueMs = dueMs < 0 ? sleepMsMax : Math.min(dueMs, sleepMsMax);
    if (!this.#isReady && dueMs !== 0 && this.#newWatchers[0] === this.#emptyListLow) return false;
    this.#isReady = false;
    this.dueMs = 0;
    return true;
  }

  /** Whether a timer has to be set before this thread sleeps, to wake it after `dueMs`. */
  needsTimer(): boolean {
    const atMs = performance.now() + this.dueMs;
    if (this.#timerAtMs <= atMs + 1) return false;
    this.#timerAtMs = atMs;
    return true;
  }
}

function doNothing(): void {
  // Nothing is to be done.
}
