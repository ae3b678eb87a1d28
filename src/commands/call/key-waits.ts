/**
 * Commands that wait for their keys, as their handlers see it. Such a command looks first whether it can be answered, and then
 * either claims its client and goes on, or has the client wait. Whoever makes one of the keys ready has the shard execute the
 * command again, about that key alone (shard/waiters.ts). Within transactions and scripts nobody waits.
 */
export interface KeyWaits {
  /**
   * Has to be called before the command answers or changes anything. Returns false if nobody waits for the answer any more: the
   * command does neither then.
   */
  claim(): boolean;
  /**
   * Makes the client wait, for ever if the timeout is 0. Returns false if the command must not wait: it answers that there is
   * nothing then. `cursor` takes the place of argument 2 if the door sends the command again.
   */
  begin(timeoutMs: number, waits: readonly KeyWait[], cursor?: number): boolean;
  /** Whether the command is that of a client who waits already. */
  readonly isServing: boolean;
  /** Ends what the client has waited for in the shards held, and looks after those who stand behind it. */
  settle(): void;
}

export interface KeyWait {
  /** The key's argument. */
  readonly key: number;
  /** The type that it has to be of. */
  readonly type: number;
  /** The command about that key alone: its arguments by their places, or as bytes. */
  readonly words: readonly (number | Uint8Array)[];
  /** The argument that is another key, to which the command writes. */
  readonly target?: number;
  /** Whether the client has to know if there is no such key any more. */
  readonly wantsAnyChange?: true;
  readonly kind?: WaitKind | undefined;
}

/**
 * Says on what it depends whether a key can serve a command. If it cannot serve one, no others of its kind are tried.
 */
export interface WaitKind {
  /** An argument by its place, or bytes. */
  readonly name: number | Uint8Array;
  /** Tells apart waits of one command with the same name. With one of many millions, the wait has no kind. */
  readonly variant: number;
  /** Whether the command competes with those of other kinds, and so must not pass them. */
  readonly keepsOrder?: true;
}

/** The waits of calls whose client never waits. */
export const noKeyWaits: KeyWaits = { claim: () => true, begin: () => false, isServing: false, settle() {} };
