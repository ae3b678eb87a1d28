/** A client of a node, over TCP, TLS or a unix socket. It logs in, and its requests are answered in order. */
import { connect as connectTcp, isIP } from 'node:net';
import type { Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import { encodeWords } from '../protocol/encode-request.ts';
import { Connection } from './connection.ts';
import { expectIdentity, type Identity } from './identity.ts';
import { Refusal } from './link-errors.ts';
import { ErrorReply, keepingSink, type Value } from './move/resp-reader.ts';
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
    /** The host name that the user has given. The certificates of other nodes may have it in the place of their own. */
    readonly givenName?: string;
    /** The passphrase of the key, if it has one. */
    readonly passphrase?: string;
    /** Whether the names in the certificate do not matter, as among nodes; the authority must have signed it in any case. */
    readonly anyName?: boolean;
  };
  readonly login?: { readonly user: string | undefined; readonly password: string };
  /** Who has to answer. Every kind of connection checks that after the login. */
  readonly identity?: Identity | undefined;
  /** How long the node may be silent while a reply is due; 0 for any time. */
  readonly silenceMsMax?: number;
  /** Whether strings in replies come as Buffers, as keys that are no UTF-8 need. */
  readonly returnsBuffers?: boolean;
}

/** A server that the user has named. */
export interface Endpoint {
  /** The address for people, without a password. */
  readonly name: string;
  readonly address: Address;
  readonly access: Access;
  /** The database in the URL. */
  readonly db: number | undefined;
}

/** How long a node may be silent while a reply is due. */
const silenceMsUsual = 5000;

export class Client extends Connection {
  readonly #returnsBuffers: boolean;

  private constructor(socket: Socket, { silenceMsMax = silenceMsUsual, returnsBuffers = false }: Access) {
    super(socket.setTimeout(silenceMsMax), keepingSink);
    this.#returnsBuffers = returnsBuffers;
  }

  /** Resolves with a client that is connected to the node meant, and logged in. Rejects with the reason if not. */
  static async connect(address: Address, access: Access = {}): Promise<Client> {
    const client = new Client(openSocket(address, access), access);
    const { login } = access;
    try {
      if (login !== undefined) await client.call(...authWords(login));
      await expectIdentity(access.identity, (...words) => client.call(...words));
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  /** Sends a command and resolves with the reply. Rejects with the text of an error reply, or with the reason why there is no reply. */
  async call(...words: readonly Word[]): Promise<Reply> {
    const [value] = await this.send(encodeWords(words), 1);
    const reply = this.#decode(value!);
    if (reply instanceof Refusal) throw reply;
    return reply;
  }

  /** Sends commands in one write, and resolves with the outcome of each. */
  async pipeline(commands: readonly (readonly Word[])[]): Promise<PromiseSettledResult<Reply>[]> {
    this.socket.cork();
    const replies = commands.map((words) => this.call(...words));
    this.socket.uncork();
    return await Promise.allSettled(replies);
  }

  async text(...words: readonly string[]): Promise<string> {
    return String(await this.call(...words));
  }

  /** Errors within an array, as in the reply to EXEC, stay in their places. */
  #decode(value: Value): Reply | Refusal {
    if (value instanceof ErrorReply) return new Refusal(Buffer.from(value.text, 'latin1').toString());
    if (Array.isArray(value)) return value.map((element: Value) => this.#decode(element) as Reply);
    if (typeof value !== 'string') return value as number | null;
    const bytes = Buffer.from(value, 'latin1');
    return this.#returnsBuffers ? bytes : bytes.toString();
  }
}

export function authWords({ user, password }: NonNullable<Access['login']>): string[] {
  return ['AUTH', ...(user === undefined ? [] : [user]), password];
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
export function memberAccess(access: Access, identity: Identity | undefined): Access {
  const { tls } = access;
  return { ...access, identity, ...(tls?.caFile === undefined ? {} : { tls: { ...tls, anyName: true } }) };
}

export function openSocket(address: Address, { tls }: Access): Socket {
  if ('socketPath' in address) return connectTcp({ path: address.socketPath });
  if (tls === undefined) return connectTcp(address);
  const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((path) => (path === undefined ? undefined : read(path)));
  const servername = tls.serverName ?? (isIP(address.host) === 0 ? address.host : tls.givenName);
  const [name, otherName] = [tls.serverName ?? address.host, tls.serverName ?? tls.givenName ?? address.host];
  return connectTls({
    ...address,
    rejectUnauthorized: !tls.insecure,
    ...(servername === undefined ? {} : { servername }),
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined || key === undefined ? {} : { cert, key }),
    ...(tls.passphrase === undefined ? {} : { passphrase: tls.passphrase }),
    checkServerIdentity: (_, shown) => (tls.anyName === true ? undefined : checkServerIdentity(otherName, shown) && checkServerIdentity(name, shown)),
  });
}

function read(path: string): Buffer {
  try {
    return readSmallFile(path);
  } catch (error) {
    throw new Error(`cannot read ${path}: ${reasonOf(error)}`, { cause: error });
  }
}
