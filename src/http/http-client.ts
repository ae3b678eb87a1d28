/**
 * The client behind one request. It is a client of the door like any other: CLIENT LIST shows it while the request lasts, its user's
 * rights and all limits hold for it, and CLIENT KILL ends the request.
 */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { encodeRequest } from '../protocol/encode-request.ts';
import { maxClients, noAuth } from '../protocol/errors.ts';
import { certifiedNames } from '../socket/certified-names.ts';
import type { ConnectionKind } from '../socket/connection.ts';
import { DirectConnection } from '../socket/direct-connection.ts';
import { ClientSocket } from './client-socket.ts';
import type { Login } from './credentials.ts';
import { HttpError } from './http-error.ts';
import type { HttpHost, Words } from './http-host.ts';
import { waitingBytes } from './pipelining.ts';
import { errorOf } from './replies.ts';

/** The size of the pieces in which commands are handed to the door, which may stop reading between them. */
const pieceBytes = 64 * 1024;
/** About what the objects for one command and its reply take, and those for each of its words. */
const commandBytes = 400;
const wordBytes = 32;

export class HttpClient {
  /** Takes what comes after the replies that were waited for, such as messages. */
  onPush: (reply: Buffer) => void = () => {};
  onClose: () => void = () => {};
  readonly socket: ClientSocket;
  /** The user whose rights the client has, and the password that it gave; '' if it gave none. */
  readonly login: Login;
  /** The memory that the body and the commands of the request take. */
  requestBytes = 0;
  readonly #host: HttpHost;
  /** Whether a certificate has proved who the client is, and no password. */
  #isCertified = false;
  #replies: Buffer[] = [];
  #missing = 0;
  #settle: () => void = () => {};

  private constructor(host: HttpHost, below: Socket, login: Login, names: readonly string[]) {
    this.socket = new ClientSocket(below, { onReply: (reply) => this.#take(reply), onClose: () => this.#end() });
    this.login = login;
    this.#host = host;
    const connection = new RequestConnection(this, below, names);
    connection.start(host.door.welcome(connection));
    connection.readChunks();
  }

  /**
   * Opens a client that has come over the socket: the user of its login, else the one that its certificate names, else the default user if
   * that needs no password. Rejects with HttpError if it is nobody, or there is no room for it.
   */
  static async open(host: HttpHost, below: Socket, login: Login | undefined): Promise<HttpClient> {
    const { door, config: { values }, access } = host;
    if (door.sessions.count >= values.maxclients) throw new HttpError(503, maxClients);
    const names = 'encrypted' in below ? certifiedNames(below as TLSSocket, values['tls-auth-clients-user']) : [];
    const certified = names.find((name) => access.find(name)?.isOn === true);
    const isAnybodyLetIn = access.defaultUser.isOn && access.defaultUser.needsNoPassword;
    if (login === undefined && certified === undefined && !isAnybodyLetIn) throw new HttpError(401, noAuth);
    const client = new HttpClient(host, below, login ?? { user: certified ?? 'default', password: '' }, names);
    client.#isCertified = login === undefined && certified !== undefined;
    // Any password makes a client the default user if that needs none, and it is that user already.
    if (login === undefined || (login.user === 'default' && isAnybodyLetIn && certified === undefined)) return client;
    try {
      const [answer] = await client.execute([['AUTH', login.user, login.password].map((word) => Buffer.from(word, 'latin1'))]);
      const refusal = errorOf(answer!);
      if (refusal !== undefined) throw new HttpError(401, refusal);
      return client;
    } catch (error) {
      client.close();
      throw error;
    }
  }

  get user(): string {
    return this.login.user;
  }

  /** Whether the same login would still be accepted. */
  get isLoginValid(): boolean {
    const user = this.#host.access.find(this.user);
    if (user === undefined) return false;
    return this.#isCertified ? user.isOn : user.accepts(Buffer.from(this.login.password, 'latin1'));
  }

  /** How long the other side may read nothing of a response; 0 for any time. */
  get timeoutMs(): number {
    return this.#host.config.values.timeout * 1000;
  }

  /** Executes commands, and resolves with their replies in RESP2. Rejects with HttpError if the client is closed meanwhile. */
  async execute(commands: readonly Words[]): Promise<readonly Buffer[]> {
    if (this.socket.destroyed) throw closedByServer();
    this.#replies = [];
    this.#missing = commands.length;
    const answered = new Promise<void>((resolve) => { this.#settle = resolve; });
    for (const command of commands) {
      this.requestBytes += commandBytes + command.length * wordBytes;
      this.#send(encodeRequest(...command));
    }
    await answered;
    if (this.socket.isTooLarge) throw new HttpError(400, 'ERR the reply is too large for HTTP');
    if (this.#missing > 0) throw closedByServer();
    return this.#replies;
  }

  close(): void {
    this.socket.destroy();
  }

  #send(bytes: Buffer): void {
    for (let start = 0; start < bytes.length; start += pieceBytes) this.socket.push(bytes.subarray(start, start + pieceBytes));
  }

  #take(reply: Buffer): void {
    if (this.#missing === 0) {
      this.socket.replyBytes -= reply.length;
      this.onPush(reply);
      return;
    }
    this.#replies.push(reply);
    if (--this.#missing === 0) this.#settle();
  }

  #end(): void {
    this.#settle();
    this.onClose();
  }
}

export function closedByServer(): HttpError {
  return new HttpError(503, 'ERR the server has closed the connection');
}

/** The connection as the door sees it. It also reports what the request and its response take outside of the door. */
class RequestConnection extends DirectConnection {
  readonly #client: HttpClient;
  readonly #below: Socket;

  constructor(client: HttpClient, below: Socket, names: readonly string[]) {
    const kind: ConnectionKind = 'encrypted' in below ? 'tls' : 'tcp';
    super(client.socket as unknown as Socket, kind, '', names);
    this.#client = client;
    this.#below = below;
  }

  override get isHttp(): boolean {
    return true;
  }

  override get heldBytes(): number {
    const { requestBytes, socket } = this.#client;
    // What the door has read of the request counts there.
    return Math.max(0, requestBytes - this.input.length) + socket.replyBytes + this.#below.writableLength + waitingBytes(this.#below);
  }
}
