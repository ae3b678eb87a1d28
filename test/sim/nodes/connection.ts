/** The connection of a client or an operator. It has no timeout: a request that is never answered keeps it waiting, and the seed fails. */
import { decodeReply, findReplyEnd, type Reply } from '../../support/resp-reply.ts';
import type { Endpoint } from '../platform/network.ts';
import type { Task, World } from './world.ts';

export type Words = readonly (string | number)[];

export const port = 6379;
/** The address of all clients, which no partition cuts off. */
export const clientIp = '127.0.0.2';
/** Has a node with `cluster-forward` answer for itself alone. */
export const noForwarding: Words = ['CLIENT', 'CAPA', 'redirect'];
/** The names and passwords of users, in seeds that have users (passwords.ts). */
export const logins = { operator: ['operator', 'to-operate'], application: ['application', 'to-apply'] } as const;
const pushMark = '>'.charCodeAt(0);

export function encodeAll(commands: readonly Words[]): Buffer {
  let text = '';
  for (const words of commands) {
    text += `*${words.length}\r\n`;
    for (const word of words) text += `$${Buffer.byteLength(String(word))}\r\n${word}\r\n`;
  }
  return Buffer.from(text);
}

export class Connection {
  /** Takes the push messages of RESP3, which are otherwise returned as replies. */
  onPush: ((message: readonly Reply[]) => void) | undefined;
  readonly #endpoint: Endpoint;
  #isReading = true;
  /** Whether the next reply is that to AUTH. */
  #isLoggingIn = false;
  #unsent: Buffer = Buffer.alloc(0);
  #received: Buffer[] = [];
  #receivedBytes = 0;
  #onChange = (): void => undefined;

  private constructor(endpoint: Endpoint, login: Words) {
    this.#endpoint = endpoint;
    endpoint.onChange = () => {
      this.#flush();
      if (endpoint.hasBytes && this.#isReading) this.#keep(endpoint.read(Infinity));
      this.#onChange();
    };
    this.#isLoggingIn = login.length > 0;
    if (this.#isLoggingIn) this.send(encodeAll([['AUTH', ...login]]));
  }

  /** Returns undefined if nobody listens. In a seed with users it logs in, and ends if that is refused. */
  static *open(world: World, ip: string, login: Words = logins.operator): Task<Connection | undefined> {
    let endpoint!: Endpoint;
    yield (resume) => { endpoint = world.network.connect(clientIp, { ip, port }, resume); };
    if (endpoint.peer !== undefined) return new Connection(endpoint, world.has('users') ? login : []);
    endpoint.close();
    return undefined;
  }

  /** Whether nothing more will come. */
  get isOver(): boolean {
    return this.#endpoint.isReset || this.#endpoint.isAtEnd || this.#endpoint.isClosed;
  }

  /** A connection that does not read holds its sender back once the window is full. */
  setReading(isReading: boolean): void {
    this.#isReading = isReading;
    this.#endpoint.onChange();
  }

  send(bytes: Buffer): void {
    this.#unsent = this.#unsent.length === 0 ? bytes : Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Returns the next reply, or undefined once the connection has ended. */
  *reply(): Task<Reply | undefined> {
    for (;;) {
      const bytes = yield* this.#take((received) => findReplyEnd(received, 0).end);
      if (this.onPush === undefined || bytes?.[0] !== pushMark) return bytes && decodeReply(bytes);
      this.onPush(decodeReply(bytes) as Reply[]);
    }
  }

  /** Passes over the answer to SYNC. Returns false if that is no data set. */
  *skipDataSet(): Task<boolean> {
    let line: string | undefined;
    do line = (yield* this.#take((received) => received.indexOf('\n') + 1 || received.length + 1))?.toString();
    while (line === '\n');
    return line?.[0] === '$' && (yield* this.#take(() => Number(line.slice(1)))) !== undefined;
  }

  /** Sends a pipeline. Returns the replies that came before the connection ended. */
  *call(commands: readonly Words[]): Task<Reply[]> {
    this.send(encodeAll(commands));
    const replies: Reply[] = [];
    while (replies.length < commands.length) {
      const reply = yield* this.reply();
      if (reply === undefined) break;
      replies.push(reply);
    }
    return replies;
  }

  close(): void {
    this.#endpoint.close();
    this.#onChange();
  }

  /** Returns the next bytes. `lengthOf` tells how many, or how many it needs to see first. */
  *#take(lengthOf: (received: Buffer) => number): Task<Buffer | undefined> {
    if (this.#isLoggingIn) {
      this.#isLoggingIn = false;
      if ((yield* this.reply()) !== 'OK') {
        this.close();
        [this.#received, this.#receivedBytes] = [[], 0];
      }
    }
    for (let length = 1; ;) {
      if (this.#receivedBytes >= length) {
        const bytes = this.#received.length === 1 ? this.#received[0]! : Buffer.concat(this.#received);
        length = lengthOf(bytes);
        [this.#received, this.#receivedBytes] = [[], 0];
        this.#keep(length <= bytes.length ? bytes.subarray(length) : bytes);
        if (length <= bytes.length) return bytes.subarray(0, length);
      }
      if (this.isOver) return undefined;
      yield (resume) => { this.#onChange = resume; };
    }
  }

  #flush(): void {
    if (this.#unsent.length > 0 && !this.#endpoint.isReset) this.#unsent = this.#unsent.subarray(this.#endpoint.write(this.#unsent));
  }

  #keep(bytes: Buffer): void {
    if (bytes.length > 0) this.#received.push(bytes);
    this.#receivedBytes += bytes.length;
  }
}
