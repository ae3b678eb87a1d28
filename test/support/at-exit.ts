/**
 * Cleaning up when a test file is over (clean-up.ts), or when the test process ends, by itself or because it is told to (the test
 * runner ends its workers with SIGTERM). Only what is synchronous gets done.
 */
const callbacks: (() => void)[] = [];
const lastCallbacks: (() => void)[] = [];
/** What has to be awaited after each test file, before the other callbacks. */
export const fileEndings: (() => Promise<void>)[] = [];
let isHooked = false;

/** Runs `callback` once, after the test file or when this process ends. */
export function atExit(callback: () => void): void {
  if (!isHooked) hook();
  callbacks.push(callback);
}

/** Runs `callback` only when this process ends. */
export function atProcessExit(callback: () => void): void {
  if (!isHooked) hook();
  lastCallbacks.push(callback);
}

/** Runs what was asked for last first: a server starts when there is its directory, and has to end before that is removed. */
export function cleanUp(): void {
  for (const callback of callbacks.splice(0).toReversed()) callback();
}

function hook(): void {
  isHooked = true;
  process.once('exit', () => {
    callbacks.push(...lastCallbacks);
    cleanUp();
  });
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(1));
}
