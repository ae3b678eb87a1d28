/**
 * The connection to a primary. It is read line by line while both sides agree on what follows, then as chunks of bytes. Reading
 * from the socket stops while much is waiting. While nothing waits, its reader may take bytes where they were received.
 */
import type { EventEmitter } from 'node:events';
import { isIP, type OnReadOpts, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { primaryReadBytes, primaryWaitingBytesMax, receivedPieceBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import type { ConfigValues } from '../../config/options.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { connectOptions, openNodeSocket } from '../../socket/node-connection.ts';
import { cuttable } from '../../socket/partition.ts';
import { isSourceRefused } from '../../socket/source-address.ts';
import { closeSocket } from '../../socket/tls-settings.ts';
import { DialedSocket } from '../../socket/wire/dialed-socket.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { SocketAddress } from '../doors/reply-sink.ts';

export interface PrimaryAddress {
  readonly host: string;
  readonly port: number;
  /** Whether to connect over TLS. By default tls-replication decides. */
  readonly overTls?: boolean;
  /** In a cluster the id of the node that is expected there, and in a group the id of the group. */
  readonly nodeId?: string;
  readonly groupId?: string | undefined;
  /** Whether the node only stands by, and does not connect. */
  readonly isIdle?: boolean;
  /** What stands in for a server, so that `host` and `port` are only shown. */
  readonly source?: PrimarySource;
}

/** Something in this process that answers as a primary does (server/archive). */
export interface PrimarySource {
  /** Whether it fills the node before clients are served. */
  readonly isAtStart: boolean;
  open(): Socket;
  /** Called when a link to it has ended. */
  onEnd(error: Error): void;
  /** Resolves when the node has what the source has, or that takes too long. Called before the node leads. */
  catchUp(): Promise<void>;
}

/** Returns whether it has taken the bytes, which are only valid during the call. */
export type Taker = (bytes: Uint8Array, start: number, end: number) => boolean;

type AnySocket = Socket | DialedSocket;

const emptyLine = Buffer.from('\n');
const lineBytesMax = 64 * 1024;
/** Reads seldom fill their memory, so those of one piece take much more than it has. */
const spareCountMax = 48;
const keepAliveMs = 15_000;
/**
 * A stream that has brought `fastBytes` within `sampleMs` is read a piece at a time, or every `gatherMsMax`. To wake this thread and
 * the workers costs as much as to parse ten thousand commands.
 */
const [fastBytes, sampleMs, gatherMsMax] = [800 * 1024, 100, 40];
/** So much is gathered, which leaves room in the piece for a stream that gets faster. */
const gatheredBytes = (): number => receivedPieceBytes * 0.8;
/** The longest wait for the rest of a round, which may be a large value. */
const restMs = 2;

export class PrimaryConnection {
  /** When something last came from the primary, in milliseconds since 1970. */
  heardMs: number;
  #socket: AnySocket;
  readonly #now: () => number;
  readonly #onBytes: (byteCount: number) => void;
  readonly #chunks: Buffer[] = [];
  /** Memory for reads that can be used again. V8 would collect its whole heap for each 64 MB of new memory. */
  readonly #spare: Buffer[] = [];
  #waitingBytes = 0;
  #failure: Error | undefined;
  #onNews: (() => void) | undefined;
  #taker: Taker | undefined;

  #isConnected = false;
  /** The time between two reads, which is 0 for a slow stream, and when the last one was. */
  #gatherMs = 0;
  #gatheredMs = 0;
  /** When the speed was last looked at, and the bytes that have come since. */
  readonly #sample = { atMs: 0, bytes: 0 };
  readonly #onread: OnReadOpts = {
    buffer: () => this.#memoryForRead(),
    callback: (byteCount, memory) => {
      const isSmall = byteCount < primaryReadBytes / 8;
      const isTaken = this.#offer(memory, 0, byteCount);
      if (isTaken || isSmall) this.#spare.push(memory as Buffer);
      if (isSmall && !isTaken) this.#copy(memory, 0, byteCount);
      else if (!isTaken) this.#keep((memory as Buffer).subarray(0, byteCount));
      return true;
    },
  };

  /** Connects. `onBytes` is told how many bytes have come. With `wire`, that serves the socket if it can. */
  constructor(
    values: ConfigValues, { host, port, overTls = values['tls-replication'], source: standIn }: PrimaryAddress, now: () => number,
    onBytes: (byteCount: number) => void, wire?: Wire,
  ) {
    this.#now = now;
    this.#onBytes = onBytes;
    this.heardMs = now();
    const onConnected = (): void => {
      this.heardMs = now();
      this.#isConnected = true;
      this.wake();
    };
    const open = (source: string): AnySocket => {
      const to = connectOptions(host, port, source);
      const dialed = wire && DialedSocket.open(wire, to, overTls, this.#takeOrCopy);
      if (dialed !== undefined) return cuttable(dialed.once('connect', onConnected), to);
      const settings = { ...values, 'tls-cluster': overTls, onread: this.#onread };
      return openNodeSocket(settings, host, port, onConnected, source);
    };
    const source = values['bind-source-addr'];
    this.#isConnected = standIn !== undefined;
    if (standIn !== undefined) this.#socket = this.#use(standIn.open());
    else this.#socket = isIP(source) === 0 ? this.#use(open('')) : this.#use(open(source), () => open(''));
  }

  /** Reads from `socket`. If it cannot connect from its local address, `again` makes another. */
  #use(socket: AnySocket, again?: () => AnySocket): AnySocket {
    socket.setNoDelay(true);
    socket.setKeepAlive(true, keepAliveMs);
    const events: EventEmitter = socket;
    events.on('data', (chunk: Buffer) => {
      if (!this.#offer(chunk, 0, chunk.length)) this.#keep(chunk);
    });
    events.on('error', (error: NodeJS.ErrnoException) => {
      if (again === undefined || !this.isOpen || !isSourceRefused(error)) return this.close(error.message);
      try {
        this.#socket = this.#use(again());
      } catch (failure) {
        this.close((failure as Error).message);
      }
    });
    events.on('close', () => {
      if (this.#socket === socket) this.close('the connection was lost');
    });
    return socket;
  }

  /** Both ends of the connection. */
  get address(): SocketAddress {
    const { remoteAddress, remotePort, localAddress, localPort } = this.#socket;
    return { remoteAddress, remotePort, localAddress, localPort };
  }

  get isOnWire(): boolean {
    return this.#socket instanceof DialedSocket;
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /** Resolves once the connection is there. Rejects when it ends. */
  async connected(): Promise<void> {
    while (!this.#isConnected) await this.#news();
  }

  /** Closes the connection. Whoever is reading gets an error with the text `reason`. */
  close(reason: string): void {
    this.#failure ??= new Error(reason);
    if (this.#socket instanceof DialedSocket) this.#socket.destroy();
    else closeSocket(this.#socket);
    this.wake();
  }

  send(...words: readonly string[]): void {
    if (this.isOpen) this.#socket.write(encodeRequest(...words));
  }

  /** Sends commands in one write. */
  sendAll(commands: readonly (readonly string[])[]): void {
    if (!this.isOpen) return;
    this.#socket.cork();
    for (const words of commands) this.send(...words);
    this.#socket.uncork();
  }

  /** Sends the first `length` of these bytes, which the caller may then change. */
  sendBytes(bytes: Uint8Array, length: number): void {
    if (!this.isOpen) return;
    if (this.#socket instanceof DialedSocket) this.#socket.write(bytes, length);
    else this.#socket.write(Buffer.from(bytes.subarray(0, length)));
  }

  /** Sends a sign of life while this server has no time for the primary. */
  sendEmptyLine(): void {
    if (this.isOpen) this.#socket.write(emptyLine);
  }

  /** Resolves with the next line that is not empty, without its end. Rejects when the connection ends. */
  async line(): Promise<string> {
    for (let line = ''; ;) {
      const chunk = await this.chunk();
      const end = chunk.indexOf(0x0a);
      line += chunk.toString('latin1', 0, end < 0 ? chunk.length : end);
      if (line.length > lineBytesMax) throw new Error('it sends a line without an end');
      if (end < 0) continue;
      this.giveBack(chunk.subarray(end + 1));
      line = line.replace(/\r$/, '');
      if (line !== '') return line;
    }
  }

  /** Reads a reply: resolves with the content of a bulk string, or with the line of an error or any other reply. */
  async text(): Promise<string> {
    const head = await this.line();
    const length = /^\$(\d{1,9})$/.exec(head)?.[1];
    if (length === undefined) return head;
    const endBytes = 2;
    const left = Number(length) + endBytes;
    let bytes = Buffer.alloc(0);
    while (bytes.length < left) bytes = Buffer.concat([bytes, await this.chunk()]);
    this.giveBack(bytes.subarray(left));
    return bytes.toString('latin1', 0, left - endBytes);
  }

  /** Resolves with the bytes that come next. Rejects when the connection ends. */
  async chunk(): Promise<Buffer> {
    while (this.#chunks.length === 0) await this.#news();
    const chunk = this.#chunks.shift()!;
    this.#waitingBytes -= chunk.length;
    if (this.#waitingBytes < primaryWaitingBytesMax / 2 && this.#socket.isPaused()) this.#socket.resume();
    return chunk;
  }

  /** Waits for bytes, and hands `take` all that have come. They are valid only within that call. Rejects when the connection ends. */
  async drain(take: (chunk: Buffer) => void): Promise<void> {
    do {
      const chunk = await this.chunk();
      take(chunk);
      this.recycle(chunk);
    } while (this.hasMore);
  }

  /**
   * Offers `taker` all bytes as they come. Resolves when it has refused some, which then wait, or after `wake`. Rejects
   * if the connection has ended.
   */
  async offerTo(taker: Taker): Promise<void> {
    if (this.hasMore) return;
    if (this.isOpen) this.#taker = taker;
    await this.#news();
  }

  get isOffering(): boolean {
    return this.#taker !== undefined;
  }

  /** Lets the reader go on. */
  wake(): void {
    this.#taker = undefined;
    this.#onNews?.();
  }

  /** Whether the stream is so fast that it is worth gathering. */
  isFast(): boolean {
    const sample = this.#sample;
    const sampledMs = Math.abs(this.#now() - sample.atMs);
    if (sampledMs >= sampleMs) this.#beginSample(sample.bytes / sampledMs);
    return this.#gatherMs > 0;
  }

  /** Takes the memory of a chunk for later reads. No part of it may be in use, or have been given back. */
  recycle({ buffer }: Buffer): void {
    const isWanted = buffer.byteLength === primaryReadBytes && this.#spare.length < spareCountMax;
    if (isWanted) this.#spare.push(Buffer.from(buffer));
  }

  /** Lets the kernel collect bytes for a moment if the stream is fast, and this server is not behind. */
  async gather(): Promise<void> {
    const dueInMs = this.isFast() ? this.#gatheredMs + this.#gatherMs - this.#now() : 0;
    const leftMs = Math.ceil(Math.min(this.#gatherMs, dueInMs));
    if (leftMs > 0 && this.#waitingBytes < gatheredBytes()) {
      this.#socket.pause();
      await delay(leftMs);
      this.#socket.resume();
      await new Promise((resolve) => { setImmediate(resolve); });
    }
    this.#gatheredMs = this.#now();
  }

  /** Waits for bytes. If they end within a line, the rest of what the primary has sent is on its way, and gets a moment to come. */
  async gatherRound(): Promise<void> {
    while (!this.hasMore) await this.#news();
    const isWhole = (): boolean => this.#chunks.at(-1)!.at(-1) === 0x0a || this.#waitingBytes >= gatheredBytes() || !this.isOpen;
    if (isWhole()) return;
    const late = delay(restMs, true);
    while (!isWhole()) if (await Promise.race([this.#news(), late]) === true) return;
  }

  /** Gathers nothing for a while, since the primary's clients wait for this server. */
  hurry(): void {
    this.#beginSample(0);
  }

  #beginSample(bytesPerMs: number): void {
    this.#gatherMs = bytesPerMs * sampleMs < fastBytes ? 0 : Math.min(gatherMsMax, gatheredBytes() / bytesPerMs);
    this.#sample.atMs = this.#now();
    this.#sample.bytes = 0;
  }

  /** Whether bytes have come that are not taken yet. */
  get hasMore(): boolean {
    return this.#chunks.length > 0;
  }

  /** Puts bytes back, so that they come first again. */
  giveBack(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.#chunks.unshift(bytes);
    this.#waitingBytes += bytes.length;
  }

  async #news(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    await new Promise<void>((resolve) => { this.#onNews = resolve; });
  }

  /** Counts bytes that have come, and returns whether the reader has taken them. */
  #offer(bytes: Uint8Array, start: number, end: number): boolean {
    this.heardMs = this.#now();
    this.#onBytes(end - start);
    this.#sample.bytes += end - start;
    return this.#taker?.(bytes, start, end) === true;
  }

  readonly #takeOrCopy = (bytes: Uint8Array, start: number, end: number): void => {
    if (!this.#offer(bytes, start, end)) this.#copy(bytes, start, end);
  };

  #copy(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    const fitsRead = length >= primaryReadBytes / 8 && length <= primaryReadBytes;
    const chunk = fitsRead ? this.#memoryForRead().subarray(0, length) : Buffer.allocUnsafe(length);
    copyBytes(chunk, 0, bytes, start, length);
    this.#keep(chunk);
  }

  #memoryForRead(): Buffer {
    return this.#spare.pop() ?? Buffer.allocUnsafeSlow(primaryReadBytes);
  }

  #keep(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#waitingBytes += chunk.length;
    if (this.#waitingBytes >= primaryWaitingBytesMax) this.#socket.pause();
    this.wake();
  }
}
