/** A server for tests. It keeps nothing on disk by default, ends with the test process, and has a clock that the test can move. */
import { Client } from '../cli/connect.ts';
import type { Access } from '../cli/connect.ts';
import { wordsOf } from './directives.ts';
import type { Directives } from './directives.ts';
import { inMilliseconds } from './duration.ts';
import type { Duration } from './duration.ts';
import { freePorts } from '../cli/free-port.ts';
import { makeDirectory, ServerProcess } from './server-process.ts';
import { startedServers } from './test-file.ts';

export const host = '127.0.0.1';
/** How often a start is tried, since somebody else may take the port before the server does. */
export const attemptsMax = 5;

type Noticed = () => Promise<void>;

/** Where a server has its files, and the process with which it ends; this one if there is none. */
interface Place {
  readonly directory: string;
  readonly owner?: number;
}

const usual: Directives = {
  bind: host, save: '', appendonly: false, shards: 1, 'io-threads': 1, loglevel: 'warning',
  'enable-debug-command': 'local',
  // Tests reach a limit of memory with filler text, which would shrink to nothing.
  'value-compression': false,
};

export class TestServer {
  readonly host = host;
  readonly port: number;
  /** The port at which other nodes of a cluster reach it. */
  readonly busPort: number;
  readonly httpPort: number;
  /** The URL for clients that speak Redis over HTTP, such as `@upstash/redis`. */
  readonly httpUrl: string;
  readonly #words: readonly string[];
  readonly #password: string | undefined;
  readonly #directory: string;
  readonly #noticed: Noticed;
  #process: ServerProcess;
  #isPaused = false;

  private constructor(
    [port, busPort, httpPort]: readonly [number, number, number], directives: Directives, noticed: Noticed, { directory, owner }: Place,
  ) {
    this.port = port;
    this.#directory = directory;
    this.busPort = busPort;
    this.httpPort = Number(directives['http-port'] ?? httpPort);
    this.httpUrl = `${isYes(directives['tls-http']) ? 'https' : 'http'}://${host}:${this.httpPort}`;
    this.#noticed = noticed;
    this.#password = directives.requirepass || undefined;
    this.#words = wordsOf({
      ...usual, ...directives, port, 'http-port': this.httpPort,
      ...(directives['cluster-enabled'] ? { 'cluster-port': busPort, 'cluster-announce-ip': host } : {}),
    });
    this.#process = new ServerProcess(this.#words, this.#directory, owner);
  }

  /** Starts a server. `noticed` resolves when the other nodes have noticed what was done to the server. */
  static async start(directives: Directives = {}, noticed: Noticed = () => Promise.resolve(), place?: Place): Promise<TestServer> {
    for (let attempt = 1; ; attempt++) {
      const [free, busPort, httpPort] = await freePorts(host, 3) as [number, number, number];
      const server = new TestServer(
        [directives.port === undefined ? free : Number(directives.port), busPort, httpPort], directives, noticed,
        place ?? { directory: makeDirectory() },
      );
      try {
        await server.#process.ready();
        if (place === undefined) startedServers().set(server.port, server.access);
        return server;
      } catch (error) {
        server.#process.removeFiles();
        if (attempt === attemptsMax || directives.port !== undefined || !isPortTaken(error)) throw error;
      }
    }
  }

  /** The URL for clients, such as `redis://127.0.0.1:40123`. */
  get url(): string {
    const login = this.#password === undefined ? '' : `:${encodeURIComponent(this.#password)}@`;
    return `redis://${login}${host}:${this.port}`;
  }

  /** The token for `httpUrl`: the password, or any word where there is none. */
  get httpToken(): string {
    return this.#password ?? 'none';
  }

  get isRunning(): boolean {
    return this.#process.isRunning;
  }

  /** Whether the server is running and not paused. */
  get isAnswering(): boolean {
    return this.isRunning && !this.#isPaused;
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** The login for this package's own client. */
  get access(): Access {
    return this.#password === undefined ? {} : { login: { user: undefined, password: this.#password } };
  }

  /** Executes one command and returns its reply, for tests that have no other client. It may take as long as the test may. */
  async command(...words: readonly string[]): Promise<unknown> {
    const client = await Client.connect(this, { ...this.access, silenceMsMax: 0 });
    try {
      return await client.call(...words);
    } finally {
      client.close();
    }
  }

  /** Removes all keys. */
  async flush(): Promise<void> {
    await this.command('FLUSHALL');
  }

  /** Moves the server's clock forward. Keys whose time to live has passed by then are expired. */
  async advanceTime(by: Duration): Promise<void> {
    await this.#process.say(`advance ${inMilliseconds(by)}`);
  }

  /** Makes the server's clock stand still, so that limits of a second do not depend on how busy the machine is. It still moves with `advanceTime`. */
  async freezeTime(): Promise<void> {
    await this.#process.say('freeze');
  }

  /** Lets the server's clock go on from where it stands. */
  async unfreezeTime(): Promise<void> {
    await this.#process.say('unfreeze');
  }

  /** Makes the server answer nobody, like one that hangs. In a cluster or group, this resolves when the other nodes have noticed it. */
  async pause(): Promise<void> {
    if (this.#isPaused) return;
    await this.#process.say('hold');
    this.#isPaused = true;
    await this.#noticed();
  }

  async resume(): Promise<void> {
    await this.#wake();
    await this.#noticed();
  }

  /** Keeps one shard busy. Resolves when that is over. */
  async slowDown(shard: number, by: Duration): Promise<void> {
    await this.command('DEBUG', 'SLEEP', String(inMilliseconds(by) / 1000), 'SHARD', String(shard));
  }

  /** Ends the server like a crash: clients lose their connections. In a cluster or group, this resolves when the other nodes have noticed it. */
  async kill(): Promise<void> {
    await this.#process.kill();
    this.#isPaused = false;
    await this.#noticed();
  }

  /** Starts the server again on the same port, with what it has kept: its data with `appendonly`, and its membership in a cluster or group. */
  async restart(): Promise<void> {
    await this.#end();
    this.#process = new ServerProcess(this.#words, this.#directory);
    await this.#process.ready();
    await this.#noticed();
  }

  async stop(): Promise<void> {
    await this.#end();
    this.#process.removeFiles();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Stops the server. It has to be woken first, since a paused server does not react to signals. */
  async #end(): Promise<void> {
    if (this.isRunning) await this.#wake();
    await this.#process.stop();
  }

  async #wake(): Promise<void> {
    if (!this.#isPaused) return;
    await this.#process.say('go');
    this.#isPaused = false;
  }
}

export function isPortTaken(error: unknown): boolean {
  return (error as Error).message.includes('Address already in use');
}

export function isYes(value: Directives['tls-http']): boolean {
  return value === true || value === 'yes';
}
