/**
 * One connection to another node, on which commands are pipelined. What is sent in a turn of the event loop leaves in one write, and nothing
 * leaves before the other node has accepted the handshake. So when the link ends, it is known of each command whether it may have been executed.
 * A link that has an owner also carries messages.
 */
import { assert } from '../base/assert.ts';
import { linkCompactedCount, linkCopiedBytesMax } from '../base/capacities.ts';
import { guarded } from '../base/guarded.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import * as forwardErrors from '../protocol/forward-errors.ts';
import { ReplyScanner, Scan } from '../protocol/reply-scanner.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { BusLink } from '../socket/bus-link.ts';
import { errorOf, MINUS, noReply } from './replies.ts';
import type { Peer } from './router.ts';

export type LinkSocket = Pick<BusLink, 'start' | 'send' | 'endSending' | 'close' | 'setReading'>;

/** Why a command has no reply. */
export interface Loss {
  /** Whether the other node may have executed the command. */
  readonly wasSent: boolean;
  /** The error for a client whose command has changed nothing. */
  readonly error: string;
}

/** Is told what becomes of commands, each under the number with which it was sent. */
export interface Waiter {
  /** Is offered what has come of a reply that is not whole. If it takes the pieces, they need no memory here, and `onReply` gets the last. */
  onPiece?(number: number, bytes: Buffer): boolean;
  onReply(number: number, bytes: Buffer, start: number, end: number): void;
  onLoss(number: number, loss: Loss): void;
}

export interface LinkOwner {
  /** Whether an array is a message, as it is for a subscriber in RESP2. */
  readonly takesArraysForMessages?: boolean;
  onMessage?(message: Buffer): void;
  /** Called behind all that one read has brought. */
  onRead?(): void;
  /** `refusal` is the error with which the handshake has failed, if it has. */
  onLinkEnd(refusal: string | undefined): void;
}

/** A command of the handshake. */
export interface Greeting {
  readonly words: readonly (string | Uint8Array)[];
  /** The errors in spite of which the link can be used. */
  readonly tolerates?: RegExp;
  /** Whether the reply is that of the peer. If not, the peer counts as unreachable. */
  readonly isMeant?: (reply: Buffer) => boolean;
  readonly onReply?: (reply: Buffer) => void;
}

export interface LinkParts {
  /** Opens a connection. Throws what is wrong with the certificates. */
  readonly connect: (peer: Peer, onConnected: () => void) => LinkSocket;
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
  /** Without it a link does not know how long it has waited. */
  readonly uptimeMs?: () => number;
  /** Whether a link must not send now. If so, `flush` is called when it may (blocking-calls.ts). */
  readonly holds?: (address: string, flush: () => void) => boolean;
  readonly onClose?: (link: Link, refusal: string | undefined) => void;
}

/** The error of a node that needs no login. */
export const noPassword = /without any password/;

const PUSH = 0x3e;
const ARRAY = 0x2a;
const nobody: Waiter = { onPiece: () => true, onReply() {}, onLoss() {} };

