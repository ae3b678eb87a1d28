/**
 * Stands in the main thread for a client of another door, from its first command for the main thread on. Its session takes over the client's
 * state with each command, and its output goes to the client's door. The link of another node is served here for good.
 */
import { User } from '../../acl/user.ts';
import type { Session, StandInLink } from '../../door/clients/session.ts';
import { nodeItself } from '../../door/clients/sessions.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import type { MainCall, SocketFacts, ToClient, ToDoor, ToMain } from '../../door/threads/letters.ts';
import type { Mailbox } from '../../door/threads/mailbox.ts';
import { Request } from '../../protocol/request.ts';
import { ChunkPool } from '../../socket/chunk-pool.ts';
import { Connection } from '../../socket/connection.ts';
import { Output } from '../../socket/output.ts';
import { ReplicaSocket, type ReplicaSocketParts } from './replica-socket.ts';

export interface StandInParts {
  readonly door: Door;
  /** Returns the mailbox of the client's door. */
  readonly mailbox: () => Mailbox<ToDoor, ToMain>;
  readonly userNamed: (name: string) => User | undefined;
  /** Undefined if the client's socket cannot move to this thread. */
  readonly forSocket: ReplicaSocketParts | undefined;
}

export class StandIn extends Connection implements StandInLink {
  readonly descriptor: number | undefined;
  readonly output: StandInOutput;
  isClosed = false;
  relayedAddress: string | undefined;
  readonly #client: number;
  readonly #parts: StandInParts;
  readonly #session: Session;
  #state: 'idle' | 'calling' | 'blocked' | 'finishing' | 'gone' = 'idle';

  /** `client` is the position of the client, and `id` its id. */
  constructor(client: number, id: number, socket: SocketFacts, parts: StandInParts) {
    super(socket);
    this.descriptor = socket.descriptor;
    this.#client = client;
    this.#parts = parts;
    this.output = new StandInOutput((bytes, offset, length) => {
      if (this.isClosed) return;
      if (this.output.socket === undefined) parts.mailbox().postBytes(client, bytes, offset, length);
      else this.output.socket.write(bytes, offset, length);
    });
    this.#session = parts.door.welcomeStandIn(this, id);
    this.#session.authenticate(nodeItself);
  }

  // What the client's door has sent.

  execute({ request, user, login, name, relayedAddress, isSilent, modes }: MainCall): void {
    const { door, userNamed } = this.#parts;
    const session = this.#session;
    // A user who has been deleted meanwhile may do nothing.
    session.authenticate(userNamed(user) ?? new User(user, false));
    session.who.name = name;
    session.who.login = login;
    this.relayedAddress = relayedAddress;
    session.modes.setReplies(isSilent ? 'off' : 'on');
    Object.assign(session.modes, modes);
    this.#state = 'calling';
    door.execute(session, requestOf(request));
  }

