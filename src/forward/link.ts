/**
 * One connection to another node, on which commands are pipelined. What is sent in a turn of the event loop leaves in one write, and nothing
 * leaves before the other node has accepted the handshake. So when the link ends, it is known of each command whether it may have been executed.
 *
 * A link that has an owner also carries messages, and can pass a reply on in the pieces in which it arrives, so that a large one takes no memory
 * here. A message is put together first, since this node's own replies must not land in the middle of one.
 */
import { BufferSink } from '../protocol/buffer-sink.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import * as forwardErrors from '../protocol/forward-errors.ts';
import { ReplyScanner, Scan } from '../protocol/reply-scanner.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import type { BusLink } from '../socket/bus-link.ts';
import { writeRequest } from './command.ts';
import { errorOf, MINUS } from './replies.ts';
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
  onReply(number: number, bytes: Buffer, start: number, end: number): void;
  onLoss(number: number, loss: Loss): void;
}

/** What becomes of a reply: the link's owner gets its pieces, nobody gets it, or a function or a waiter gets it whole. */
export type Fate = 'pass' | 'drop' | ((reply: Buffer) => void) | Waiter;

export interface LinkOwner {
  /** Whether an array is a message, as it is for a subscriber in RESP2. */
  readonly takesArraysForMessages?: boolean;
  onReplyBytes?(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  onMessage?(message: Buffer): void;
  /** Called behind all that one read has brought. */
  onRead(): void;
  onLinkEnd(refusal: string | undefined): void;
}

/** A command of the handshake. */
export interface Greeting {
  readonly words: readonly (string | Uint8Array)[];
  /** The errors in spite of which the link can be used. */
  readonly tolerates?: RegExp;
  readonly onReply?: (reply: Buffer) => void;
}

export interface LinkParts {
  /** Opens a connection. Throws what is wrong with the certificates. */
  readonly connect: (peer: Peer, onConnected: () => void) => LinkSocket;
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
  /** Without it a link does not know how long it has waited. */
  readonly uptimeMs?: (() => number) | undefined;
  /** Whether a link must not send now. If so, `flush` is called when it may (blocking-calls.ts). */
  readonly holds?: ((address: string, flush: () => void) => boolean) | undefined;
  /** `refusal` is the error with which the handshake has failed, if it has. */
  readonly onClose: (link: Link, refusal: string | undefined) => void;
}

/** The error of a node that needs no login. */
export const noPassword = /without any password/;

const PUSH = 0x3e;
const ARRAY = 0x2a;
/** Up to this size a write is a copy, and the buffer is used again. */
const copiedBytesMax = 64 * 1024;
/** The number of answered commands from which on the queue is moved to the start of its arrays. */
const compactedCount = 4096;

export class Link {
  readonly peer: Peer;
  /** What the handshake has made of the connection (links.ts). */
  readonly profile: number | string;
  owner: LinkOwner | undefined;
  isReady = false;
  isClosed = false;
  /** The seconds since the link was opened, or last had a reply. */
  quietSeconds = 0;
  /** The bytes that `ask` has sent since the link was last idle. */
  sentBytes = 0;
  /** The id by which the other node knows the connection, if it has been asked. */
  clientId = '';
  /** The key under which clients share the link; undefined for a private one. */
  sharedKey: number | string | undefined;
  /** The digests of the scripts that the other node has been given, each with the generation of this node's store at that time. */
  readonly scripts = new Map<string, number>();

  readonly #parts: LinkParts;
  readonly #sink = new BufferSink();
  readonly #output = new ReplyWriter(this.#sink);
  readonly #scanner = new ReplyScanner();
  /** The commands that wait for replies are those from `#head` to `#tail`; those before `#sent` have left. */
  readonly #fates: Fate[] = [];
  readonly #numbers: number[] = [];
  #head = 0;
  #sent = 0;
  #tail = 0;
  #socket: LinkSocket | undefined;
  #greetings: Greeting[] = [];
  /** What becomes of the frame that is being read, and what earlier reads have brought of it. */
  #current: Fate | 'message' | undefined;
  readonly #pieces: Buffer[] = [];
  #progressMs = 0;
  #isFlushPlanned = false;
  #isEnding = false;
  #isReading = true;

  constructor(parts: LinkParts, peer: Peer, profile: number | string) {
    this.#parts = parts;
    this.peer = peer;
    this.profile = profile;
  }

  get isIdle(): boolean {
    return this.#head === this.#tail;
  }

  get address(): string {
    return this.peer.address;
  }

  get hasUnsent(): boolean {
    return this.#sent < this.#tail;
  }

