/**
 * A client of a front door, as the main thread has it. The main thread keeps a session for every client, and serves it while the door has lent
 * it. Once the client has sent an ordinary command and has nothing that ties it to the main thread, it is handed back.
 */
import type { Socket } from 'node:net';
import { copyOf } from '../../base/copy-bytes.ts';
import type { ClientReport } from '../../commands/call/client.ts';
import type { Request } from '../../protocol/request.ts';
import type { Connection, ConnectionKind } from '../../socket/connection.ts';
import { InputBuffer } from '../../socket/input-buffer.ts';
import { hostOf, printableAddress } from '../../socket/peer-address.ts';
import type { SessionOwner } from '../clients/session-owner.ts';
import type { HomeDoor, Session } from '../clients/session.ts';
import { Wait } from '../clients/wait.ts';
import { needsMainThread } from '../judge/main-commands.ts';
import { identityOf, putState, takeState } from './client-state.ts';
import { type FromClient, lentBytesMax, type ToDoor, type ToMain } from './letters.ts';
import type { Mailbox } from './mailbox.ts';
import { RemoteOutput } from './remote-output.ts';

/** A client stays while more input than this would have to go with it. */
const handedBytesMax = 256 * 1024;

/** What all clients of one door share. */
export interface RemoteParts {
  readonly mailbox: Mailbox<ToDoor, ToMain>;
  readonly progress: Float64Array;
  readonly shardCount: number;
  /** Whether doors may serve clients at the moment. If so, they are given all that they need for this one. */
  readonly mayHandBack: (session: Session) => boolean;
  /** Has the command in hand end only when the door has read what was posted. */
  readonly confirmSoon: () => void;
}

export class RemoteConnection implements Connection, HomeDoor {
  readonly kind: ConnectionKind;
  readonly input = new InputBuffer();
  readonly output: RemoteOutput;
  readonly peerHost: string | undefined;
  readonly peerAddress: string;
  readonly localAddress: string;
  readonly isIpv6: boolean;
  certifiedNames: readonly string[] = [];
  receivedBytes = 0;
  descriptor: number | undefined;
  isClosed = false;
  isAway = false;
  report: ClientReport | undefined;
  blockedBy: Request | undefined;
  /** Undefined before the TLS handshake is over. */
  session: Session | undefined;

  readonly #client: number;
  readonly #parts: RemoteParts;
  #owner: SessionOwner | undefined;
  #isReading = true;
  #isFinishing = false;
  /** The bytes that have come from the door, and of how many the door knows that. */
  #seenBytes = 0;
  #toldBytes = 0;
  readonly #unblockers: ((hasWaited: boolean) => void)[] = [];

  /** `socket` is about to be handed to the door, which knows the connection as number `client`. */
  constructor(client: number, parts: RemoteParts, socket: Socket, kind: ConnectionKind) {
    this.#client = client;
    this.#parts = parts;
    this.kind = kind;
    this.output = new RemoteOutput(client, parts.mailbox, parts.progress);
    this.peerHost = socket.remoteAddress;
    this.peerAddress = printableAddress(socket.remoteAddress, socket.remotePort);
    this.localAddress = printableAddress(socket.localAddress, socket.localPort);
    this.isIpv6 = hostOf(socket.remoteAddress).includes(':');
  }

  /** Has the door begin to read for a session. Its position is kept until the door has released it. */
  start(owner: SessionOwner): void {
    const { session } = owner;
    this.session = session;
    this.#owner = owner;
    session.home = this;
    session.replies.owed++;
    this.output.begin(session.index);
    this.#post({ kind: 'open', client: this.#client, position: session.index });
    this.offer();
  }

  turnAway(reason: string): void {
    this.#post({ kind: 'turn-away', client: this.#client, reason });
  }

  get reading(): boolean {
    return this.#isReading;
  }

