/**
 * A connection that carries many commands at a time. It has one promise for all of them, where ../connect.ts has one for each, and its
 * replies are those of resp-reader.ts.
 */
import type { Socket } from 'node:net';
import { type Access, type Address, openSocket } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { bytesOf, commandText, ErrorReply, ProtocolError, RespReader, type Sink, type Value } from './resp-reader.ts';

/** There is no reply, or one which says that the server cannot serve for now. Another try may succeed. */
export class LinkError extends Error {}

/** The server has answered with an error. */
export class Refusal extends Error {}

interface Waiting {
  readonly replies: Value[];
  readonly count: number;
  readonly resolve: (replies: Value[]) => void;
  readonly reject: (error: Error) => void;
}

const passingErrors = /^(?:LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|MOVED|ASK|READONLY|NOREPLICAS|NOSYNCREPLICAS) /;
const connectMsMax = 10_000;
export const silenceMsMax = 60_000;
/** The name that CLIENT LIST shows. */
export const clientName = 'tessera-move';

export class Link {
  /** Called with each message of a subscription. */
  onMessage: ((message: readonly Value[]) => void) | undefined;
  /** Whether MOVED and ASK are replies like others. */
  givesRedirects = false;
  readonly #socket: Socket;
  readonly #waiting: Waiting[] = [];
  #failure: LinkError | undefined;

  private constructor(socket: Socket, openSink?: (byteLength: number) => Sink) {
    this.#socket = socket.setNoDelay();
    const reader = new RespReader((value) => this.#take(value), openSink);
    socket.on('data', (chunk: Buffer) => {
      try {
        reader.push(chunk);
      } catch (error) {
        this.#fail(error instanceof ProtocolError ? 'what answers there is no Redis server' : reasonOf(error));
      }
    });
    socket.on('error', (error) => this.#fail(reasonOf(error)));
    socket.on('close', () => this.#fail('the connection was closed'));
    socket.on('timeout', () => {
      if (this.#waiting.length > 0) this.#fail(`nothing came within ${socket.timeout! / 1000} s`);
    });
  }

  /** Resolves with a link that is logged in and has selected the database. Rejects with LinkError or Refusal. */
  static async open(address: Address, access: Access, db: number, openSink?: (byteLength: number) => Sink): Promise<Link> {
    const link = new Link(openSocket(address, access).setTimeout(connectMsMax), openSink);
    try {
      for (const words of loginOf(access)) await link.call(...words);
      // Reading every key would otherwise make a cache forget which ones are in use. Servers before Redis 7.2 refuse NO-TOUCH.
      await link.ask([['CLIENT', 'SETNAME', clientName], ['CLIENT', 'NO-TOUCH', 'ON']]);
      if (db !== 0) await link.call('SELECT', String(db));
    } catch (error) {
      link.close();
      throw error;
    }
    link.#socket.setTimeout(silenceMsMax);
    return link;
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /** Sends `count` commands, and resolves with their replies, errors among them. Rejects with LinkError. */
  send(commands: string | Buffer, count: number): Promise<Value[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (count === 0) return Promise.resolve([]);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ replies: [], count, resolve, reject });
      // What is sent in one turn of the event loop leaves in one write.
      if (this.#socket.writableCorked === 0 && commands.length < 4096) {
        this.#socket.cork();
        setImmediate(() => this.#socket.uncork());
      }
      this.#socket.write(commands, 'latin1');
    });
  }

  ask(commands: readonly (readonly string[])[]): Promise<Value[]> {
    return this.send(commands.map(commandText).join(''), commands.length);
  }

  /** Rejects with Refusal in the place of an error reply. */
  async call(...words: readonly string[]): Promise<Value> {
    const [reply] = await this.ask([words]);
    if (reply instanceof ErrorReply) throw new Refusal(reply.text);
    return reply!;
  }

  /** Resolves with undefined in the place of an error reply. */
  async tryCall(...words: readonly string[]): Promise<Value | undefined> {
    const [reply] = await this.ask([words]);
    return reply instanceof ErrorReply ? undefined : reply;
  }

  close(): void {
    this.#fail('closed');
  }

  #take(value: Value): void {
    const isPassing = value instanceof ErrorReply && passingErrors.test(value.text);
    if (isPassing && !(this.givesRedirects && redirectOf(value) !== undefined)) return this.#fail(value.text);
    if (this.onMessage !== undefined && Array.isArray(value) && (value[0] === 'message' || value[0] === 'pmessage')) return this.onMessage(value as Value[]);
    const first = this.#waiting[0];
    if (first === undefined || first.replies.push(value) < first.count) return undefined;
    this.#waiting.shift();
    return first.resolve(first.replies);
  }

  #fail(reason: string): void {
    this.#failure ??= new LinkError(reason);
    this.#socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }
}

/** Returns the address that a MOVED or an ASK names. */
export function redirectOf(reply: Value): string | undefined {
  return reply instanceof ErrorReply ? /^(?:MOVED|ASK) \d+ (\S+)$/.exec(reply.text)?.[1] : undefined;
}

function loginOf({ login }: Access): string[][] {
  return login === undefined ? [] : [['AUTH', ...(login.user === undefined ? [] : [login.user]), login.password].map(bytesOf)];
}
