/**
 * Executes the commands that another node sends about its data, as a client within the process. They go to the shards like all
 * commands and, through their effects, into the logs. But nothing expires while they execute, and their slots need not be this
 * node's.
 */
import type { Socket } from 'node:net';
import type { Door } from '../../../door/door.ts';
import type { Session } from '../../../door/clients/session.ts';
import { addressesOf } from '../../../socket/peer-address.ts';
import { PieceRequest } from '../../replication/piece-request.ts';
import type { Routing } from '../../replication/routing.ts';
import type { SocketAddress } from '../../doors/reply-sink.ts';
import { ReplayConnection } from './replay-connection.ts';

/** How the answer to a write begins that was not executed because the logs cannot be written. */
const unsaved = 'MISCONF ';
const shardsPollMs = 100;

export class ReplayClient {
  readonly #door: Door;
  readonly #session: Session;
  readonly #connection: ReplayConnection;
  readonly #piece = new PieceRequest();
  /** The text of the first error that ends the feeding. */
  #failure = '';
  /** Called when the client is closed, by whomever. */
  onClose: () => void = () => {};
  #done: (() => void) | undefined;

  /**
   * Calls `onError`, if it is given, with each error reply, including those within transactions. Failing commands do not end the
   * feeding then, except for those that are refused because nothing can be saved. `primary` is the connection over which the commands come
   * if they are the stream of this node's primary: CLIENT LIST shows it.
   */
  constructor(door: Door, onError?: (error: Error) => void, primary?: SocketAddress) {
    this.#door = door;
    const addresses = addressesOf({ ...primary } as Socket, primary === undefined ? 'unix' : 'tcp', 'internal');
    const connection = (this.#connection = new ReplayConnection(addresses, {
      isAnswered: () => session.replies.isSettled && !session.wait.isAlone,
      onError: (error) => {
        if (onError !== undefined && !error.message.startsWith(unsaved)) onError(error);
        else this.#failure ||= error.message;
      },
      onProgress: () => this.#look(),
      onClose: () => this.onClose(),
    }));
    const session: Session = door.sessions.openInternal(connection, Math.floor(door.clock.now()));
    connection.owner = session;
    session.who.isReplaying = true;
    session.who.isPrimary = primary !== undefined;
    this.#session = session;
  }

  /**
   * Executes every command that has come completely. The caller is within no command, and lets the event loop run
   * itself. Mostly all is done within the call. Otherwise it returns a promise, which rejects with the first error
   * reply, and when the logs cannot be written.
   */
  feedInTurn(bytes: Uint8Array, start = 0, end = bytes.length): Promise<void> | undefined {
    this.#door.receiveInTurn(this.#session, bytes, start, end);
    return this.settled();
  }

  /**
   * Executes commands that have an index under one hold, in this thread. `settled` has to follow. Returns false if
   * nothing was executed: they are no short work, a shard is busy, a blocked client has to see each of them, or the
   * AOF cannot be written.
   */
  executeAsOne(routing: Routing, bytes: Uint8Array, memory: Uint8Array): boolean {
    const [door, session, piece] = [this.#door, this.#session, this.#piece];
    const { modes } = session;
    const { db } = modes;
    if (door.writeRefusal !== '') return false;
    piece.fill(routing, bytes, memory, door.shardCount);
    modes.db = piece.db;
    const isExecuted = door.executeInTurn(session, piece.request, piece.shards);
    piece.request.release();
    modes.db = isExecuted ? routing.db : db;
    if (!isExecuted) return false;
    session.commandCount += routing.count + routing.selects + routing.transactions * 2;
    session.lastCommand = piece.lastId;
    return true;
  }

  /** Returns undefined if all commands so far are executed and saved, and else a promise as `feedInTurn` does. */
  settled(): Promise<void> | undefined {
    const hasFailed = this.#failure !== '' || this.#door.writeRefusal !== '' || this.isClosed;
    return this.#isSettled && !hasFailed ? undefined : this.#settle();
  }

  /** Whether commands with an index may bypass the dispatcher now. Monitors have to be shown each by the door. */
  get takesRoutings(): boolean {
    return !this.#door.monitors.areSome && this.#door.links.batches.takesWordsEverywhere;
  }

  /** Does as `feedInTurn` does with commands that have an index. */
  async feedRouted(routing: Routing, bytes: Uint8Array): Promise<void> {
    this.#session.lastInteractionMs = Math.floor(this.#door.clock.now());
    routing.send(this.#door.links, this.#session, bytes);
    await this.#settle();
  }

  async #settle(): Promise<void> {
    if (!this.#isSettled) {
      await new Promise<void>((resolve) => {
        this.#done = resolve;
        // While the rings are full, it may be that no command is under way whose reply would call `#look`.
        if (this.#session.replies.isSettled) this.#look();
      });
    }
    const failure = this.#failure || this.#door.writeRefusal;
    if (failure !== '') throw new Error(failure);
    if (this.isClosed) throw new Error('what was received cannot be written');
  }

  get isPrimary(): boolean {
    return this.#session.who.isPrimary;
  }

  get isClosed(): boolean {
    return this.#connection.isClosed;
  }

  /** The database that the last command selected. */
  get db(): number {
    return this.#session.modes.db;
  }

  set db(db: number) {
    this.#session.modes.db = db;
  }

  close(): void {
    this.#connection.closeNow();
    this.#done?.();
  }

  /** Calls `action` once shards have ended the commands of this closed client. After a defect that is never known. */
  afterShards(action: () => void): void {
    const { owed } = this.#session.replies;
    if (owed === 0) action();
    else if (owed < Infinity) setTimeout(() => this.afterShards(action), shardsPollMs);
  }

  /** Whether nothing more will come: all is answered, or the door has closed the session, as it does when an answer would not be true. */
  get #isSettled(): boolean {
    const { replies, wait: { held }, isTouched, connection } = this.#session;
    const isPutOff = replies.hasHadItsTurn && connection.input.length > 0;
    return this.isClosed || (replies.isSettled && held === undefined && !isTouched && !isPutOff);
  }

  /** Looks whether everything is executed. Called after replies, when the session may still send more of what it has. */
  #look(): void {
    if (this.#done !== undefined) queueMicrotask(this.#lookNow);
  }

  readonly #lookNow = (): void => {
    if (this.#isSettled) {
      this.#done?.();
      this.#done = undefined;
    } else if (this.#done !== undefined && this.#session.replies.isSettled) setImmediate(this.#lookNow);
  };
}
