/** A server of the campaign, with a connection for each client and one for questions. */
import { readFileSync } from 'node:fs';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, type StartOptions, startTessera } from '../../support/start-server.ts';
import { clientNames } from './load.ts';
import { commandsOf, type Request } from './request.ts';

export interface Usage {
  readonly usedBytes: number;
  readonly peakBytes: number;
  /** What the nearer limit leaves for data. */
  readonly roomBytes: number;
  readonly evictedCount: number;
  readonly fullness: number;
}

export class Node {
  readonly server: Server;
  readonly #clients: readonly RespClient[];

  private constructor(server: Server, clients: readonly RespClient[]) {
    this.server = server;
    this.#clients = clients;
  }

  static async start(options: StartOptions): Promise<Node> {
    const server = await startTessera(options);
    return new Node(server, await Promise.all([...clientNames, 'questions'].map(() => connect(server))));
  }

  /** Sends requests in one pipeline, and returns the replies of each. */
  async send(client: number, requests: readonly Request[]): Promise<Buffer[][]> {
    const commands = requests.map(commandsOf);
    const words = commands.flat().map((command) => command.map(bytesOf));
    const replies = await this.#clients[client]!.pipelineRaw([...words, ['ECHO', 'the end']]);
    if (!replies.pop()!.includes('the end')) throw new Error('there are more replies than commands');
    return commands.map(({ length }) => replies.splice(0, length));
  }

  call(...words: Word[]): Promise<Reply> {
    return this.#clients.at(-1)!.call(...words);
  }

  /** Throws if the reply is an error. */
  async insist(...words: Word[]): Promise<Reply> {
    const reply = await this.call(...words);
    if (reply instanceof ReplyError) throw new Error(`${String(words[0])} is answered with ${reply.text}`);
    return reply;
  }

  async info(...sections: string[]): Promise<Record<string, string>> {
    const lines = ((await this.insist('INFO', ...sections)) as string).split('\r\n');
    return Object.fromEntries(lines.map((line) => line.split(':')));
  }

  async usage(): Promise<Usage> {
    const info = await this.info('memory', 'stats');
    return {
      usedBytes: Number(info['used_memory']),
      peakBytes: Number(info['used_memory_peak']),
      roomBytes: Math.min(Number(info['maxmemory']) || Infinity, Number(info['maxmemory_room']) || Infinity),
      evictedCount: Number(info['evicted_keys']),
      fullness: Number(info['maxmemory_fullness']),
    };
  }

  /** Sends a SET that has no effect, but is refused like any other. */
  async takesWrites(): Promise<boolean> {
    return (await this.call('SET', 'noise:none', 'x', 'XX')) === null;
  }

  /** Returns the highest resident size so far. Only Linux keeps it, so elsewhere this is the present size. */
  residentPeakBytes(): number {
    if (process.platform !== 'linux') return this.server.residentBytes();
    return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${this.server.pid}/status`, 'utf8'))![1]);
  }

  async keys(pattern = '*'): Promise<string[]> {
    return (await this.insist('KEYS', pattern)) as string[];
  }

  /** Returns the digest of each key's value. One command asks for all, since it has to do so within the limit. */
  async digests(): Promise<Map<string, Reply>> {
    const keys = await this.keys();
    // So many keys do not fit on the stack as arguments.
    const [digests] = await this.#clients.at(-1)!.pipeline([['DEBUG', 'DIGEST-VALUE', ...keys.map(bytesOf)]]);
    if (!Array.isArray(digests)) throw new Error(`DEBUG DIGEST-VALUE is answered with ${JSON.stringify(digests)}`);
    return new Map(keys.map((key, i) => [key, digests[i] as Reply]));
  }

  async kill(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.server.kill();
  }
}

export function bytesOf(word: string): Buffer {
  return Buffer.from(word, 'latin1');
}
