/** What a client waits for. `Waiting` begins and ends it, and finds clients by it. */
import type { Leftover } from '../../channel/leftover-slots.ts';
import type { Request } from '../../protocol/request.ts';
import type { KeyWait } from './key-wait.ts';
import { Wait } from './wait.ts';

export class WaitState {
  /** The reason why the client's next command is not taken up. */
  reason: Wait = Wait.nothing;
  /** The client's key among those that wait for this reason. */
  ticket = -1;
  /** The client's command that has to wait. */
  held: Request | undefined;
  /** The shards of the command in hand, if there was no room for it. */
  room: readonly number[] | undefined;
  /** If that was for lack of memory: the most that other queued writes may have reserved. */
  othersBytesMax: number | undefined;
  /** The number of the client's next commands whose values have been asked for. */
  prefetched = 0;
  /** Whether that holds for the command in hand. */
  isPrefetched = false;
  /** The bytes that the client had sent when its last roll call ended. */
  calledAtBytes = -1;
  /** Whether the audit log has been told of it. */
  isAudited = false;
  /** The client's wait for keys, or what is known of a command that may lead to one. */
  keys: KeyWait | undefined;
  /** A queue's worker sends the same blocking command again and again, so its copy and its timer serve the next wait too. */
  lastBlocking: Request | undefined;
  timer: { readonly atMs: number; readonly stop: () => void } | undefined;
  /** Whether the client's command, which the door executes, waits for something outside (patience.ts). */
  isPatient = false;
  /** Whether the client's transaction has the door to itself, so that nothing in it waits for others. */
  isAlone = false;
  /** Whether the client has stopped sending while it was kept waiting. It has probably gone, so no blocking command takes anything for it. */
  isAbandoned = false;
  /** The slots for which other clients' writes wait behind those of this one, which has disconnected (leftovers.ts). */
  leftoverSlots: Leftover | undefined;

  /** Whether the client's command waits for others, which CLIENT LIST and INFO call blocked. */
  get isBlocked(): boolean {
    return this.reason > Wait.command || this.isPatient;
  }
}
