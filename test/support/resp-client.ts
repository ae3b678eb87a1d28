/**
 * A client that shows bytes: it sends what it is given and hands back each reply exactly as it came,
 * over TCP, TLS or a unix socket. Replies are awaited in order; nothing is retried.
 */
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import type { Socket } from 'node:net';
import { readFileSync } from 'node:fs';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import { encodeCommand } from '../../src/benchmark/exchanges.ts';
import type { Certificates } from './certificates.ts';
import { decodeReply, findReplyEnd } from './resp-reply.ts';
import type { Progress, Reply } from './resp-reply.ts';
import { patienceMs, within } from './until.ts';

export { encodeCommand };

export type Word = string | number | Uint8Array;

export type Target =
  | { readonly host: string; readonly port: number; readonly localAddress?: string }
  | { readonly path: string }
  | { readonly host: string; readonly tlsPort: number; readonly tls: Certificates; readonly withoutCert?: boolean };

/** The value with which a read resolves when the server has closed the connection. */
export const CLOSED = Symbol('closed');

export class RespClient {
  readonly socket: Socket;
  readonly replyTimeoutMs: number;
  #chunks: Buffer[] = [];
  #length = 0;
  #wantedLength = 1;
  #progress: Progress = { at: 0, left: 1 };
  #closed = false;
  #wake: (() => void) | undefined;

  private constructor(socket: Socket, replyTimeoutMs: number) {
    this.socket = socket;
    this.replyTimeoutMs = replyTimeoutMs;
    socket.on('data', (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.#length += chunk.length;
      if (this.#length >= this.#wantedLength) this.#wake?.();
    });
    socket.on('error', () => undefined);
    const close = (): void => {
      this.#closed = true;
      this.#wake?.();
    };
    socket.on('end', close);
    socket.on('close', close);
  }

  static async connect(target: Target, options: { replyTimeoutMs?: number } = {}): Promise<RespClient> {
    const socket = open(target);
    await within('the connection is made', once(socket, 'tlsPort' in target ? 'secureConnect' : 'connect'));
    socket.setNoDelay(true);
    return new RespClient(socket, options.replyTimeoutMs ?? patienceMs);
  }

  get closed(): boolean {
    return this.#closed;
  }

  write(bytes: string | Uint8Array): void {
    this.socket.write(bytes);
  }

  /** Bytes of the next whole reply, or CLOSED when the server closed before it. */
  async readReply(timeoutMs = this.replyTimeoutMs): Promise<Buffer | typeof CLOSED> {
    for (;;) {
      const reply = this.#takeReply();
      if (reply !== undefined) return reply;
      if (this.#closed) return CLOSED;
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      await within('the reply arrives', woken, timeoutMs);
    }
  }

  /** Everything the server still sends, once it has closed the connection. */
  async readToEnd(timeoutMs = this.replyTimeoutMs): Promise<Buffer> {
    if (!this.#closed) {
      this.#wantedLength = Number.MAX_SAFE_INTEGER;
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      await within('the server closes the connection', woken, timeoutMs);
    }
    return Buffer.concat(this.#chunks.splice(0));
  }

  /** Sends one command and gives its reply's bytes. */
  async callRaw(...words: Word[]): Promise<Buffer> {
    this.write(encodeCommand(words));
    const reply = await this.readReply();
    if (reply === CLOSED) throw new Error(`closed instead of a reply to ${words.join(' ')}`);
    return reply;
  }

  /** Sends one command and gives its reply's value; an error reply is a value too. */
  async call(...words: Word[]): Promise<Reply> {
    return decodeReply(await this.callRaw(...words));
  }

  /** Sends all commands in one write and gives the bytes of their replies in order. */
  async pipelineRaw(commands: readonly (readonly Word[])[]): Promise<Buffer[]> {
    this.write(Buffer.concat(commands.map(encodeCommand)));
    const replies: Buffer[] = [];
    while (replies.length < commands.length) {
      const reply = await this.readReply();
      if (reply === CLOSED) throw new Error(`closed after ${replies.length} of ${commands.length} replies`);
      replies.push(reply);
    }
    return replies;
  }

  async pipeline(commands: readonly (readonly Word[])[]): Promise<Reply[]> {
    return (await this.pipelineRaw(commands)).map(decodeReply);
  }

  close(): void {
    this.socket.destroy();
  }

  #takeReply(): Buffer | undefined {
    if (this.#length === 0 || this.#length < this.#wantedLength) return undefined;
    const buffer = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    const found = findReplyEnd(buffer, 0, this.#progress);
    if (found.complete) this.#progress = { at: 0, left: 1 };
    this.#wantedLength = found.complete ? 1 : found.end;
    const rest = found.complete ? buffer.subarray(found.end) : buffer;
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#length = rest.length;
    return found.complete ? buffer.subarray(0, found.end) : undefined;
  }
}

function open(target: Target): Socket {
  if ('path' in target) return connectTcp({ path: target.path });
  if ('port' in target) return connectTcp(target);
  return connectTls({ host: target.host, port: target.tlsPort, secureContext: contextOf(target.tls, target.withoutCert === true) });
}

/** OpenSSL's SSL_OP_NO_TX_CERTIFICATE_COMPRESSION. Otherwise a client spends most of each handshake in Brotli. */
const noCertificateCompression = 2 ** 33;

/** A context takes longer to make than a handshake. They are kept by the contents of their files, since tests renew certificates. */
const contexts = new Map<string, SecureContext>();

function contextOf({ caFile, clientCertFile, clientKeyFile }: Certificates, withoutCert: boolean): SecureContext {
  const own = withoutCert ? {} : { cert: readFileSync(clientCertFile, 'utf8'), key: readFileSync(clientKeyFile, 'utf8') };
  const options = { ca: readFileSync(caFile, 'utf8'), secureOptions: noCertificateCompression, ...own };
  const name = JSON.stringify(options);
  if (!contexts.has(name)) contexts.set(name, createSecureContext(options));
  return contexts.get(name)!;
}
