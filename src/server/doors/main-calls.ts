/**
 * A door's side of the commands that the main thread executes, such as INFO and CONFIG. The client stays in its door and waits, and the reply comes
 * back as bytes. If the command shows that the client is another node, such as a replica, the door only passes its bytes both ways from then on.
 * A replica's socket goes to the main thread altogether, if the wire serves it (replica-socket.ts).
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { topLevelCount } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import { Wait } from '../../door/clients/wait.ts';
import type { MainThread } from '../../door/door-services.ts';
import type { Door } from '../../door/door.ts';
import type { SocketFacts, ToClient, ToDoor, ToMain } from '../../door/threads/letters.ts';
import type { Mailbox } from '../../door/threads/mailbox.ts';
import { latin1 } from '../../protocol/ascii.ts';
import type { Request } from '../../protocol/request.ts';
import { TlsConnection } from '../../socket/wire/tls/tls-connection.ts';
import { WireConnection } from '../../socket/wire/wire-connection.ts';
import type { DoorAcceptor } from './door-acceptor.ts';
import { SharedAnswers } from './shared-answers.ts';

const shortRequestBytes = 1024;

/** The link of another node: the bytes that have come for it, and the memory in which the main thread reads how many of them have left. */
interface Tunnel {
  sentBytes: number;
  readonly progress: Float64Array;
  readonly wantsSocket: boolean;
}

