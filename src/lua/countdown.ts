/**
 * Every turn of a loop and every call of a script counts down, and now and then looks whether the script may go on. So one
 * that does not end can be stopped, and one that takes more and more memory gets an error before the process has none left.
 */
import { getHeapStatistics } from './heap.ts';
import { asLuaError, LuaError, placeAt } from './lua-error.ts';

const turnsPerLook = 10_000;
const bytesPerTurn = 8;
const copiedBytesPerTurn = 64;
const argumentsPerCall = 32;
/** An error takes a stack trace. */
const turnsPerError = 200;
/**
 * The number of looks, or of bytes, after which the heap is measured. To ask for its size takes as long as thousands of turns,
 * unless these deal with long texts.
 */
const looksPerMeasurement = 16;
const bytesPerMeasurement = 64 * 1024 * 1024;
const longText = 16 * 1024;
const wholeText = 64 * 1024;
/** The most bytes that a script may add to its thread's memory, and the largest share of the heap's own limit. */
const heapBytesMax = 1024 * 1024 * 1024;
const heapShareMax = 0.7;

/**
 * `countdown[0]` is what is left until the next look. `countdown[1]` keeps what nobody needs from being left out, and `countdown[2]`
 * counts the calls of functions that may be called again before they end (recursion.ts), and long argument lists.
 */
export const countdown = new Int32Array([turnsPerLook, 0, 0]);
let looksLeft = looksPerMeasurement;
let hasLongTexts = false;
let bytesLeft = bytesPerMeasurement;
let lookAround: () => void = () => {};

/**
 * The least memory that the thread has had at a measurement, which is not the script's. To ask at each start would cost
 * too much, so what a script makes before its first measurement is not counted.
 */
interface Baseline {
  bytes: number;
}
const scriptBaseline: Baseline = { bytes: Infinity };
/** The memory of a library that keeps state grows over all its calls. */
const lastingBaseline: Baseline = { bytes: Infinity };
let baseline = scriptBaseline;

/** Sets what is called some hundred times a second while a script runs. It may end the script by throwing what no script can catch. */
export function onCountdown(callback: () => void, keepsState = false): void {
  lookAround = callback;
  scriptBaseline.bytes = Infinity;
  baseline = keepsState ? lastingBaseline : scriptBaseline;
  hasLongTexts = false;
}

/** Gives a script a whole countdown, so that its first look tells how much it has done. */
export function restartCountdown(): void {
  countdown[0] = turnsPerLook;
  bytesLeft = bytesPerMeasurement;
}

/**
 * Ends the countdown, so that a look comes before the script's next command. Whatever would be different in another
 * thread has to call this or `look`: a script may be replayed up to its first look (scripting/script-journal.ts).
 */
export function lookSoon(): void {
  countdown[0] = 0;
}

export function look(): void {
  countdown[0] = turnsPerLook;
  lookAround();
  if (--looksLeft > 0 && !hasLongTexts) return;
  looksLeft = looksPerMeasurement;
  measure(0);
}

/** Counts the steps of a loop of ours that may be long, as if they were turns of the script's. */
export function countSteps(steps: number): void {
  if ((countdown[0]! -= steps) < 0) look();
}

/** The same for a loop that goes through the bytes of a text: so many of them take about as long as a turn. */
export function countBytes(bytes: number): void {
  countSteps(bytes / bytesPerTurn);
}

/** The same for bytes that are only copied. */
export function countCopied(bytes: number): void {
  countSteps(Math.floor(bytes / copiedBytesPerTurn));
}

/** Arguments lie on the stack, so many of them count as further calls (scripting/stack.ts). */
export function countArguments(count: number): void {
  if (count >= argumentsPerCall) countdown[2]! += Math.floor(count / argumentsPerCall);
}

/** Returns the error that a script catches, and throws anything else again. */
export function catchError(thrown: unknown): LuaError {
  const error = asLuaError(thrown);
  if (error === undefined) throw thrown;
  // A stack overflow comes at another depth in another thread, and it may have cut a look short.
  if (thrown instanceof RangeError) lookSoon();
  else countSteps(turnsPerError);
  return error;
}

/** Has to be called before a library makes something of so many bytes: a loop of ours has no turns. */
export function charge(bytes: number): void {
  countCopied(bytes);
  bytesLeft -= bytes;
  if (bytesLeft >= 0) return;
  bytesLeft = bytesPerMeasurement;
  lookAround();
  measure(bytes);
}

/**
 * JavaScript joins texts only when somebody looks into them. Long ones are made whole at once, so that the heap shows
 * what they take.
 */
export function settled(text: string): string {
  charge(text.length);
  if (text.length >= longText) hasLongTexts = true;
  if (text.length < wholeText) return text;
  countdown[1] = text.charCodeAt(0);
  return text;
}

function measure(bytes: number): void {
  if (!isTooLarge(bytes)) return;
  // Much of it may be what earlier scripts have left. Node gives the means if it was started with --expose-gc.
  globalThis.gc?.();
  if (!isTooLarge(bytes)) return;
  throw new LuaError('not enough memory', placeAt(1));
}

/** Whether the script would have too much with `bytes` more, or the heap would come close to its limit. */
function isTooLarge(bytes: number): boolean {
  const { used_heap_size: usedBytes, external_memory: outsideBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  const safeBytes = limitBytes * heapShareMax;
  baseline.bytes = Math.min(baseline.bytes, usedBytes + outsideBytes);
  const ownBytes = usedBytes + outsideBytes - baseline.bytes;
  return ownBytes + bytes > Math.min(heapBytesMax, safeBytes) || usedBytes + bytes > safeBytes;
}
