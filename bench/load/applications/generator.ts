/** The load generator: a pool of clients that send prepared exchanges, each one at a time. It blocks this thread while it runs. */
import { encodeCommand } from '../../../test/support/resp-client.ts';
import { addressOf, BareSocket, Readiness } from './bare-socket.ts';
import type { Exchange, Load } from './loads.ts';
import { ReplyCounter } from './reply-counter.ts';

/** Commands that are sent at once, and those of the same exchange that follow their replies. */
export interface RoundTrip {
  readonly bytes: Buffer;
  readonly address: bigint;
  readonly replyCount: number;
  readonly next: RoundTrip | undefined;
}

export interface Answered {
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Client {
  readonly number: number;
  readonly replies: ReplyCounter;
  socket: BareSocket | undefined;
  next: RoundTrip | undefined;
  beganMs: number;
}

export const usualClientCount = 50;
const preparedBytesMax = 64e6;
const patienceSeconds = 30;
const waitMsMax = 100;
const received = Buffer.allocUnsafeSlow(256 * 1024);
const receivedAddress = addressOf(received);
const ping = roundTrip([['PING']]);

/** Returns up to `count` exchanges, which are then sent again and again. */
export function prepareExchanges(load: Load, count: number): RoundTrip[] {
  const exchanges: RoundTrip[] = [];
  for (let bytes = 0; exchanges.length < count && bytes < preparedBytesMax; bytes += exchanges.at(-1)!.bytes.length) {
    const commands = load.exchange(exchanges.length);
    exchanges.push(load.reconnects ? oneByOne(commands)! : roundTrip(commands));
  }
  return exchanges;
}

export class Generator {
  readonly #load: Load;
  readonly #port: number;
  readonly #exchanges: readonly RoundTrip[];
  readonly #readiness = new Readiness();
  /** Those that send exchanges, and then the workers. */
  readonly #clients: readonly Client[];
  readonly #senderCount: number;
  readonly #workersRequest: RoundTrip | undefined;
  readonly #idle: Client[];
  #sentCount = 0;
  #latenciesMs: number[] = [];

  constructor(load: Load, exchanges: readonly RoundTrip[], port: number) {
    const { clientCount = usualClientCount, workers, reconnects } = load;
    this.#load = load;
    this.#port = port;
    this.#exchanges = exchanges;
    this.#senderCount = clientCount;
    this.#workersRequest = workers && roundTrip([workers.command]);
    const length = clientCount + (workers?.count ?? 0);
    this.#clients = Array.from({ length }, (_, number) => ({ number, replies: new ReplyCounter(), socket: undefined, next: undefined, beganMs: 0 }));
    this.#idle = this.#clients.slice(0, clientCount);
    // A first reply shows that the server has the client, and takes TLS tickets off the socket, at which a later read would block.
    for (const client of reconnects ? [] : this.#clients) {
      this.#send(client, ping);
      while (client.replies.owed > 0) read(client);
    }
    for (const worker of this.#clients.slice(clientCount)) this.#send(worker, this.#workersRequest!);
  }

  /** Sends as fast as the server answers, or at a rate. Latency then counts from when an exchange was due, even if no client was free. */
  run(seconds: number, perSecond?: number): Answered {
    const intervalMs = perSecond === undefined ? 0 : 1000 / perSecond;
    let dueMs = performance.now();
    const endMs = dueMs + seconds * 1000;
    this.#latenciesMs = [];
    for (let nowMs = dueMs; nowMs < endMs || this.#idle.length < this.#senderCount; nowMs = performance.now()) {
      if (nowMs > endMs + patienceSeconds * 1000) throw new Error(`no reply within ${patienceSeconds} s`);
      if (nowMs >= endMs) dueMs = Infinity;
      for (; dueMs <= nowMs && this.#idle.length > 0; dueMs += intervalMs) this.#begin(perSecond === undefined ? nowMs : dueMs);
      this.#readAll(this.#idle.length === 0 ? waitMsMax : Math.max(0, Math.min(dueMs - performance.now(), waitMsMax)));
    }
    const count = this.#latenciesMs.length;
    // Without a rate, latency says little, and sorting would count as a part of the run.
    if (perSecond === undefined) return { count, p50Ms: Number.NaN, p99Ms: Number.NaN };
    const sorted = Float64Array.from(this.#latenciesMs).toSorted();
    return { count, p50Ms: sorted[Math.floor(count * 0.5)]!, p99Ms: sorted[Math.floor(count * 0.99)]! };
  }

  close(): void {
    for (const { socket } of this.#clients) socket?.close();
    this.#readiness.close();
  }

  #begin(beganMs: number): void {
    const client = this.#idle.shift()!;
    client.beganMs = beganMs;
    this.#send(client, this.#exchanges[this.#sentCount++ % this.#exchanges.length]!);
  }

  #send(client: Client, { address, bytes, replyCount, next }: RoundTrip): void {
    if (client.socket === undefined) {
      client.socket = new BareSocket(this.#port, this.#load.overTls === true);
      this.#readiness.watch(client.socket, client.number);
    }
    client.replies.owed = replyCount;
    client.next = next;
    client.socket.write(address, bytes.length);
  }

  #readAll(waitMs: number): void {
    for (let i = 0, count = this.#readiness.wait(waitMs); i < count; i++) {
      const client = this.#clients[this.#readiness.numberAt(i)]!;
      read(client);
      if (client.replies.owed > 0) continue;
      const next = client.number < this.#senderCount ? client.next : this.#workersRequest;
      if (next === undefined) this.#finish(client);
      else this.#send(client, next);
    }
  }

  #finish(client: Client): void {
    this.#latenciesMs.push(performance.now() - client.beganMs);
    this.#idle.push(client);
    if (!this.#load.reconnects) return;
    client.socket!.close();
    client.socket = undefined;
  }
}

function read({ socket, replies }: Client): void {
  replies.take(received, socket!.read(receivedAddress, received.length));
}

function roundTrip(commands: Exchange, next?: RoundTrip): RoundTrip {
  const bytes = Buffer.concat(commands.map(encodeCommand));
  return { bytes, address: addressOf(bytes), replyCount: commands.length, next };
}

function oneByOne([first, ...rest]: Exchange): RoundTrip | undefined {
  return first && roundTrip([first], oneByOne(rest));
}
