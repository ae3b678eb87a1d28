/**
 * Executes the commands that another node sends about its data, as a client within the process. They go to the shards like all
 * commands and, through their effects, into the logs. But nothing expires while they execute, and their slots need not be this
 * node's.
 */
import type { Socket } from 'node:net';
import type { Door } from '../../../door/door.ts';
import type { Session } from '../../../door/clients/session.ts';
import type { Routing } from '../../replication/routing.ts';
import { ReplySink, type SocketAddress } from '../../doors/reply-sink.ts';

/** How the answer to a write begins that was not executed because the logs cannot be written. */
const unsaved = 'MISCONF ';

export class ReplayClient {
  readonly #door: Door;
  readonly #session: Session;
  readonly #receive: (bytes: Uint8Array) => void;
  readonly #replies: ReplySink;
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
    const judge = onError && ((error: Error): void => {
      if (error.message.startsWith(unsaved)) this.#replies.failure ||= error.message;
      else onError(error);
    });
    const onReply = judge === undefined ? () => {} : (reply: unknown) => {
      if (Array.isArray(reply)) for (const part of reply) if (part instanceof Error) judge(part);
    };
    this.#replies = new ReplySink(onReply, judge);
    Object.assign(this.#replies, primary);
    const { session, receive } = door.acceptInternal(this.#replies as unknown as Socket, primary === undefined ? 'unix' : 'tcp');
    session.who.isReplaying = true;
    session.who.isPrimary = primary !== undefined;
    this.#replies.once('close', () => this.onClose());
    this.#replies.onWrite = () => this.#look();
    this.#session = session;
    this.#receive = receive;
  }

  /**
   * Resolves when every command that has come completely is executed. Rejects with the first error reply, and when the logs
   * cannot be written.
   */
  async feed(bytes: Uint8Array): Promise<void> {
    this.#receive(bytes);
    // The commands may be executed at once, and the caller's loop has to let the event loop run.
    if (this.#isSettled) await new Promise((resolve) => { setImmediate(resolve); });
    await this.#settle();
  }

  /** The same for a caller within no command, who lets the event loop run itself. Mostly it is done within the call. */
  feedInTurn(bytes: Uint8Array): Promise<void> {
    this.#door.receiveInTurn(this.#session, bytes);
    return this.#settle();
  }

  /** Whether `feedRouted` may be used now. Monitors have to be shown each command by the door. */
  get takesRoutings(): boolean {
    return !this.#door.monitors.areSome && this.#door.links.batches.takesWordsEverywhere;
  }

  /** Does as `feed` does with commands that have an index. */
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
    const failure = this.#replies.failure || this.#door.writeRefusal;
    if (failure !== '') throw new Error(failure);
    if (this.#replies.destroyed) throw new Error('what was received cannot be written');
  }

  get isClosed(): boolean {
    return this.#replies.destroyed;
  }

  /** The database that the last command selected. */
  get db(): number {
    return this.#session.modes.db;
  }

  set db(db: number) {
    this.#session.modes.db = db;
  }

  close(): void {
    this.#replies.destroy();
    this.#done?.();
  }

  /** Whether nothing more will come: all is answered, or the door has closed the session, as it does when an answer would not be true. */
  get #isSettled(): boolean {
    const { replies, wait: { held }, isTouched, connection } = this.#session;
    const isPutOff = replies.hasHadItsTurn && connection.input.length > 0;
    return this.#replies.destroyed || (replies.isSettled && held === undefined && !isTouched && !isPutOff);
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
