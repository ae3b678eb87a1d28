/**
 * Log lines that supervisors, scripts and the test suites of Redis look for. Their words are those of Redis and must not change.
 * Each of the first three is logged once in a start. What a listener logs when it fails is in socket/listen-error.ts.
 */

/** The line of a start. It contains ` PID: <pid>`. */
export function startedLine(facts: { readonly mode: string; readonly port: number; readonly shardCount: number; readonly pid: number }): string {
  const { mode, port, shardCount, pid } = facts;
  return `Running mode=${mode}, port=${port}, shards=${shardCount}, PID: ${pid}`;
}

export const initializedLine = 'Server initialized';

export const readyLine = 'Ready to accept connections';

/** That line in a container. Test containers wait for it with the star that Redis puts before a notice, some also with the transport. */
export function containerReadyLine(port: number): string {
  return `* ${readyLine} ${port === 0 ? 'tls' : 'tcp'}`;
}

export function stopRequestedLine(signal: string): string {
  return `Received ${signal} scheduling shutdown...`;
}

export const stopWhileLoadingLine = 'Received shutdown signal during loading, scheduling shutdown.';

export const insistedLine = 'You insist... exiting now.';

/** Tells why a server goes on that was asked to stop, and how to end it all the same. `step` is what it could not do. */
export function goesOnLine(step: string, pid: number): string {
  return `Could not ${step}, so the server goes on and keeps the data in memory. Fix the cause and stop it again, or end it without saving: SHUTDOWN NOSAVE FORCE, or kill -9 ${pid}`;
}

/** Tells why a server ends although it has not saved. `step` is what it could not do. */
export function endsUnsavedLine(step: string): string {
  return `Could not ${step}, and waiting longer would not help, so the server exits. What its files lack is lost`;
}

export const calledOffLine = 'Shutdown manually aborted.';

export const abandonedScriptLine = 'Stopping without waiting for a busy script. Unless it ends, its writes are dropped';
export const byeLine = 'Tessera is now ready to exit, bye bye...';

/** The line for a defect of ours. The error is logged with it. */
export function faultLine(keepsData: boolean): string {
  const data = keepsData ? 'it comes back with what its append only files hold' : 'without append only files it comes back with its last snapshot, if there is one';
  return `Tessera has hit an internal error and stops. Start it again: ${data}. Please report this line as a bug.`;
}
