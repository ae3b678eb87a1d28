/** Work that yields every few microseconds, so that the scheduler can interrupt it. */
export type Steps<Result = void> = Generator<void, Result, void>;
