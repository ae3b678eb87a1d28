/** The end of the door: no further command is taken up, what was taken up is answered, then the connections close. */
import { setTimeout as delay } from 'node:timers/promises';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { Door } from './door.ts';
import { invalidateBeforeClose } from './clients/last-invalidation.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';

/** The milliseconds that the end of the node waits for clients to take their last replies. */
const closingMs = 500;
/** The number of blocked commands that are withdrawn at once, each of which may take a connection. */
const withdrawnCountMax = 32;
const withdrawAgainMs = 10;

/**
 * Takes up no command of any client from here on: neither what is still to be read, nor what has had to wait, nor what new clients
 * send. So nothing can change behind the last that replicas are sent. What has begun goes on. Replicas are still listened to, since
 * they tell how far they are.
 */
export function endCommands(door: Door): void {
  door.pause.begin('stop', Infinity, false);
  door.sessions.close();
  for (const session of door.sessions) door.resume(session);
}

/** Resolves once every command that any door has taken up has been executed and answered. */
export async function answerAll(isSomeAnswering: () => boolean): Promise<void> {
  while (isSomeAnswering()) await delay(1);
}

export function isAnswering(door: Door): boolean {
  return door.alone.session !== undefined || [...door.sessions].some(isOwed);
}

/**
 * Ends the commands that block on other nodes, where they could still take an element, and resolves when the outcome of each has come.
 * It asks repeatedly, since a command may not have arrived there yet.
 */
export async function withdrawBlocked(door: Door): Promise<void> {
  const waiting = door.waiting.for(Wait.remote);
  while (waiting.size > 0) {
    const sessions = [...waiting];
    while (sessions.length > 0) {
      await Promise.all(sessions.splice(0, withdrawnCountMax).flatMap(({ replies }) => replies.forwarded?.blocked?.withdraw() ?? []));
    }
    await delay(withdrawAgainMs);
  }
}

/** Closes all connections once their replies are out, or those of clients that do not read after a moment. */
export async function closeAll(door: Door): Promise<void> {
  for (const session of door.sessions) {
    session.closing = true;
    invalidateBeforeClose(session);
    session.connection.closeAfterFlush();
  }
  const deadlineMs = door.clock.uptimeMs() + closingMs;
  while (door.clock.uptimeMs() < deadlineMs && [...door.sessions].some(owesReplies)) await delay(1);
  for (const session of door.sessions) session.connection.closeNow();
}

/** Whether a command of the client is under way. Clients that wait for keys are answered no more. */
function isOwed({ replies, wait: { reason }, lastCommand }: Session): boolean {
  const isWriting = reason === Wait.command && lastCommand >= 0 && (flagsOf[lastCommand]! & CommandFlag.write) !== 0;
  return isWriting || (!replies.isSettled && reason !== Wait.keys && reason !== Wait.remote);
}

function owesReplies({ connection }: Session): boolean {
  return connection.output.pendingBytes > 0;
}
