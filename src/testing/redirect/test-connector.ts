/** Takes the place of a client's connector: it opens connections to the file's server, or to a server that the test has started and names. */
import { createConnection } from 'node:net';
import type { Socket } from 'node:net';
import { claimedServer, sharedServer } from '../shared-server.ts';
import { accessToStarted, localPortOf } from './client.ts';
import type { Connector, RedisClient } from './client.ts';
import type { Connections } from './connections.ts';

export class TestConnector implements Connector {
  /** The connector that ioredis has made for the client's options. */
  original: Connector | undefined;
  readonly #client: RedisClient;
  readonly #connections: Connections;
  readonly #seeded: Promise<void> | undefined;
  #socket: Socket | undefined;
  #isWanted = false;

  /** The client does not connect if `seeded` rejects, and its commands fail with the reason. */
  constructor(client: RedisClient, connections: Connections, seeded: Promise<void> | undefined) {
    this.#client = client;
    this.#connections = connections;
    this.#seeded = seeded;
  }

  /** ioredis asks whether the server has the role that a Sentinel was asked for. */
  check(): boolean {
    return true;
  }

  async connect(emit: unknown): Promise<Socket> {
    this.#isWanted = true;
    await Promise.all([this.#connections.admitted(), this.#seeded]);
    const socket = accessToStarted(this.#client.options) === undefined ? await this.#openShared() : await this.#openStarted(emit);
    this.#socket = socket;
    this.#connections.add(socket, this.#client);
    return socket;
  }

  disconnect(): void {
    this.#isWanted = false;
    if (accessToStarted(this.#client.options) === undefined) this.#socket?.end();
    else this.original!.disconnect();
  }

  async #openStarted(emit: unknown): Promise<Socket> {
    this.#expectWanted();
    return await this.original!.connect(emit);
  }

  /** The shared servers have no password and no certificate. The client's options stay as they are, since tests may check them. */
  async #openShared(): Promise<Socket> {
    const { options, condition } = this.#client;
    const cluster = await claimedServer('cluster')?.catch(() => undefined);
    const { host, port } = cluster !== undefined && cluster.port === localPortOf(options) ? cluster : await sharedServer();
    this.#expectWanted();
    condition.auth = undefined;
    const socket = createConnection({ host, port });
    if (options.tls) socket.once('connect', () => socket.emit('secureConnect'));
    return socket;
  }

  #expectWanted(): void {
    if (!this.#isWanted) throw new Error('Connection is closed.');
  }
}
