/**
 * A client in the thread of its front door, which has its socket for life. The door serves it, or has lent it to the main thread and passes its
 * bytes both ways.
 *
 *   lent -> arriving -> here -> lent ...
 *
 * A client is arriving while bytes that the door had passed on before it was handed back are on their way back.
 */
import type { User } from '../../acl/user.ts';
import { copyOf } from '../../base/copy-bytes.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import type { Connection, ConnectionOwner } from '../../socket/connection.ts';
import { WireConnection } from '../../socket/wire/wire-connection.ts';
import type { SessionOwner } from '../clients/session-owner.ts';
import type { Session } from '../clients/session.ts';
import { Wait } from '../clients/wait.ts';
import type { Door } from '../door.ts';
import { putState, takeState } from './client-state.ts';
import { type ClientLetter, lentBytesMax, progressWords, type ToDoor, type ToMain } from './letters.ts';
import type { Mailbox } from './mailbox.ts';

/** The main thread is told when a client has taken so many of its bytes, and has no more than that left. */
const reportedBytes = 64 * 1024;

type HandBack = Extract<ClientLetter, { kind: 'hand-back' }>;

/** What all clients of one door share. */
export interface DoorClientParts {
  readonly door: Door;
  readonly mailbox: Mailbox<ToMain, ToDoor>;
  readonly progress: Float64Array;
  readonly readBuffer: Uint8Array;
  /** Returns the user of the client at a position. */
  readonly userOf: (position: number, name: string) => User;
  readonly onClose: (client: DoorClient) => void;
}

export class DoorClient implements ConnectionOwner {
  readonly serial: number;
  readonly position: number;
  readonly connection: Connection;
  /** Undefined until the client is handed back for the first time. */
  session: Session | undefined;
  isHere = false;

  readonly #parts: DoorClientParts;
  #owner: SessionOwner | undefined;
  #hasEnded = false;
  /** The bytes that were passed to the main thread, how many of them it has taken, and whether it wants more. */
  #lentBytes = 0;
  #seenBytes = 0;
  #isWanted = true;
  /** While the client is arriving: the letter, what has bounced, and what it has sent since. */
  #arrival: { readonly letter: HandBack; readonly bounced: Uint8Array[]; readonly later: Uint8Array[]; isRecalled: boolean } | undefined;
  /** The bytes from the main thread, and how many of them were taken when it was last told. */
  #outputBytes = 0;
  #reportedBytes = 0;

  constructor(serial: number, position: number, connection: Connection, parts: DoorClientParts) {
    this.serial = serial;
    this.position = position;
    this.connection = connection;
    this.#parts = parts;
  }

  // What the socket does.

  readTarget(): Uint8Array {
    return this.isHere ? this.#owner!.readTarget() : this.#parts.readBuffer;
  }

  onBytes(bytes: Uint8Array, start: number, end: number): void {
    if (this.isHere) return this.#owner!.onBytes(bytes, start, end);
    if (this.#arrival === undefined) {
      this.#parts.door.countRead();
      this.#parts.mailbox.postBytes(this.serial, bytes, start, end - start);
      this.#lentBytes += end - start;
    } else {
      this.#arrival.later.push(copyOf(bytes, start, end));
    }
    return this.#followFlow();
  }

  onWritable(): void {
    if (this.isHere) this.#owner!.onWritable();
    else this.flush();
  }

  onBehind(): void {
    this.noteProgress();
  }

