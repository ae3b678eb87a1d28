/** Ends the query of a client that has disconnected. */
import { callAt } from '../../../base/clock.ts';
import type { DoorCall } from '../../../commands/call/door-call.ts';
import { SearchError } from '../search-error.ts';

/** A client that has closed only its sending side looks the same, and still gets what takes less than this. */
const checkIntervalMs = 1000;

/** Calls `query` with a signal that is aborted if the client goes before the query has ended. */
export async function whileConnected<Result>({ server, session }: DoorCall, query: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
  const { clock } = server;
  const { connection } = session;
  const controller = new AbortController();
  const check = (): void => {
    if (connection.isClosed || session.ended) controller.abort(new SearchError('ERR The query was ended because its client has closed the connection'));
    else stopChecking = callAt(clock, clock.now() + checkIntervalMs, check);
  };
  let stopChecking = callAt(clock, clock.now() + checkIntervalMs, check);
  try {
    return await query(controller.signal);
  } finally {
    stopChecking();
  }
}