  /** Reserves the node for the client's transaction, once no other has it. `beforeGrant` is called last. */
  async reserveNode(beforeGrant: () => void): Promise<void> {
    const { alone } = this.#parts.door;
    while (alone.session !== undefined) await alone.ended();
    if (this.isClosed) return;
    alone.begin(this.#session);
    beforeGrant();
    this.#post({ kind: 'granted', client: this.#client });
  }

  releaseNode(): void {
    this.#parts.door.alone.release(this.#session);
  }

  receive(bytes: Uint8Array, start: number, end: number): void {
    this.receivedBytes += end - start;
    if (this.isClosed) return;
    const session = this.#session;
    const isBetweenCommands = this.input.length === 0 && session.wait.reason === Wait.nothing && !session.closing;
    const mayTakeAcks = session.who.isReplica && this.output.socket !== undefined && isBetweenCommands;
    const at = mayTakeAcks ? this.#parts.forSocket!.takeAcknowledgements(session, bytes, start, end) : start;
    if (at < end && !this.isClosed) session.onBytes(bytes, at, end);
  }

  onClose(): void {
    if (this.#state === 'gone') return;
    this.isClosed = true;
    this.#state = 'gone';
    this.output.socket?.follow();
    this.releaseNode();
    this.#session.onClose();
  }

  // What the main thread's door does with the session.

  look(): void {
    const session = this.#session;
    const { who, wait } = session;
    if (this.#state === 'calling' && wait.isPatient) {
      this.#state = 'blocked';
      this.#post({ kind: 'blocked', client: this.#client });
    }
    if ((this.#state !== 'calling' && this.#state !== 'blocked') || wait.reason !== Wait.nothing || !session.replies.isSettled) return;
    this.#state = 'idle';
    session.isListed = !wait.isAlone && (who.isReplica || who.isMember || who.bringsSlots || session.reader !== undefined);
    if (session.isListed) return this.#takeLinkOver();
    this.#parts.door.sessions.beforeForgetting();
    session.who.login = undefined;
    // The client may become another user, and then changes of this one do not concern it.
    session.authenticate(nodeItself);
    return this.#parts.mailbox().postShort({ kind: 'done', client: this.#client });
  }

  #takeLinkOver(): void {
    const { forSocket } = this.#parts;
    const { isReplica, isMember, bringsSlots } = this.#session.who;
    const wantsSocket = (isReplica || isMember || bringsSlots) && forSocket !== undefined;
    if (wantsSocket) this.output.socket = new ReplicaSocket(this, forSocket);
    this.#post({ kind: 'done', client: this.#client, progress: this.output.follow(), wantsSocket });
  }

  protected followReading(): void {
    this.output.socket?.follow();
    this.#post({ kind: 'flow', client: this.#client, isReading: this.reading });
  }

  closeAfterFlush(): void {
    if (this.#state === 'finishing' || this.isClosed) return;
    if (this.output.socket === undefined) this.#post({ kind: 'close', client: this.#client, isAfterFlush: true });
    else this.output.socket.closeAfterFlush();
    this.#state = 'finishing';
  }

  closeNow(): void {
    if (!this.isClosed) this.#post({ kind: 'close', client: this.#client, isAfterFlush: false });
    this.isClosed = true;
    // Another node is forgotten before it can see its link closed.
    if (this.#session.isListed) queueMicrotask(() => this.onClose());
  }

  #post(letter: ToClient): void {
    this.#parts.mailbox().post(letter);
  }
}

function requestOf({ id, slot, args, bytes }: MainCall['request']): Request {
  const request = new Request(new Int32Array(args));
  request.id = id;
  request.slot = slot;
  request.argc = args.length / 2;
  request.bytes = typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes;
  request.next = request.bytes.length;
  return request;
}

const noChunks = new ChunkPool();

/** Collects nothing: the mailbox sends all at the end of the turn, and the client's door keeps what the client has not taken. */
class StandInOutput extends Output {
  readonly hasNews = false;
  /** Defined once the bytes no longer go to the door. */
  socket: ReplicaSocket | undefined;
  readonly #post: Output['append'];
  #progress: Float64Array | undefined;

  constructor(post: Output['append']) {
    super(noChunks);
    this.#post = post;
  }

  override append(bytes: Uint8Array, offset: number, length: number): void {
    this.writtenBytes += length;
    this.#post(bytes, offset, length);
  }

  override appendLasting(bytes: Uint8Array): void {
    this.append(bytes, 0, bytes.length);
  }

  override appendShared(bytes: Uint8Array, length: number): void {
    this.append(bytes, 0, length);
  }

  /** Returns the memory in which the door tells from now on how far the client has read (letters.ts). */
  follow(): Float64Array {
    this.writtenBytes = 0;
    return (this.#progress = new Float64Array(new SharedArrayBuffer(16)));
  }

  flush(): void {}

  override get backlogBytes(): number {
    return this.socket?.pendingBytes ?? (this.#progress === undefined ? 0 : this.writtenBytes - this.#progress[1]!);
  }

  protected unsentBytes(): number {
    return this.socket?.pendingBytes ?? (this.#progress === undefined ? 0 : this.writtenBytes - this.#progress[0]!);
  }
}
