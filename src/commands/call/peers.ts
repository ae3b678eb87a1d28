/** The primaries of the cluster, for commands that the main thread answers for all of them. */

export interface Primary {
  /** `host:port`. */
  readonly address: string;
  readonly isSelf: boolean;
  /** The slots that it owns, as far as this node knows. */
  readonly ranges: readonly { readonly start: number; readonly end: number }[];
}

/**
 * A question whose slots have moved is asked so often, after a wait of this step times the number of attempts so far.
 */
export const [attemptsMax, retryStepMs] = [8, 50];

/** Returns the text by which nodes compare their views of a node's slots. A replica has none. */
export function slotsOf(primary: Primary | undefined): string {
  return (primary?.ranges ?? []).map(({ start, end }) => `${start}-${end}`).join(' ');
}

export interface Peers {
  /** In the order of their first slots, with those that have none last. Empty without cluster mode. */
  readonly primaries: readonly Primary[];
  /** Whether a slot has no owner, though `cluster-require-full-coverage` asks for one. */
  readonly lacksSlots: boolean;
  /** Whether MIGRATE has begun to move an open slot to or from this node. A query could then miss or double a key. */
  readonly hasMovingKeys: boolean;
  /**
   * Sends a command whose reply is a string. A character is a byte. Resolves with an error, in words for a client, if the node refuses the
   * command, cannot be reached, or does not answer within `timeoutMs`. With 0 it is waited for until the cluster suspects it.
   * `signal` closes the connection.
   */
  call(primary: Primary, words: readonly string[], timeoutMs: number, signal?: AbortSignal): Promise<{ readonly reply: string } | { readonly error: string }>;
}
