/**
 * Assertions guard our own invariants; a client's mistake is an error reply instead.
 * A failed assertion stops the thread: going on would mean serving or saving corrupt data.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Whether the invariants are checked too that would cost time for each command: `if (assertsAll) assert(...)`. Our tests and the simulator turn it on.
 * What holds for a batch, a round or an election is always checked.
 */
export const assertsAll: boolean = process.env['TESSERA_ASSERT_ALL'] === 'yes';

/** Throws InvariantError unless `condition` holds. `invariant` says in words what must be true. */
export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new InvariantError(invariant);
}

/** Whether an error comes from a defect of ours. What the system or a library refuses has a code, and other errors are texts for users. */
export function isDefect(error: unknown): boolean {
  const isOurs = error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
  return error instanceof InvariantError || (isOurs && !('code' in error));
}
