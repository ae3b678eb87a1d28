/** Nodes on several loopback addresses, which stand for hosts, and the commands that operate them. */
import { Cluster } from 'ioredis';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Client } from '../../src/cli/connect.ts';
import type { Access, Reply, Word } from '../../src/cli/connect.ts';
import type { FleetAction, FleetRequest } from '../../src/cli/cluster/requests.ts';
import { runFleetCommand } from '../../src/cli/cluster/fleet-command.ts';
import { formCluster } from '../../src/cli/cluster/form-cluster.ts';
import type { LocalNode } from '../../src/cli/local/local-nodes.ts';
import { isMyself, parseInfo, parseNodeLines } from '../../src/cli/replies.ts';
import type { NodeLine } from '../../src/cli/replies.ts';
import { CommandError } from '../../src/cli/usage.ts';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import { requestOf } from '../support/command-line.ts';
import { atExit } from '../support/at-exit.ts';
import { claimPort } from '../support/free-port.ts';
import type { Server } from '../support/server.ts';
import { startProgram, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

export interface NodeOptions {
  readonly host?: string;
  /** The command of another server than Tessera. */
  readonly program?: string;
  readonly config?: Record<string, string | readonly string[]>;
  readonly access?: Access;
  readonly port?: number;
  readonly busPort?: number;
}

/** A node under a supervisor that starts it again whenever it ends. */
export class Node {
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  readonly access: Access;
  startCount = 0;
  #server: Promise<Server> | undefined;
  #client: Client | undefined;
  #isSupervised = true;

  private constructor({ host = '127.0.0.1', access = {} }: NodeOptions, port: number, busPort: number) {
    [this.host, this.port, this.busPort, this.access] = [host, port, busPort, access];
    atExit(() => void (this.#isSupervised = false));
  }

  static async start(options: NodeOptions = {}): Promise<Node> {
    const node = new Node(options, options.port ?? await claimPort(), options.busPort ?? await claimPort());
    const { host, port, busPort } = node;
    const { program } = options;
    const config = {
      bind: host, 'bind-source-addr': host, 'cluster-announce-ip': host, 'cluster-enabled': 'yes', 'cluster-port': String(busPort), 'protected-mode': 'no',
      ...neverSuspects,
      ...(node.access.tls === undefined ? {} : { port: '0', 'tls-port': String(port) }), ...options.config,
    };
    const all = { port, dir: makeTempDir('fleet'), config };
    await node.#supervise(() => (program === undefined ? startTessera({ ...all, shards: 1 }) : startProgram(program, all)));
    return node;
  }

  get name(): string {
    return `${this.host}:${this.port}`;
  }

  async call(...words: readonly Word[]): Promise<Reply> {
    if (this.#client?.isOpen !== true) {
      const client = await Client.connect({ host: this.host, port: this.port }, { ...this.access, silenceMsMax: 60_000 });
      atExit(() => client.close());
      this.#client = client;
    }
    return await this.#client.call(...words);
  }

  async lines(): Promise<NodeLine[]> {
    return parseNodeLines(String(await this.call('CLUSTER', 'NODES')));
  }

  async line(): Promise<NodeLine> {
    return (await this.lines()).find(isMyself)!;
  }

  async info(field: string): Promise<string | undefined> {
    return parseInfo(String(await this.call('INFO'))).get(field);
  }

  /** Kills the process, which the supervisor then starts again. */
  async crash(): Promise<void> {
    await (await this.#server)?.kill();
  }

  async end(): Promise<void> {
    this.#isSupervised = false;
    await this.crash();
  }

  async #supervise(start: () => Promise<Server>): Promise<void> {
    this.startCount++;
    this.#server = start();
    void (await this.#server).exited.then(() => (this.#isSupervised ? this.#supervise(start) : undefined));
  }
}

/** Forms a cluster in which the first nodes are the primaries, and the others their replicas in turn. */
export async function form(nodes: readonly Node[], primaryCount = nodes.length): Promise<void> {
  const local = nodes.map(({ host, port, busPort, access }) => ({ host, port, busPort, access, nodeTimeoutMs: 1000, logPath: '' }) as LocalNode);
  await formCluster(local, new AbortController().signal, primaryCount);
}

export interface Run {
  readonly isOk: boolean;
  readonly output: string;
  readonly errors: string;
}

/** Runs `tessera cluster` in this process. It is interrupted, as by Ctrl-C, at the first line that contains `interruptAt`. */
export async function operate(action: FleetAction, words: readonly string[], interruptAt?: string, environment = {}): Promise<Run> {
  const control = new AbortController();
  let [output, errors] = ['', ''];
  const say = (line: string): void => {
    output += `${line}\n`;
    if (interruptAt !== undefined && line.includes(interruptAt)) control.abort(new CommandError('interrupted'));
  };
  const terminal = { width: 100, paint: (_: string, text: string) => text, say, complain: (line: string) => void (errors += `${line}\n`) };
  const request = requestOf<FleetRequest>(['cluster', action, ...words], environment);
  const isOk = await runFleetCommand(request, { terminal, environment, signal: control.signal });
  return { isOk, output, errors };
}

/** Returns the environment in which `tessera` is killed at the first line of its output that contains `text`. */
export function killingAt(text: string): Record<string, string> {
  return { KILL_AT_LINE: text, NODE_OPTIONS: `--import ${new URL('kill-at-line.ts', import.meta.url).href}` };
}

/** Resolves with the output of a command, and rejects if it fails. */
export async function succeeds(...request: Parameters<typeof operate>): Promise<string> {
  const { isOk, output, errors } = await operate(...request);
  if (!isOk) throw new Error(`the command has failed:\n${output}${errors}`);
  return output;
}

/** Resolves with the error of a command, and rejects if it succeeds. */
export async function refusal(...request: Parameters<typeof operate>): Promise<string> {
  const { isOk, output, errors } = await operate(...request);
  if (isOk) throw new Error(`the command has succeeded:\n${output}`);
  return errors;
}

/** Returns a client that follows redirections, and sends commands again that a node did not answer. */
export function clientOf({ host, port, access: { login, tls } }: Node): Cluster {
  const [ca, cert, key] = [tls?.caFile, tls?.certFile, tls?.keyFile].map((path) => (path === undefined ? undefined : readFileSync(path)));
  const client = new Cluster([{ host, port }], {
    maxRedirections: 200, retryDelayOnFailover: 50, slotsRefreshTimeout: 20_000,
    redisOptions: { username: login?.user, password: login?.password, ...(tls && { tls: { ca, cert, key, checkServerIdentity: () => undefined } }) },
  });
  client.on('error', () => {});
  atExit(() => client.disconnect());
  return client;
}

/** Writes one new key after the other until it is stopped. */
export class Writer {
  readonly keys: string[] = [];
  readonly #client: Cluster;
  readonly #loop: Promise<void>;
  #isStopped = false;

  constructor(node: Node, prefix: string) {
    this.#client = clientOf(node);
    atExit(() => void (this.#isStopped = true));
    this.#loop = this.#write(prefix);
    this.#loop.catch(() => {});
  }

  /** Resolves with the keys that were acknowledged. Rejects if a write has failed. */
  async stop(): Promise<string[]> {
    this.#isStopped = true;
    await this.#loop.finally(() => this.#client.disconnect());
    return this.keys;
  }

  async #write(prefix: string): Promise<void> {
    while (!this.#isStopped) {
      const key = `${prefix}:${this.keys.length}`;
      await this.#client.set(key, key);
      this.keys.push(key);
      // The pause sets the rate.
      await delay(25);
    }
  }
}

/** Sets keys whose values are their names. */
export async function fill(node: Node, prefix: string, count: number): Promise<string[]> {
  const client = clientOf(node);
  const keys = Array.from({ length: count }, (_, at) => `${prefix}:${at}`);
  await Promise.all(keys.map((key) => client.set(key, key))).finally(() => client.disconnect());
  return keys;
}

/** Returns those of the keys whose values are not their names. */
export async function missing(node: Node, keys: readonly string[]): Promise<string[]> {
  const client = clientOf(node);
  const values = await Promise.all(keys.map((key) => client.get(key))).finally(() => client.disconnect());
  return keys.filter((key, at) => values[at] !== key);
}