  onEnd(): void {
    this.#hasEnded = true;
    if (this.isHere) this.#owner!.onEnd();
    else if (this.#arrival === undefined) this.#post({ kind: 'ended', client: this.serial });
  }

  onClose(): void {
    this.#post({ kind: 'closed', client: this.serial });
    this.#parts.onClose(this);
    this.#owner?.onClose();
  }

  // What the main thread has sent.

  /** Takes bytes for the socket. `flush` has to follow. For a client that is here they are a push message. */
  append(bytes: Uint8Array, start: number, end: number): void {
    this.#outputBytes += end - start;
    if (this.connection.isClosed) return;
    if (this.isHere) this.#parts.door.push(this.session!, bytes.subarray(start, end));
    else this.connection.output.append(bytes, start, end - start);
  }

  flush(): void {
    if (this.connection.isClosed) return;
    if (this.connection.output.hasNews) this.#parts.door.countWrite();
    this.connection.output.flush();
    this.noteProgress();
  }

  /** Lets the main thread know how much of its bytes the client has taken. */
  noteProgress(): void {
    const { connection } = this;
    const { progress } = this.#parts;
    const at = this.position * progressWords;
    if (connection.isClosed || this.#outputBytes === 0) return;
    // The wire sends at the end of the turn, and says so if that was not everything.
    const isSent = connection instanceof WireConnection && !connection.isBehind;
    const pendingBytes = isSent ? 0 : Math.min(this.#outputBytes, connection.output.pendingBytes);
    const takenBytes = progress[at] = this.#outputBytes - pendingBytes;
    progress[at + 1] = pendingBytes === 0 ? 0 : connection.output.backlogBytes - connection.output.pendingBytes;
    // What was taken for sent may turn out to be pending. The main thread has to hear again when it has left.
    this.#reportedBytes = Math.min(this.#reportedBytes, takenBytes);
    if (pendingBytes > reportedBytes || takenBytes - this.#reportedBytes < reportedBytes) return;
    this.#reportedBytes = takenBytes;
    this.#post({ kind: 'writable', client: this.serial });
  }

  read(letter: ClientLetter): void {
    const { door } = this.#parts;
    const { session, connection } = this;
    if (connection.isClosed) return;
    switch (letter.kind) {
      case 'hand-back':
        this.#arrival = { letter, bounced: [letter.input], later: [], isRecalled: false };
        this.#seenBytes = letter.seenBytes;
        return this.#arrive();
      case 'bounce':
        this.#arrival!.bounced.push(letter.input);
        this.#seenBytes += letter.input.length;
        return this.#arrive();
      case 'flow':
        this.#seenBytes = letter.seenBytes;
        this.#isWanted = letter.isReading;
        return this.#followFlow();
      case 'recall':
        if (this.#arrival !== undefined) this.#arrival.isRecalled = true;
        if (this.isHere) session!.isRecalled = true;
        return undefined;
      case 'resume':
        return this.isHere ? door.resume(session!) : undefined;
      case 'unblock':
        return void this.#unblock(letter.error);
      case 'close':
        if (letter.isAfterFlush) return connection.closeAfterFlush();
        return this.isHere ? door.closeNow(session!) : connection.closeNow();
      default:
        return undefined;
    }
  }

  /** Gives the client to the main thread, with the command that it waits with. All its earlier commands are answered. */
  lend(): void {
    const { connection } = this;
    const session = this.session!;
    const { input, output, descriptor, receivedBytes } = connection;
    const held = session.wait.held!;
    const words = Array.from({ length: held.argc }, (_, i) => held.bytes.subarray(held.offset(i), held.offset(i) + held.length(i)));
    const unexecuted = joined([encodeWords(words), input.bytes.subarray(input.start, input.end)]);
    input.clear();
    session.parser.reset();
    session.wait.prefetched = 0;
    this.#parts.door.waiting.begin(session, Wait.lent);
    this.isHere = false;
    this.#isWanted = true;
    output.flush();
    this.#post({ kind: 'lend', client: this.serial, state: takeState(session), input: unexecuted, descriptor, receivedBytes, writtenBytes: output.writtenBytes });
    if (this.#hasEnded) this.#post({ kind: 'ended', client: this.serial });
    this.#followFlow();
  }

  /** Serves the client once all has come back that was on its way. */
  #arrive(): void {
    if (this.#seenBytes < this.#lentBytes) return this.#followFlow();
    const { door, userOf } = this.#parts;
    const { letter: { who, state }, bounced, later, isRecalled } = this.#arrival!;
    this.#arrival = undefined;
    this.#owner ??= door.adopt(this.connection, this.position, who.id, who.createdMs);
    const session = this.session = this.#owner.session;
    Object.assign(session.who, { name: who.name, libName: who.libName, libVersion: who.libVersion });
    session.authenticate(userOf(this.position, who.user));
    session.isRecalled = isRecalled;
    session.ended = false;
    putState(session, state, door.shardCount);
    door.waiting.end(session);
    this.isHere = this.connection.reading = true;
    const input = joined([...bounced, ...later]);
    if (input.length > 0) door.receive(session, input);
    return this.#hasEnded && this.isHere ? this.#owner!.onEnd() : undefined;
  }

  async #unblock(error: string | undefined): Promise<void> {
    const hasWaited = this.isHere && await this.#parts.door.unblock(this.session!, error);
    this.#post({ kind: 'unblocked', client: this.serial, hasWaited });
  }

  #followFlow(): void {
    if (this.isHere || this.connection.isClosed) return;
    this.connection.reading = this.#arrival === undefined && this.#isWanted && this.#lentBytes - this.#seenBytes < lentBytesMax;
  }

  #post(letter: ToMain): void {
    this.#parts.mailbox.post(letter);
  }
}

/** Returns the bytes in memory of their own. Buffer.concat would use a pool, all of which a message takes along. */
function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
