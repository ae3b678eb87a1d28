/**
 * What the door needs from the rest of the node, so that it can be built without it in tests.
 */
import type { AnyDoorCall } from '../commands/call/door-call.ts';
import type { AnyDoorNode, Node } from '../commands/call/node.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import type { DoorAudit } from './door-audit.ts';

/** The main thread, as a door in a thread of its own needs it. */
export interface MainThread {
  /** Has it execute a client's command. The client waits (`Wait.command`) until the reply has come. */
  execute(session: Session, request: Request): void;
  /** Asks it for the node, for a client's transaction. `Door.grant` is called in the end. */
  askToBeAlone(session: Session): void;
  endAlone(session: Session): void;
  /** Gives back a position that the door has done with. */
  free(position: number): void;
}

export interface DoorServices {
  readonly node: AnyDoorNode;
  /** Defined in the main thread's door, for the commands that only it executes. */
  readonly wholeNode?: Node | undefined;
  /** Undefined in the main thread's own door. */
  readonly main?: MainThread | undefined;
  /** Undefined while there is no audit log. */
  readonly audit?: DoorAudit | undefined;
  authenticationRequired(): boolean;
  onConnect(session: Session): void;
  onDisconnect(session: Session): void;
  /** Called when a door command has been executed in `us` microseconds. */
  onDoorCommand(session: Session, call: AnyDoorCall, us: number): void;
  /** Called when a command that has waited for keys is answered, which has taken `ns` nanoseconds. */
  onWaitEnd(session: Session, request: Request, ns: number): void;
  /** Returns client-query-buffer-limit in bytes. */
  queryBufferLimitBytes(): number;
  onQueryBufferLimit(session: Session): void;
  /** Stops reading from clients if their buffers are about to fill the process. */
  checkMemory(): void;
  /** Whether the client owes more than client-output-buffer-limit allows. */
  outputLimitReached(session: Session): boolean;
  /** Returns the host:port that MOVED or ASK names. */
  endpointOf(session: Session, slot: number, answer: number): string;
  /** Resolves with how many of the keys, in database 0, are here. */
  countPresent(keys: readonly Uint8Array[]): Promise<number>;
  /**
   * Resolves when the reply may leave of a request that is about to be sent, whose row has `awaitsFreeing`; undefined
   * if it need not wait. With save points, FLUSHALL also waits for its snapshot.
   */
  whenFreed(request: Request, db: number): Promise<void> | undefined;
  /** Whether more memory is in use than maxmemory allows, so that no transaction may grow. */
  isOutOfMemory(): boolean;
  /**
   * Called before anything that has come from a client is looked at, so it has to be quick. Returns the time, for which
   * the caller may have read the uptime.
   */
  noteArrival(uptimeMs?: number): number;
  /** Called at the beginning of each turn, so it has to be quick. */
  beforeTurn(): void;
  /** Called in each turn when the door has taken what shards have answered, so it has to be quick. */
  afterReplies(): void;
  /** Called when the situations of slots have changed. */
  onSlots(): void;
  /** Has the monitors of all doors shown these lines without a place in the sequence. */
  showAtOnce(lines: string): void;
  /** Called when a client speaks HTTP: a browser was made to send to us. */
  onForeignProtocol(session: Session): void;
}