  set reading(isWanted: boolean) {
    if (isWanted === this.#isReading || this.isAway) return;
    this.#isReading = isWanted;
    this.#tellFlow();
  }

  closeAfterFlush(): void {
    if (!this.#isFinishing) this.#post({ kind: 'close', client: this.#client, isAfterFlush: true });
    this.#isFinishing = true;
  }

  closeNow(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#post({ kind: 'close', client: this.#client, isAfterFlush: false });
    if (this.isAway) this.#parts.confirmSoon();
  }

  // What the door has sent.

  receive(bytes: Uint8Array, start: number, end: number): void {
    this.#seenBytes += end - start;
    if (this.isAway) return this.#post({ kind: 'bounce', client: this.#client, input: copyOf(bytes, start, end) });
    if (this.#seenBytes - this.#toldBytes >= lentBytesMax / 4) this.#tellFlow();
    this.receivedBytes += end - start;
    return this.isClosed ? undefined : this.#owner!.onBytes(bytes, start, end);
  }

  read(letter: FromClient): void {
    if (letter.kind === 'lend') {
      this.isAway = false;
      this.descriptor = letter.descriptor;
      this.receivedBytes = letter.receivedBytes;
      this.output.writtenBytes = letter.writtenBytes;
      putState(this.session!, letter.state, this.#parts.shardCount);
      if (!this.isClosed) this.#owner!.onBytes(letter.input, 0, letter.input.length);
    } else if (letter.kind === 'unblocked') {
      this.#unblockers.shift()?.(letter.hasWaited);
    } else if (letter.kind === 'closed') {
      this.isClosed = true;
      for (const resolve of this.#unblockers.splice(0)) resolve(false);
      this.#owner?.onClose();
    } else if (!this.isAway && !this.isClosed) {
      if (letter.kind === 'ended') this.#owner!.onEnd();
      else this.#owner!.onWritable();
    }
  }

  // HomeDoor.

  offer(): void {
    const session = this.session!;
    if (this.isAway || this.isClosed || !isFree(session) || this.input.length > handedBytesMax || !this.#parts.mayHandBack(session)) return;
    const input = copyOf(this.input.bytes, this.input.start, this.input.end);
    this.input.clear();
    session.parser.reset();
    this.isAway = this.#isReading = true;
    this.report = this.blockedBy = undefined;
    this.#post({ kind: 'hand-back', client: this.#client, who: identityOf(session), state: takeState(session), input, seenBytes: this.#seenBytes });
  }

  recall(): void {
    if (!this.isAway) return;
    this.#post({ kind: 'recall', client: this.#client });
    this.#parts.confirmSoon();
  }

  resume(): void {
    this.#post({ kind: 'resume', client: this.#client });
  }

  unblock(error: string | undefined): Promise<boolean> {
    this.#post({ kind: 'unblock', client: this.#client, error });
    return new Promise((resolve) => { this.#unblockers.push(resolve); });
  }

  #tellFlow(): void {
    this.#toldBytes = this.#seenBytes;
    this.#post({ kind: 'flow', client: this.#client, seenBytes: this.#seenBytes, isReading: this.#isReading });
  }

  #post(letter: ToDoor): void {
    this.#parts.mailbox.post(letter);
  }
}

/** Whether nothing ties a client to the main thread: its last command was an ordinary one and is answered, and it listens to nothing. */
function isFree(session: Session): boolean {
  const { who, modes, wait, replies, lastCommand } = session;
  // The command for which the client was lent may be among those whose values have been read, and would have it lent again.
  const isAtRest = replies.isSettled && wait.reason === Wait.nothing && wait.keys === undefined && !wait.isAlone && wait.prefetched === 0;
  const isEnding = session.closing || session.ended || session.failure !== undefined;
  const listens = session.subscriptions !== undefined || modes.tracking !== undefined || modes.isMonitor || who.isReplica || session.reader !== undefined ||
    session.relay?.isLinked === true;
  const isInTheMiddle = session.transaction !== undefined || session.watchedShards.size > 0 || session.remoteWatch !== undefined || modes.fieldsets !== undefined;
  return isAtRest && who.authenticated && !isEnding && !listens && !isInTheMiddle && needsMainThread[lastCommand] !== 1;
}