export class Link {
  readonly #sink = new BufferSink();
  /** Takes the commands. Each that has a reply is followed by `expect`. */
  readonly output = new ReplyWriter(this.#sink);
  readonly peer: Peer;
  /** What the handshake has made of the connection (links.ts). */
  readonly profile: number | string;
  owner: LinkOwner | undefined;
  isReady = false;
  isClosed = false;
  /** The seconds since the link was opened, or last had a reply. */
  quietSeconds = 0;
  /** The id by which the other node knows the connection, if it has been asked. */
  clientId = '';
  /** The key under which clients share the link; undefined for a private one. */
  sharedKey: number | string | undefined;
  /** The digests of the scripts that the other node has been given, each with the generation of this node's store at that time. */
  readonly scripts = new Map<string, number>();

  readonly #parts: LinkParts;
  readonly #scanner = new ReplyScanner();
  /** The commands that wait for replies are those from `#head` to `#tail`; those before `#sent` have left. */
  readonly #waiters: Waiter[] = [];
  readonly #numbers: number[] = [];
  #head = 0;
  #sent = 0;
  #tail = 0;
  #socket: LinkSocket | undefined;
  #greetings: Greeting[] = [];
  /** What the frame is that is being read, and what earlier reads have brought of it. */
  #frame: 'reply' | 'message' | 'greeting' | undefined;
  readonly #pieces: Buffer[] = [];
  #progressMs = 0;
  #isFlushPlanned = false;
  #isEnding = false;
  #isReading = true;

  constructor(parts: LinkParts, peer: Peer, profile: number | string = 0) {
    this.#parts = parts;
    this.peer = peer;
    this.profile = profile;
  }

  /** Returns a link without a handshake over a socket that its caller has opened. It sends each command at once, so the caller may write there too. */
  static over(socket: LinkSocket, address: string, onDefect: (error: unknown) => void): Link {
    const link = new Link({ soon: (flush) => flush(), connect: () => socket }, { host: '', port: 0, address, isUp: true });
    link.#socket = socket;
    link.isReady = true;
    socket.start({ onBytes: guarded(onDefect, (bytes) => link.#read(bytes)), onEnd: guarded(onDefect, () => link.close()) });
    return link;
  }

  get isIdle(): boolean {
    return this.#head === this.#tail;
  }

  get hasUnsent(): boolean {
    return this.#sent < this.#tail;
  }

  /** The time for which the other node has owed a reply and sent nothing. */
  get silentMs(): number {
    return this.isReady && this.#head === this.#sent ? 0 : (this.#parts.uptimeMs?.() ?? 0) - this.#progressMs;
  }

  /** Whether the link takes further commands. */
  get isOpen(): boolean {
    return !this.isClosed && !this.#isEnding;
  }

  /** Connects. No waiter hears of a failure before this turn's sockets have been read. */
  open(greetings: Greeting[]): void {
    this.#greetings = greetings;
    this.#noteProgress();
    if (!this.peer.isUp) return this.#parts.soon(() => this.close());
    try {
      this.#socket = this.#parts.connect(this.peer, () => {
        if (greetings.length > 0) this.#socket!.send(Buffer.concat(greetings.map(({ words }) => encodeWords(words))));
        else this.#goOnIfGreeted();
      });
    } catch (error) {
      return this.#parts.soon(() => this.close((error as Error).message));
    }
    return this.#socket.start({ onBytes: (bytes) => this.#read(bytes), onEnd: () => this.close() });
  }

  expect(waiter = nobody, number = 0): void {
    this.#waiters[this.#tail] = waiter;
    this.#numbers[this.#tail++] = number;
    this.#planFlush();
  }

  /** Sends commands. `then` gets their replies as soon as the last is read, before any later message, or why some are missing. */
  ask(bytes: Uint8Array, then?: (result: Buffer[] | Loss) => void, replyCount = 1): void {
    if (!this.isOpen) return then?.(this.#lossOf(false));
    const replies: Buffer[] = [];
    const waiter = then && {
      onReply: (_: number, reply: Buffer, start: number, end: number) => { if (replies.push(reply.subarray(start, end)) === replyCount) then(replies); },
      onLoss: (number: number, loss: Loss) => { if (number === replyCount - 1) then(loss); },
    };
    this.output.raw(bytes, 0, bytes.length);
    for (let i = 0; i < replyCount; i++) this.expect(waiter, i);
    return undefined;
  }

  call(bytes: Uint8Array, replyCount = 1): Promise<Buffer[] | Loss> {
    return new Promise((resolve) => { this.ask(bytes, resolve, replyCount); });
  }

  /** Resolves with undefined if the link ends first. */
  async replyTo(command: Uint8Array): Promise<Buffer | undefined> {
    const result = await this.call(command);
    return Array.isArray(result) ? result[0] : undefined;
  }

  /** Tells the other node, behind the commands so far, that no more will come. */
  endSending(): void {
    if (!this.isOpen) return;
    this.#isEnding = true;
    this.#planFlush();
  }

  /** Gives the oldest command its reply, which is empty if messages have answered it. */
  answer(bytes = noReply, start = 0, end = 0): void {
    if (this.#head === this.#sent) return this.close('it answers a command that it was not sent');
    const waiter = this.#waiters[this.#head]!;
    const number = this.#numbers[this.#head]!;
    this.#waiters[this.#head++] = nobody;
    this.quietSeconds = 0;
    if (this.isIdle || (this.#head >= linkCompactedCount && this.#head * 2 >= this.#tail)) this.#compact();
    if (bytes[start] === MINUS && bytes.toString('latin1', start + 1, start + 9) === 'NOSCRIPT') this.scripts.clear();
    return waiter.onReply(number, bytes, start, end);
  }

  setReading(isWanted: boolean): void {
    if (isWanted !== this.#isReading && !this.isClosed) this.#socket?.setReading(isWanted);
    this.#isReading = isWanted;
  }

  close(refusal?: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#socket?.close();
    this.#parts.onClose?.(this, refusal);
    const [sent, unsent] = [this.#lossOf(true), this.#lossOf(false, refusal)];
    for (; this.#head < this.#tail; this.#head++) this.#waiters[this.#head]!.onLoss(this.#numbers[this.#head]!, this.#head < this.#sent ? sent : unsent);
    this.owner?.onLinkEnd(refusal);
  }

  #lossOf(wasSent: boolean, refusal?: string): Loss {
    const { address } = this.peer;
    if (wasSent) return { wasSent, error: forwardErrors.replyLost(address) };
    return { wasSent, error: refusal === undefined ? forwardErrors.unreachable(address) : forwardErrors.linkRefused(address, refusal) };
  }

  #planFlush(): void {
    if (this.#isFlushPlanned || !this.isReady) return;
    this.#isFlushPlanned = true;
    this.#parts.soon(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isFlushPlanned = false;
    if (this.isClosed || (!this.#isEnding && this.#parts.holds?.(this.peer.address, this.#flush) === true)) return;
    assert(this.isReady, 'no command leaves before the handshake is accepted');
    const sink = this.#sink;
    if (this.#head === this.#sent) this.#noteProgress();
    this.#sent = this.#tail;
    if (sink.pendingBytes > 0) this.#socket!.send(sink.pendingBytes > linkCopiedBytesMax ? sink.take() : Buffer.from(sink.peek()));
    sink.clear();
    if (this.#isEnding) this.#socket!.endSending();
  };

  #noteProgress(): void {
    this.#progressMs = this.#parts.uptimeMs?.() ?? 0;
  }

  #read(chunk: Buffer): void {
    this.#noteProgress();
    const pieces = this.#pieces;
    for (let start = 0, end = 0; start < chunk.length && !this.isClosed; start = end) {
      const frame = this.#frame ?? this.#frameOf(chunk[start]!);
      end = this.#scanner.scan(chunk, start, chunk.length);
      if (end === Scan.malformed) return this.close('it does not speak RESP');
      // A node may say why it closes a connection.
      if (frame === undefined) return this.close(this.owner && errorOf(chunk.subarray(start, Math.max(start, end))));
      this.#frame = end === Scan.incomplete ? frame : undefined;
      if (end === Scan.incomplete) {
        if (frame !== 'reply' || this.#waiters[this.#head]!.onPiece?.(this.#numbers[this.#head]!, chunk.subarray(start)) !== true) pieces.push(chunk.subarray(start));
        break;
      }
      if (frame === 'reply' && pieces.length === 0) this.answer(chunk, start, end);
      else this.#take(frame, pieces.length === 0 ? chunk.subarray(start, end) : Buffer.concat([...pieces.splice(0), chunk.subarray(start, end)]));
    }
    return this.isClosed ? undefined : this.owner?.onRead?.();
  }

  #frameOf(type: number): 'reply' | 'message' | 'greeting' | undefined {
    const { owner } = this;
    if (!this.isReady) return 'greeting';
    if (owner !== undefined && (type === PUSH || (type === ARRAY && owner.takesArraysForMessages === true))) return 'message';
    return this.#head === this.#sent ? undefined : 'reply';
  }

  #take(frame: 'reply' | 'message' | 'greeting', bytes: Buffer): void {
    if (frame === 'reply') return this.answer(bytes, 0, bytes.length);
    if (frame === 'message') return this.owner?.onMessage?.(bytes);
    const { tolerates, isMeant, onReply } = this.#greetings.shift()!;
    const error = errorOf(bytes);
    if (error !== undefined && tolerates?.test(error) !== true) return this.close(error);
    if (isMeant?.(bytes) === false) return this.close();
    if (error === undefined) onReply?.(bytes);
    return this.#goOnIfGreeted();
  }

  #compact(): void {
    const head = this.#head;
    if (head < this.#tail) for (const queue of [this.#waiters, this.#numbers]) queue.splice(0, head);
    this.#sent -= head;
    this.#tail -= head;
    this.#head = 0;
  }

  #goOnIfGreeted(): void {
    this.isReady = this.#greetings.length === 0;
    this.#planFlush();
  }
}
