/**
 * Stands in the main thread for a client of another door, from its first command for the main thread on. Its session takes over the client's
 * state with each command, and its output goes to the client's door. The link of another node is served here for good.
 */
import { User } from '../../acl/user.ts';
import type { SessionOwner } from '../../door/clients/session-owner.ts';
import type { StandInLink } from '../../door/clients/session.ts';
import { nodeItself } from '../../door/clients/sessions.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { Door } from '../../door/door.ts';
import type { MainCall, SocketFacts, ToClient, ToDoor, ToMain } from '../../door/threads/letters.ts';
import type { Mailbox } from '../../door/threads/mailbox.ts';
import { Request } from '../../protocol/request.ts';
import type { Connection, ConnectionKind, Output } from '../../socket/connection.ts';
import { InputBuffer } from '../../socket/input-buffer.ts';

export interface StandInParts {
  readonly door: Door;
  /** Returns the mailbox of the client's door. */
  readonly mailbox: () => Mailbox<ToDoor, ToMain>;
  readonly userNamed: (name: string) => User | undefined;
}

export class StandIn implements Connection, StandInLink {
  readonly kind: ConnectionKind;
  readonly peerAddress: string;
  readonly localAddress: string;
  readonly isIpv6: boolean;
  readonly descriptor: number | undefined;
  readonly certifiedNames = [];
  readonly input = new InputBuffer();
  readonly output: StandInOutput;
  receivedBytes = 0;
  isClosed = false;
  readonly #client: number;
  readonly #parts: StandInParts;
  readonly #owner: SessionOwner;
  #state: 'idle' | 'calling' | 'blocked' | 'finishing' | 'gone' = 'idle';
  #isReading = true;

  /** `client` is the position of the client, and `id` its id. */
  constructor(client: number, id: number, socket: SocketFacts, parts: StandInParts) {
    ({ kind: this.kind, peerAddress: this.peerAddress, localAddress: this.localAddress, isIpv6: this.isIpv6, descriptor: this.descriptor } = socket);
    this.#client = client;
    this.#parts = parts;
    this.output = new StandInOutput((bytes, offset, length) => { if (!this.isClosed) parts.mailbox().postBytes(client, bytes, offset, length); });
    this.#owner = parts.door.welcomeStandIn(this, id);
    this.#owner.session.authenticate(nodeItself);
  }

  // What the client's door has sent.

  execute({ request, user, name, isSilent, modes }: MainCall): void {
    const { door, userNamed } = this.#parts;
    const { session } = this.#owner;
    // A user who has been deleted meanwhile may do nothing.
    session.authenticate(userNamed(user) ?? new User(user, false));
    session.who.name = name;
    session.modes.setReplies(isSilent ? 'off' : 'on');
    Object.assign(session.modes, modes);
    this.#state = 'calling';
    door.execute(session, Object.assign(new Request(), request));
  }

  /** Reserves the node for the client's transaction, once no other has it. `beforeGrant` is called last. */
  async reserveNode(beforeGrant: () => void): Promise<void> {
    const { alone } = this.#parts.door;
    while (alone.session !== undefined) await alone.ended();
    if (this.isClosed) return;
    alone.begin(this.#owner.session);
    beforeGrant();
    this.#post({ kind: 'granted', client: this.#client });
  }

  releaseNode(): void {
    this.#parts.door.alone.release(this.#owner.session);
  }

  receive(bytes: Uint8Array, start: number, end: number): void {
    this.receivedBytes += end - start;
    if (!this.isClosed) this.#owner.onBytes(bytes, start, end);
  }

  onClose(): void {
    if (this.#state === 'gone') return;
    this.isClosed = true;
    this.#state = 'gone';
    this.releaseNode();
    this.#owner.onClose();
  }

  // What the main thread's door does with the session.

  look(): void {
    const { session } = this.#owner;
    const { who, wait } = session;
    if (this.#state === 'calling' && wait.isPatient) {
      this.#state = 'blocked';
      this.#post({ kind: 'blocked', client: this.#client });
    }
    if ((this.#state !== 'calling' && this.#state !== 'blocked') || wait.reason !== Wait.nothing || !session.replies.isSettled) return;
    this.#state = 'idle';
    session.isListed = !wait.isAlone && (who.isReplica || who.isMember || session.reader !== undefined);
    if (session.isListed) return this.#post({ kind: 'done', client: this.#client, progress: this.output.follow() });
    // The client may become another user, and then changes of this one do not concern it.
    session.authenticate(nodeItself);
    return this.#post({ kind: 'done', client: this.#client });
  }

  get reading(): boolean {
    return this.#isReading;
  }

  set reading(isWanted: boolean) {
    if (isWanted === this.#isReading || !this.#owner.session.isListed) return;
    this.#isReading = isWanted;
    this.#post({ kind: 'flow', client: this.#client, isReading: isWanted });
  }

  closeAfterFlush(): void {
    if (this.#state === 'finishing' || this.isClosed) return;
    this.#post({ kind: 'close', client: this.#client, isAfterFlush: true });
    this.#state = 'finishing';
  }

  closeNow(): void {
    if (!this.isClosed) this.#post({ kind: 'close', client: this.#client, isAfterFlush: false });
    this.isClosed = true;
    // Another node is forgotten before it can see its link closed.
    if (this.#owner.session.isListed) queueMicrotask(() => this.onClose());
  }

  #post(letter: ToClient): void {
    this.#parts.mailbox().post(letter);
  }
}

/** The mailbox sends all at the end of the turn, and the client's door keeps what the client has not taken. */
class StandInOutput implements Output {
  readonly append: Output['append'];
  readonly hasNews = false;
  readonly isEmpty = true;
  readonly chunkBytes = 0;
  readonly collectedBytes = 0;
  readonly queuedChunks = 0;
  readonly recentPeakBytes = 0;
  writtenBytes = 0;
  uncountedBytes = 0;
  #progress: Float64Array | undefined;

  constructor(post: Output['append']) {
    this.append = (bytes, offset, length) => {
      this.writtenBytes += length;
      post(bytes, offset, length);
    };
  }

  /** Returns the memory in which the door tells from now on how far the client has read (letters.ts). */
  follow(): Float64Array {
    this.writtenBytes = 0;
    return (this.#progress = new Float64Array(new SharedArrayBuffer(16)));
  }

  flush(): void {}

  agePeak(): void {}

  get pendingBytes(): number {
    return this.#progress === undefined ? 0 : this.writtenBytes - this.#progress[0]!;
  }

  get backlogBytes(): number {
    return this.#progress === undefined ? 0 : this.writtenBytes - this.#progress[1]!;
  }

  get queuedBytes(): number {
    return this.pendingBytes;
  }

  get takenBytes(): number {
    return this.writtenBytes - this.backlogBytes;
  }
}
