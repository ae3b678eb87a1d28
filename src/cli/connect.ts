/** A client of a node, over TCP, TLS or a unix socket. It logs in, and its requests are answered in order. */
import { connect as connectTcp } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import RedisParser from 'redis-parser';
import { encodeWords } from '../protocol/encode-request.ts';
import { reasonOf } from './reason.ts';
import { readSmallFile } from './standard-streams.ts';

export type Reply = string | Buffer | number | null | readonly Reply[];

export type Word = string | Uint8Array;

export type Address = { readonly host: string; readonly port: number } | { readonly socketPath: string };

export interface Access {
  readonly tls?: {
    readonly insecure: boolean;
    readonly certFile: string | undefined;
    readonly keyFile: string | undefined;
    readonly caFile: string | undefined;
    readonly serverName: string | undefined;
    /** The passphrase of the key, if it has one. */
    readonly passphrase?: string;
    /** Whether the names in the certificate do not matter, as among nodes; the authority must have signed it in any case. */
    readonly anyName?: boolean;
  };
  readonly login?: { readonly user: string | undefined; readonly password: string };
  /** How long the node may be silent while a reply is due; 0 for any time. */
  readonly silenceMsMax?: number;
  /** Whether strings in replies come as Buffers, as keys that are no UTF-8 need. */
  readonly returnsBuffers?: boolean;
}

interface Waiting {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: Error) => void;
}

/** How long a node may be silent while a reply is due. */
const silenceMsUsual = 5000;

export class Client {
  readonly #socket: Socket;
  readonly #waiting: Waiting[] = [];
  #failure: Error | undefined;

  private constructor(socket: Socket, { silenceMsMax = silenceMsUsual, returnsBuffers = false }: Access) {
    this.#socket = socket;
    const parser = new RedisParser({
      returnBuffers: returnsBuffers,
      returnReply: (reply) => this.#waiting.shift()?.resolve(reply as Reply),
      returnError: (error) => this.#waiting.shift()?.reject(error),
      returnFatalError: (error) => this.#fail(error),
    });
    socket.once('connect', () => {
      if (isOwnEcho(socket)) this.#fail(refusal());
    });
    socket.on('data', (chunk: Buffer) => parser.execute(chunk));
    socket.on('error', (error) => this.#fail(new Error(reasonOf(error), { cause: error })));
    socket.on('close', () => this.#fail(new Error('the connection was closed')));
    socket.setTimeout(silenceMsMax, () => {
      if (this.#waiting.length > 0) this.#fail(new Error(`nothing came within ${silenceMsMax / 1000} s`));
    });
  }

  /** Resolves with a client that is connected and logged in. Rejects with the reason if that fails. */
  static async connect(address: Address, access: Access = {}): Promise<Client> {
    const client = new Client(openSocket(address, access), access);
    const { login } = access;
    try {
      if (login !== undefined) await client.call('AUTH', ...(login.user === undefined ? [] : [login.user]), login.password);
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /** Sends a command and resolves with the reply. Rejects with the text of an error reply, or with the reason why there is no reply. */
  async call(...words: readonly Word[]): Promise<Reply> {
    if (this.#failure !== undefined) throw this.#failure;
    // This may not use Promise.withResolvers, since tests call it on any Node from version 20 on.
    return await new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#socket.write(encodeWords(words));
    });
  }

  /** Sends commands in one write, and resolves with the outcome of each. */
  async pipeline(commands: readonly (readonly Word[])[]): Promise<PromiseSettledResult<Reply>[]> {
    this.#socket.cork();
    const replies = commands.map((words) => this.call(...words));
    this.#socket.uncork();
    return await Promise.allSettled(replies);
  }

  async text(...words: readonly string[]): Promise<string> {
    return String(await this.call(...words));
  }

  close(): void {
    this.#fail(new Error('closed'));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }
}

/** Calls `use` with a client, and closes the client afterwards. */
export async function withClient<T>(address: Address, access: Access, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await Client.connect(address, access);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Whether a call failed because the node answered with an error, and not because of the connection. */
export function isErrorReply(error: unknown): error is Error {
  return error instanceof Error && error.name === 'ReplyError';
}

/**
 * Returns how to get into the members of a cluster that a first node has named. They are known by IP addresses, which certificates
 * rarely name, so a certificate of the given authority is enough, as among the nodes. The system's authorities vouch for names only.
 */
export function memberAccess(access: Access): Access {
  return access.tls?.caFile === undefined ? access : { ...access, tls: { ...access.tls, anyName: true } };
}

export function openSocket(address: Address, { tls }: Access): Socket {
  if ('socketPath' in address) return connectTcp({ path: address.socketPath });
  if (tls === undefined) return connectTcp(address);
  const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((path) => (path === undefined ? undefined : read(path)));
  return connectTls({
    ...address,
    rejectUnauthorized: !tls.insecure,
    ...(tls.serverName === undefined ? {} : { servername: tls.serverName }),
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined || key === undefined ? {} : { cert, key }),
    ...(tls.passphrase === undefined ? {} : { passphrase: tls.passphrase }),
    ...(tls.anyName === true ? { checkServerIdentity: () => undefined } : {}),
  });
}

/**
 * Whether the system has connected the socket to itself. That can happen when nobody listens on the port, since the system may
 * choose that same port for the outgoing connection.
 */
function isOwnEcho({ localPort, remotePort, localAddress, remoteAddress }: Socket): boolean {
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress;
}

function refusal(): Error {
  return new Error('Connection refused', { cause: Object.assign(new Error('nobody listens'), { code: 'ECONNREFUSED' }) });
}

function read(path: string): Buffer {
  try {
    return readSmallFile(path);
  } catch (error) {
    throw new Error(`cannot read ${path}: ${reasonOf(error)}`, { cause: error });
  }
}
