/** The load generator: clients that send prepared exchanges, each one at a time. A run blocks this thread. */
import { addressOf, BareSocket, Readiness } from './bare-socket.ts';
import { type RoundTrip, roundTrip } from './exchanges.ts';
import { type Load, usualClientCount } from './loads.ts';
import { ReplyCounter } from './reply-counter.ts';

export interface Answered {
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Clients extends Pick<Load, 'clientCount' | 'overTls' | 'reconnects' | 'workers'> {
  /** Where all clients go once one is told MOVED, or at `moveOn`. Refused exchanges are sent again there. */
  readonly nextPort?: number | undefined;
}

interface Client {
  readonly number: number;
  replies: ReplyCounter;
  socket: BareSocket | undefined;
  port: number;
  sent: RoundTrip | undefined;
  beganMs: number;
}

const patienceSeconds = 30;
const waitMsMax = 100;
const received = Buffer.allocUnsafeSlow(256 * 1024);
const receivedAddress = addressOf(received);

export class Generator {
  readonly #load: Clients;
  #port: number;
  readonly #exchanges: readonly RoundTrip[];
  readonly #readiness = new Readiness();
  /** Those that send exchanges, and then the workers. */
  readonly #clients: readonly Client[];
  readonly #senderCount: number;
  readonly #workersRequest: RoundTrip | undefined;
  readonly #idle: Client[];
  #sentCount = 0;
  #latenciesMs: number[] = [];
  #onAnswer: ((dueMs: number, latencyMs: number) => void) | undefined;

  constructor(load: Clients, exchanges: readonly RoundTrip[], port: number, password?: string) {
    const { clientCount = usualClientCount, workers, reconnects } = load;
    this.#load = load;
    this.#port = port;
    this.#exchanges = exchanges;
    this.#senderCount = clientCount;
    this.#workersRequest = workers && roundTrip([workers.command]);
    const length = clientCount + (workers?.count ?? 0);
    this.#clients = Array.from({ length }, (_, number) => ({
      number,
      replies: new ReplyCounter(),
      socket: undefined,
      port,
      sent: undefined,
      beganMs: 0,
    }));
    this.#idle = this.#clients.slice(0, clientCount);
    const greeting = roundTrip([password === undefined ? ['PING'] : ['AUTH', password]]);
    // A first reply shows that the server has the client. It also consumes TLS tickets, which would block a later read.
    for (const client of reconnects ? [] : this.#clients) {
      this.#send(client, greeting);
      while (client.replies.owed > 0) read(client);
    }
    for (const worker of this.#clients.slice(clientCount)) this.#send(worker, this.#workersRequest!);
  }

  /** The latencies of the last run. */
  get latenciesMs(): readonly number[] {
    return this.#latenciesMs;
  }

  /**
   * Sends as fast as the server answers, or at a rate. Latency then counts from when an exchange was due, even if no
   * client was free.
   */
  run(seconds: number, perSecond?: number): Answered {
    const intervalMs = perSecond === undefined ? 0 : 1000 / perSecond;
    let dueMs = performance.now();
    const endMs = dueMs + seconds * 1000;
    this.#latenciesMs = [];
    for (let nowMs = dueMs; nowMs < endMs || this.#idle.length < this.#senderCount; nowMs = performance.now()) {
      if (nowMs > endMs + patienceSeconds * 1000) throw new Error(`no reply within ${patienceSeconds} s`);
      if (nowMs >= endMs) dueMs = Infinity;
      for (; dueMs <= nowMs && this.#idle.length > 0; dueMs += intervalMs)
        this.#begin(perSecond === undefined ? nowMs : dueMs);
      this.#readAll(this.#idle.length === 0 ? waitMsMax : Math.max(0, Math.min(dueMs - performance.now(), waitMsMax)));
    }
    const count = this.#latenciesMs.length;
    // Without a rate, latency says little, and sorting would count as a part of the run.
    if (perSecond === undefined) return { count, p50Ms: Number.NaN, p99Ms: Number.NaN };
    const sorted = Float64Array.from(this.#latenciesMs).toSorted();
    return { count, p50Ms: sorted[Math.floor(count * 0.5)]!, p99Ms: sorted[Math.floor(count * 0.99)]! };
  }

  /** Sends at a rate that may change, until it is 0. No exchange is left out, however late the server is. */
  play(perSecond: () => number, onAnswer: (dueMs: number, latencyMs: number) => void): void {
    let dueMs = performance.now();
    let endMs = Infinity;
    let intervalMs = 0;
    this.#onAnswer = onAnswer;
    while (dueMs < endMs || this.#idle.length < this.#senderCount) {
      const nowMs = performance.now();
      const rate = perSecond();
      if (rate > 0) intervalMs = 1000 / rate;
      else endMs = Math.min(endMs, nowMs);
      if (nowMs > dueMs + patienceSeconds * 1000) throw new Error(`the server is ${patienceSeconds} s behind`);
      for (; dueMs <= nowMs && dueMs < endMs && this.#idle.length > 0; dueMs += intervalMs) this.#begin(dueMs);
      const isHeld = this.#idle.length === 0 || dueMs >= endMs;
      this.#readAll(isHeld ? waitMsMax : Math.max(0, Math.min(dueMs - performance.now(), waitMsMax)));
    }
    this.#onAnswer = undefined;
  }

  /** Has each client send its next exchange to `nextPort`. */
  moveOn(): void {
    this.#port = this.#load.nextPort!;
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

  #send(client: Client, sent: RoundTrip): void {
    if (client.socket === undefined || client.port !== this.#port) {
      client.socket?.close();
      client.port = this.#port;
      client.socket = new BareSocket(this.#port, this.#load.overTls === true);
      this.#readiness.watch(client.socket, client.number);
    }
    client.replies.owed = sent.replyCount;
    client.sent = sent;
    client.socket.write(sent.address, sent.bytes.length);
  }

  #readAll(waitMs: number): void {
    for (let i = 0, count = this.#readiness.wait(waitMs); i < count; i++) {
      const client = this.#clients[this.#readiness.numberAt(i)]!;
      try {
        read(client);
      } catch (error) {
        this.#follow(client, error as Error);
      }
      if (client.replies.owed > 0) continue;
      const next = client.number < this.#senderCount ? client.sent!.next : this.#workersRequest;
      if (next === undefined) this.#finish(client);
      else this.#send(client, next);
    }
  }

  #follow(client: Client, error: Error): void {
    const { nextPort = client.port } = this.#load;
    if (nextPort === client.port || !error.message.includes('MOVED')) throw error;
    this.moveOn();
    client.replies = new ReplyCounter();
    this.#send(client, client.sent!);
  }

  #finish(client: Client): void {
    const latencyMs = performance.now() - client.beganMs;
    if (this.#onAnswer === undefined) this.#latenciesMs.push(latencyMs);
    else this.#onAnswer(client.beganMs, latencyMs);
    this.#idle.push(client);
    if (!this.#load.reconnects) return;
    client.socket!.close();
    client.socket = undefined;
  }
}

function read({ socket, replies }: Client): void {
  replies.take(received, socket!.read(receivedAddress, received.length));
}