  /** The number of commands since the link was last idle. */
  get sentCount(): number {
    return this.#tail;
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

  /** Sends a command that has one reply. */
  send(bytes: Uint8Array, start: number, end: number, waiter: Waiter, number: number): void {
    this.#output.raw(bytes, start, end - start);
    this.#expect(waiter, number);
  }

  /** Sends a command for the link's owner, given as a request or in its bytes. */
  ask(command: Request | Buffer, fate: Fate): void {
    const output = this.#output;
    const before = output.pos;
    if (command instanceof Uint8Array) output.raw(command, 0, command.length);
    else writeRequest(output, command);
    this.sentBytes += output.pos - before;
    this.#expect(fate, 0);
  }

  /** Sends commands, and resolves with their replies or with why some are missing. */
  call(bytes: Uint8Array, replyCount: number): Promise<Buffer[] | Loss> {
    if (!this.isOpen) return Promise.resolve(this.#lossOf(false));
    return new Promise((resolve) => {
      const replies: Buffer[] = [];
      const waiter: Waiter = {
        onReply: (_, reply, start, end) => {
          if (replies.push(reply.subarray(start, end)) === replyCount) resolve(replies);
        },
        onLoss: (_, loss) => resolve(loss),
      };
      for (let i = 0; i < replyCount; i++) this.send(bytes, 0, i === 0 ? bytes.length : 0, waiter, i);
    });
  }

  /** Tells the other node, behind the commands so far, that no more will come. */
  endSending(): void {
    if (!this.isOpen) return;
    this.#isEnding = true;
    this.#planFlush();
  }

  /** Stops waiting for the oldest reply: it has come, or messages have answered its command. */
  skipReply(): void {
    this.#fates[this.#head++] = 'drop';
    this.quietSeconds = 0;
    if (this.isIdle) this.sentBytes = 0;
    if (this.isIdle || (this.#head >= compactedCount && this.#head * 2 >= this.#tail)) this.#compact();
  }

  setReading(isWanted: boolean): void {
    if (isWanted !== this.#isReading && !this.isClosed) this.#socket?.setReading(isWanted);
    this.#isReading = isWanted;
  }

  /** Drops the replies that are owed. Calls `onIdle` behind the last, and `onEnd` when the link ends. */
  disown(onIdle: () => void, onEnd: () => void): void {
    this.#fates.fill('drop');
    if (this.isReady && this.#current !== 'message') this.#current &&= 'drop';
    this.owner = { onRead: () => { if (this.isIdle) onIdle(); }, onLinkEnd: onEnd };
    this.setReading(true);
  }

  close(refusal?: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#socket?.close();
    this.#parts.onClose(this, refusal);
    const [sent, unsent] = [this.#lossOf(true), this.#lossOf(false, refusal)];
    for (; this.#head < this.#tail; this.#head++) {
      const fate = this.#fates[this.#head];
      if (typeof fate === 'object') fate.onLoss(this.#numbers[this.#head]!, this.#head < this.#sent ? sent : unsent);
    }
    this.owner?.onLinkEnd(refusal);
  }

  #expect(fate: Fate, number: number): void {
    this.#fates[this.#tail] = fate;
    this.#numbers[this.#tail++] = number;
    this.#planFlush();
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
    const sink = this.#sink;
    if (this.#head === this.#sent) this.#noteProgress();
    this.#sent = this.#tail;
    if (sink.pendingBytes > 0) this.#socket!.send(sink.pendingBytes > copiedBytesMax ? sink.take() : Buffer.from(sink.peek()));
    sink.clear();
    if (this.#isEnding) this.#socket!.endSending();
  };

  #noteProgress(): void {
    this.#progressMs = this.#parts.uptimeMs?.() ?? 0;
  }

  #read(chunk: Buffer): void {
    this.#noteProgress();
    const { length } = chunk;
    for (let start = 0; start < length && !this.isClosed;) {
      const fate = this.#current ??= this.#fateOf(chunk[start]!);
      const found = this.#scanner.scan(chunk, start, length);
      if (found === Scan.malformed) return this.close('it does not speak RESP');
      // A node may say why it closes a connection.
      if (fate === undefined) return this.close();
      const isWhole = found !== Scan.incomplete;
      const end = isWhole ? found : length;
      if (fate === 'pass') this.owner?.onReplyBytes?.(chunk, start, end, isWhole);
      else if (fate !== 'drop' && (!isWhole || this.#pieces.length > 0)) this.#pieces.push(chunk.subarray(start, end));
      if (isWhole && !this.isClosed) {
        const joined = this.#pieces.length === 0 ? undefined : Buffer.concat(this.#pieces.splice(0));
        this.#take(fate, joined ?? chunk, joined === undefined ? start : 0, joined?.length ?? end);
      }
      start = end;
    }
    return this.isClosed ? undefined : this.owner?.onRead();
  }

  #fateOf(type: number): Fate | 'message' | undefined {
    const { owner } = this;
    if (!this.isReady) return this.#takeGreeting;
    if (owner !== undefined && (type === PUSH || (type === ARRAY && owner.takesArraysForMessages === true))) return 'message';
    return this.#head === this.#sent ? undefined : this.#fates[this.#head];
  }

  #take(fate: Fate | 'message', bytes: Buffer, start: number, end: number): void {
    this.#current = undefined;
    if (fate === 'message') return this.owner?.onMessage?.(bytes.subarray(start, end));
    const number = this.#numbers[this.#head]!;
    if (this.isReady) this.skipReply();
    if (typeof fate === 'string') return undefined;
    if (typeof fate === 'function') return fate(bytes.subarray(start, end));
    if (bytes[start] === MINUS && bytes.toString('latin1', start + 1, start + 9) === 'NOSCRIPT') this.scripts.clear();
    return fate.onReply(number, bytes, start, end);
  }

  #compact(): void {
    const head = this.#head;
    for (let i = head; i < this.#tail; i++) {
      this.#fates[i - head] = this.#fates[i]!;
      this.#numbers[i - head] = this.#numbers[i]!;
      this.#fates[i] = 'drop';
    }
    this.#sent -= head;
    this.#tail -= head;
    this.#head = 0;
  }

  readonly #takeGreeting = (reply: Buffer): void => {
    const { tolerates, onReply } = this.#greetings.shift()!;
    const error = errorOf(reply);
    if (error !== undefined && tolerates?.test(error) !== true) return this.close(error);
    if (error === undefined) onReply?.(reply);
    return this.#goOnIfGreeted();
  };

  #goOnIfGreeted(): void {
    this.isReady = this.#greetings.length === 0;
    this.#planFlush();
  }
}
