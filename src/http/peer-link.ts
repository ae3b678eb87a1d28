/**
 * A connection to another node of the cluster for a user of the live page. It logs in as that user, never as the node, so the other
 * node's own rules decide what is executed.
 */
import type { Socket } from 'node:net';
import { idQuestion, otherIdText, withholdsId } from '../protocol/node-identity.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import type { Login } from './credentials.ts';
import type { HttpHost, Words } from './http-host.ts';
import { errorOf } from './replies.ts';
import { ReplySplitter } from './reply-splitter.ts';

/** How long a node may take to log a user in, or to tell its figures. */
export const peerTimeoutMs = 3000;
const replyBytesMax = 64 * 1024 * 1024;

/** The other node answers, and does not accept the user. */
export class LoginRejected extends Error {}

export class PeerLink {
  readonly #socket: Socket;
  #replies: Buffer[] = [];
  #replyBytes = 0;
  #failure: Error | undefined;
  #wake: () => void = () => {};

  private constructor(socket: Socket) {
    const splitter = new ReplySplitter((reply) => this.#replies.push(reply));
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#replyBytes += chunk.length;
      if (this.#replyBytes > replyBytesMax) this.close('its reply is too large for HTTP');
      else splitter.feed(chunk);
      this.#wake();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => this.close(error.code === 'ECONNREFUSED' ? 'connection refused' : error.message));
    socket.on('close', () => this.close('it has closed the connection'));
  }

  /** Connects to the member with this id and logs in. Rejects with the reason. */
  static async open(host: HttpHost, id: string, { user, password }: Login): Promise<PeerLink> {
    const link = new PeerLink(host.connectToMember(id));
    const login = ['AUTH', Buffer.from(user, 'latin1'), Buffer.from(password, 'latin1')];
    const [answer, identity] = await link.execute([login, idQuestion], peerTimeoutMs);
    const told = errorOf(identity!) ?? identity!.toString('latin1').split('\r\n')[1] ?? '';
    const rejection = errorOf(answer!) ?? (told === id || withholdsId(told) ? undefined : otherIdText(told, id));
    if (rejection === undefined) return link;
    link.close();
    throw rejection.startsWith('WRONGPASS') ? new LoginRejected('it does not accept your user and password') : new Error(rejection);
  }

  /** Resolves with the replies in RESP2. Rejects with the reason, and the link is closed then. One call at a time. */
  async execute(commands: readonly Words[], timeoutMs?: number): Promise<readonly Buffer[]> {
    const timer = timeoutMs === undefined ? undefined : setTimeout(() => this.close(`nothing came within ${timeoutMs / 1000} s`), timeoutMs).unref();
    this.#replies = [];
    this.#replyBytes = 0;
    if (this.#failure === undefined) this.#socket.write(Buffer.concat(commands.map((command) => encodeRequest(...command))));
    while (this.#replies.length < commands.length && this.#failure === undefined) await new Promise<void>((resolve) => { this.#wake = resolve; });
    clearTimeout(timer);
    if (this.#replies.length < commands.length) throw this.#failure!;
    return this.#replies;
  }

  close(reason = 'the connection was closed'): void {
    this.#failure ??= new Error(reason);
    this.#socket.destroy();
    this.#wake();
  }
}