export class MainCalls implements MainThread {
  readonly #door: () => Door;
  readonly #mailbox: Mailbox<ToMain, ToDoor>;
  /** The clients that wait for an answer of the main thread. */
  readonly #calling = new Set<Session>();
  /** The reply so far to each listener among them, which becomes an entry of the door's ordered list once it is whole. */
  readonly #pieces = new Map<Session, Uint8Array[]>();
  readonly #tunnels = new Map<Session, Tunnel>();
  /** The links whose sockets the main thread has. */
  readonly #released = new Set<Session>();
  readonly #acceptor: DoorAcceptor | undefined;
  /** The positions about which letters have been sent, which a record in the acceptor's log could overtake. */
  readonly #inLetters = new Set<number>();
  readonly #shared = new SharedAnswers({
    ask: (session, request) => this.#ask(session, request),
    answer: (session, request, reply) => this.#answer(session, request, reply),
    isWaiting: (session) => this.#calling.has(session),
  });
  #looksAgain = false;

  constructor(door: () => Door, mailbox: Mailbox<ToMain, ToDoor>, acceptor?: DoorAcceptor) {
    this.#acceptor = acceptor;
    this.#door = door;
    this.#mailbox = mailbox;
  }

  execute(session: Session, request: Request): void {
    const key = SharedAnswers.keyOf(session, request);
    const repeated = key === undefined ? undefined : this.#shared.repeat(session, key);
    if (repeated !== undefined) return this.#door().local.answer(session, request, repeated);
    this.#calling.add(session);
    if (session.listens && !session.wait.isAlone) this.#pieces.set(session, []);
    this.#door().waiting.begin(session, Wait.command);
    return key === undefined ? this.#ask(session, request) : this.#shared.add(session, request, key);
  }

  #answer(session: Session, request: Request, reply: Uint8Array): void {
    const door = this.#door();
    try {
      this.#calling.delete(session);
      door.waiting.end(session);
      door.local.answer(session, request, reply);
      door.resume(session);
    } catch (error) {
      door.endAfterDefect(session, error);
    }
  }

  #ask(session: Session, request: Request): void {
    const { who: { user, name, relayed }, modes } = session;
    const { db, resp, noTouch, importBit, readonlyMode, redirects, asking, isShown, isSilent } = modes;
    const relayedAddress = relayed?.address;
    const { id, slot, argc, at, next } = request;
    const isShort = next - at <= shortRequestBytes;
    const bytes = isShort ? latin1(request.bytes, at, next - at) : copyOf(request.bytes, at, next);
    const args: number[] = [];
    for (let i = 0; i < argc * 2; i++) args.push(request.args[i]!);
    const call = {
      request: { id, slot, args, bytes }, user, login: session.who.login, name, relayedAddress, isSilent,
      modes: { db, resp, noTouch, importBit, readonlyMode, redirects, asking, isShown },
    };
    const letter = { kind: 'call', client: session.index, call, socket: factsOf(session) } as const;
    if (isShort) this.#mailbox.postShort(letter);
    else this.#mailbox.post(letter);
    this.#inLetters.add(session.index);
    modes.asking = false;
    session.commandCount++;
  }

  askToBeAlone(session: Session): void {
    this.#inLetters.add(session.index);
    this.#mailbox.post({ kind: 'ask-alone', client: session.index, socket: factsOf(session) });
  }

  endAlone({ index }: Session): void {
    this.#mailbox.post({ kind: 'end-alone', client: index });
  }

  free(position: number): void {
    this.#tellGone('free', position);
    this.#inLetters.delete(position);
  }

  isCalling(session: Session): boolean {
    return this.#calling.has(session);
  }

  forget(session: Session): void {
    this.#calling.delete(session);
    this.#pieces.delete(session);
    this.#tunnels.delete(session);
    this.#released.delete(session);
    this.#tellGone('closed', session.index);
    this.#shared.end(session, false);
  }

  /** Gives up a client that has gone before it had a session. */
  noteLost(position: number): void {
    this.#tellGone('closed', position);
    this.free(position);
  }

  #tellGone(kind: 'closed' | 'free', client: number): void {
    if (!this.#inLetters.has(client) && this.#acceptor?.noteGone(kind, client) === true) return;
    this.#inLetters.add(client);
    this.#mailbox.post({ kind, client });
  }

  /** Takes bytes from the main thread for a client. */
  append(session: Session, bytes: Uint8Array, start: number, end: number): void {
    if (session.connection.isClosed) return;
    this.#shared.note(session, bytes, start, end);
    const tunnel = this.#tunnels.get(session);
    const pieces = this.#pieces.get(session);
    if (pieces !== undefined) return void pieces.push(copyOf(bytes, start, end));
    if (tunnel === undefined) session.replies.deliverPiece(bytes, start, end - start);
    else {
      tunnel.sentBytes += end - start;
      session.connection.output.append(bytes, start, end - start);
    }
    this.#door().resume(session);
  }

  read(session: Session, letter: ToClient): void {
    const endsEntry = letter.kind === 'done' && letter.progress === undefined && this.#pieces.has(session);
    if (endsEntry) this.#door().deliveries.inOrder(() => { if (this.#calling.has(session)) this.#read(session, letter); });
    else this.#read(session, letter);
  }

  #read(session: Session, letter: ToClient): void {
    const door = this.#door();
    if (letter.kind === 'close' && this.#released.has(session)) return session.onClose();
    if (letter.kind === 'granted') return door.grant(session);
    if (letter.kind === 'flow') session.connection.reading = letter.isReading;
    else if (letter.kind === 'blocked') session.wait.isPatient = true;
    else if (letter.kind === 'done' && letter.progress !== undefined) {
      this.#tunnel(session, { sentBytes: 0, progress: letter.progress, wantsSocket: letter.wantsSocket === true });
    }
    if (letter.kind === 'done' || letter.kind === 'close') {
      this.#end(session);
      this.#shared.end(session, letter.kind === 'done' && !session.connection.isClosed);
    }
    if (letter.kind === 'close') session.closing = true;
    return letter.kind === 'close' && !letter.isAfterFlush ? door.closeNow(session) : door.resume(session);
  }

  /** Takes the bytes that the main thread has sent, and lets it know how far other nodes have read. */
  pump(): void {
    this.#mailbox.takeBytes();
    if (this.#tunnels.size > 0) this.#followTunnels();
  }

  #followTunnels(): void {
    let isBehind = false;
    for (const [session, { sentBytes, progress, wantsSocket }] of this.#tunnels) {
      const { connection } = session;
      if (wantsSocket) this.#tryRelease(session, connection as WireConnection);
      // The wire sends at the end of the turn, and then knows whether that was everything.
      const isSent = connection instanceof WireConnection && !connection.isBehind;
      progress[0] = sentBytes - (isSent ? 0 : connection.output.pendingBytes);
      progress[1] = sentBytes - (isSent ? 0 : connection.output.backlogBytes);
      isBehind ||= wantsSocket || progress[0] < sentBytes;
    }
    if (!isBehind || this.#looksAgain) return;
    this.#looksAgain = true;
    setTimeout(() => {
      this.#looksAgain = false;
      this.pump();
    }, 1);
  }

  #tryRelease(session: Session, connection: WireConnection): void {
    if (connection.isClosed || session.closing || session.ended || connection.output.pendingBytes > 0) return;
    connection.hold(true);
    if (!connection.isQuiet) return;
    const tls = connection instanceof TlsConnection ? connection.tls.address : undefined;
    this.#tunnels.delete(session);
    this.#released.add(session);
    this.#mailbox.post({ kind: 'released', client: session.index, socket: connection.release(), tls });
  }

  #end(session: Session): void {
    if (!this.#calling.delete(session)) return;
    this.#door().waiting.end(session);
    session.wait.isPatient = false;
    if (!session.connection.isClosed) for (const piece of this.#pieces.get(session) ?? []) session.replies.deliverPiece(piece, 0, piece.length);
    this.#pieces.delete(session);
    session.replies.setMidway(false);
    session.endCommand(session.lastCommand >= topLevelCount);
  }

  #tunnel(session: Session, tunnel: Tunnel): void {
    const { input } = session.connection;
    this.#tunnels.set(session, tunnel);
    session.isListed = false;
    session.who.isReplica = true;
    session.connection.reading = true;
    session.reader = (bytes) => this.#mailbox.postBytes(session.index, bytes, 0, bytes.length);
    session.reader(input.bytes.subarray(input.start, input.end));
    input.clear();
  }
}

function factsOf({ connection }: Session): SocketFacts {
  const { kind, peerAddress, localAddress, isIpv6, descriptor } = connection;
  return { kind, peerAddress, localAddress, isIpv6, descriptor, isOnWire: connection instanceof WireConnection };
}
