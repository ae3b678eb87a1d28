/** Ends the query of a client that has disconnected. */
import { callAt } from '../../../base/clock.ts';
import type { DoorCall } from '../../../commands/call/door-call.ts';
import type { SearchNode } from '../node.ts';
import { SearchError } from '../search-error.ts';

/** A client that has closed only its sending side looks the same, and still gets what takes less than this. */
const checkIntervalMs = 1000;

/** Calls `query` with a node whose signal is aborted if the client goes before the query has ended. */
export async function whileConnected<Result>({ server, session }: DoorCall, query: (node: SearchNode) => Promise<Result>): Promise<Result> {
  const { clock, indexes } = server;
  const { connection } = session;
  const controller = new AbortController();
  const check = (): void => {
    if (connection.isClosed || session.ended) controller.abort(new SearchError('ERR The query was ended because its client has closed the connection'));
    else stopChecking = callAt(clock, clock.now() + checkIntervalMs, check);
  };
  let stopChecking = callAt(clock, clock.now() + checkIntervalMs, check);
  try {
    return await query({ indexes, signal: controller.signal });
  } finally {
    stopChecking();
  }
}

/** Waits for `outcome`, and calls `cancel` if the signal is aborted before that. */
export async function cancelledBy<Value>(signal: AbortSignal | undefined, outcome: Promise<Value>, cancel: () => void): Promise<Value> {
  if (signal?.aborted === true) cancel();
  signal?.addEventListener('abort', cancel);
  try {
    return await outcome;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}
