/**
 * What the door needs from the rest of the node, so that it can be built without it in tests.
 */
import type { DoorCall } from '../commands/call/door-call.ts';
import type { Node } from '../commands/call/node.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';

export interface DoorServices {
  /** The node on which door commands work. */
  readonly node: Node;
  authenticationRequired(): boolean;
  onConnect(session: Session): void;
  onDisconnect(session: Session): void;
  /** Called when a door command has been executed in `us` microseconds. */
  onDoorCommand(session: Session, call: DoorCall, us: number): void;
  /** Returns client-query-buffer-limit in bytes. */
  queryBufferLimitBytes(): number;
  onQueryBufferLimit(session: Session): void;
  /** Whether the client owes more than client-output-buffer-limit allows. */
  outputLimitReached(session: Session): boolean;
  /** Returns the SlotInput bits of the session and command for a slot in this situation. */
  slotInput(session: Session, flags: number, situation: number): number;
  /** Returns the host:port that MOVED or ASK names. */
  endpointOf(session: Session, slot: number, answer: number): string;
  /** Resolves with how many of the keys, in database 0, are here. */
  countPresent(keys: readonly Uint8Array[]): Promise<number>;
  /** Resolves when the reply may leave of a request that is about to be sent, whose row has `awaitsFreeing`; undefined if it need not wait. */
  whenFreed(request: Request): Promise<void> | undefined;
  /** Whether more memory is in use than maxmemory allows, so that no transaction may grow. */
  isOutOfMemory(): boolean;
  /** Called before anything that has come from a client is looked at, so it has to be quick. Returns the time. */
  noteArrival(): number;
  /** Called at the beginning of each turn, so it has to be quick. */
  beforeTurn(): void;
  /** Called in each turn when the door has taken what shards have answered, so it has to be quick. */
  afterReplies(): void;
  /** Gives the main thread a client that waits for it (`Wait.main`). The main thread's own door lacks this. */
  lend?(session: Session): void;
  /** Called when a client speaks HTTP: a browser was made to send to us. */
  onForeignProtocol(session: Session): void;
}
