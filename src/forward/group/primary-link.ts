/**
 * A connection to the primary that serves one client at a time. Replies are passed on in the pieces in which they arrive, so a large one takes no
 * memory here. Push messages are put together first, since the member's own replies must not land in the middle of one.
 */
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyScanner, Scan } from '../../protocol/reply-scanner.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { Request } from '../../protocol/request.ts';
import type { BusLink } from '../../socket/bus-link.ts';
import type { BlockingCalls } from '../blocking-calls.ts';
import { writeRequest } from '../command.ts';

export type PrimarySocket = Pick<BusLink, 'start' | 'send' | 'endSending' | 'close' | 'setReading'>;

/** What becomes of a reply: the client gets it, nobody does, or a function gets it whole. */
export type Fate = 'pass' | 'drop' | ((reply: Buffer) => void);

export interface LinkOwner {
  /** Whether an array is a message, as it is for a subscriber in RESP2. */
  readonly takesArraysForMessages: boolean;
  onReplyBytes(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  onMessage(message: Buffer): void;
  /** Called behind all that one read has brought. */
  onRead(): void;
  onLinkEnd(): void;
}

const PUSH = 0x3e;
const ARRAY = 0x2a;
/** Up to this size a write is a copy, and the buffer is used again. */
const copiedBytesMax = 64 * 1024;

export class PrimaryLink {
  /** The primary's `host:port`. */
  readonly address: string;
  /** Undefined while the link is spare. */
  owner: LinkOwner | undefined;
  isClosed = false;
  /** The id by which the primary knows the connection; 0 until it has accepted it. */
  clientId = 0;
  /** The bytes of commands since the link was last idle. */
  sentBytes = 0;

  readonly #soon: (callback: () => void) => void;
  readonly #holds: BlockingCalls['holds'];
  readonly #socket: PrimarySocket;
  readonly #sink = new BufferSink();
  readonly #output = new ReplyWriter(this.#sink);
  readonly #scanner = new ReplyScanner();
  /** The replies from `#head` to `#tail` are owed. */
  readonly #fates: Fate[] = [];
  #head = 0;
  #tail = 0;
  /** What becomes of the frame that is being read; undefined between frames. */
  #current: Fate | 'message' | undefined;
  readonly #pieces: Buffer[] = [];
  #isConnected = false;
  #isFlushPlanned = false;
  #isEnding = false;
  #isReading = true;

  /** Throws what `connect` throws. */
  constructor(address: string, connect: (onConnected: () => void) => PrimarySocket, soon: (callback: () => void) => void, holds: BlockingCalls['holds']) {
    this.address = address;
    this.#holds = holds;
    this.#soon = soon;
    this.#socket = connect(() => {
      this.#isConnected = true;
      this.#flush();
    });
    this.#socket.start({ onBytes: (bytes) => this.#read(bytes), onEnd: () => this.close() });
  }

  get isIdle(): boolean {
    return this.#head === this.#tail;
  }

  get hasUnsent(): boolean {
    return this.#sink.pendingBytes > 0;
  }

  /** The number of commands since the link was last idle. */
  get sentCount(): number {
    return this.#tail;
  }

  /** Sends a command, given as a request or in its bytes, at the end of the turn. */
  send(command: Request | Buffer, fate: Fate): void {
    const output = this.#output;
    const before = output.pos;
    if (command instanceof Uint8Array) output.raw(command, 0, command.length);
    else writeRequest(output, command);
    this.sentBytes += output.pos - before;
    this.#fates[this.#tail++] = fate;
    this.#planFlush();
  }

  /** Stops waiting for the oldest reply: messages have answered its command. */
  skipReply(): void {
    this.#fates[this.#head++] = 'drop';
    if (this.isIdle) this.#head = this.#tail = this.sentBytes = 0;
  }

  setReading(isWanted: boolean): void {
    if (isWanted !== this.#isReading && !this.isClosed) this.#socket.setReading(isWanted);
    this.#isReading = isWanted;
  }

  /** Tells the primary, behind the commands so far, that no more will come. */
  endSending(): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#planFlush();
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Sends the commands so far, drops their replies, and closes behind the last. */
  closeWhenIdle(onEnd: () => void): void {
    this.#fates.fill('drop');
    if (this.#current !== 'message') this.#current &&= 'drop';
    this.owner = { takesArraysForMessages: false, onReplyBytes() {}, onMessage() {}, onRead: () => { if (this.isIdle) this.close(); }, onLinkEnd: onEnd };
    this.setReading(true);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#socket.close();
    this.owner?.onLinkEnd();
  }

  #planFlush(): void {
    if (this.#isFlushPlanned || !this.#isConnected) return;
    this.#isFlushPlanned = true;
    this.#soon(this.#flush);
  }

  readonly #flush = (): void => {
    const sink = this.#sink;
    this.#isFlushPlanned = false;
    if (this.isClosed || (!this.#isEnding && this.#holds(this.address, this.#flush))) return;
    if (sink.pendingBytes > 0) this.#socket.send(sink.pendingBytes > copiedBytesMax ? sink.take() : Buffer.from(sink.peek()));
    sink.clear();
    if (this.#isEnding) this.#socket.endSending();
  };

  #read(chunk: Buffer): void {
    const { length } = chunk;
    for (let start = 0; start < length && !this.isClosed;) {
      const { owner } = this;
      const fate = this.#current ??= this.#fateOf(chunk[start]!);
      const found = this.#scanner.scan(chunk, start, length);
      // A node may say why it closes a connection.
      if (owner === undefined || fate === undefined || found === Scan.malformed) return this.close();
      const isWhole = found !== Scan.incomplete;
      const end = isWhole ? found : length;
      if (fate === 'pass') owner.onReplyBytes(chunk, start, end, isWhole);
      else if (fate !== 'drop') this.#pieces.push(chunk.subarray(start, end));
      if (isWhole) this.#endFrame(owner, fate);
      start = end;
    }
    return this.isClosed ? undefined : this.owner?.onRead();
  }

  #fateOf(type: number): Fate | 'message' | undefined {
    if (type === PUSH || (type === ARRAY && this.owner?.takesArraysForMessages === true)) return 'message';
    return this.isIdle ? undefined : this.#fates[this.#head];
  }

  #endFrame(owner: LinkOwner, fate: Fate | 'message'): void {
    this.#current = undefined;
    if (fate !== 'message') this.skipReply();
    if (fate === 'pass' || fate === 'drop') return;
    const frame = this.#pieces.length === 1 ? this.#pieces.pop()! : Buffer.concat(this.#pieces.splice(0));
    if (fate === 'message') owner.onMessage(frame);
    else fate(frame);
  }
}
