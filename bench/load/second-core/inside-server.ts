/** A server with its clients inside (inside.c). Its process is stopped between runs, so that it takes no CPU time. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Server } from '../../../test/support/server.ts';
import { startProgram } from '../../../test/support/start-server.ts';
import { makeTempDir, removeTempDir } from '../../../test/support/temp-dir.ts';
import { until } from '../../../test/support/until.ts';
import { withClient } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import { wholeProcessSeconds } from '../../../src/benchmark/processor-time.ts';
import type { RoundTrip } from '../../../src/benchmark/exchanges.ts';
import type { Command } from '../../../src/benchmark/loads.ts';
import { send } from '../applications/measure.ts';

export interface PreparedLoad {
  readonly fill: readonly Command[];
  readonly exchanges: readonly RoundTrip[];
  readonly clientCount: number;
}

/** The times are for one exchange. */
export interface Run {
  readonly elapsedUs: number;
  readonly cpuUs: number;
}

// The layout of `shared` in inside.c, in words of 64 bits.
const Header = { clients: 0, activeClients: 1, exchanges: 2 } as const;
const ClientWord = { done: 0, errors: 1, owedReplies: 2 } as const;
const [wordBytes, clientWords] = [8, 16];
const clientsAt = 16;
const exchangesAt = clientsAt + 1024 * clientWords;
const requestsAt = exchangesAt + 3 * 2 ** 16;

/** A process that goes on first runs its overdue timers. */
const settleMs = 100;

/** Compiles inside.c, and returns the path of the library. */
export function compileInsideClients(): string {
  const library = join(makeTempDir('inside'), 'inside.so');
  const options = ['-O2', '-U_FORTIFY_SOURCE', '-shared', '-fPIC', '-ftls-model=initial-exec'];
  execFileSync('cc', [...options, '-o', library, join(import.meta.dirname, 'inside.c'), '-ldl']);
  return library;
}

export class InsideServer {
  readonly #load: PreparedLoad;
  readonly #dir = makeTempDir('inside');
  readonly #path = join(this.#dir, 'shared');
  readonly #file = openSync(this.#path, 'w+');
  readonly #sockets: Socket[] = [];
  #server: Server | undefined;

  constructor(load: PreparedLoad) {
    this.#load = load;
    this.#write(Header.clients, [load.clientCount]);
    this.#write(Header.exchanges, [load.exchanges.length]);
    const table: number[] = [];
    let offset = 0;
    for (const { bytes, replyCount } of load.exchanges) {
      table.push(offset, bytes.length, replyCount);
      offset += bytes.length;
    }
    this.#write(exchangesAt, table);
    writeSync(this.#file, Buffer.concat(load.exchanges.map(({ bytes }) => bytes)), 0, offset, requestsAt * wordBytes);
  }

  /** The exchanges that were answered since the start. */
  get exchangeCount(): number {
    return this.#sum(ClientWord.done);
  }

  async start(command: string, config: Readonly<Record<string, string>>, library: string): Promise<void> {
    this.#server = await startProgram(command, {
      // Protected mode would take the clients' loopback addresses for remote ones.
      config: { ...config, 'protected-mode': 'no' },
      dir: this.#dir,
      environment: { INSIDE_FILE: this.#path, LD_PRELOAD: library },
    });
    await send(this.#server, this.#load.fill);
    for (let i = 0; i < this.#load.clientCount; i++) {
      const socket = connect({ ...this.#server.address, localAddress: `127.77.${i >> 8}.${i & 255}` });
      this.#sockets.push(socket);
      await once(socket, 'connect');
    }
  }

  async run(seconds: number): Promise<Run> {
    const { pid } = this.#server!;
    const totals = (): number[] => [this.exchangeCount, performance.now() / 1000, wholeProcessSeconds(pid)];
    return await this.#underLoad(this.#load.clientCount, async () => {
      const before = totals();
      await this.#serveFor(seconds);
      const [count, ...times] = totals().map((total, i) => total - before[i]!);
      const [elapsedUs, cpuUs] = times.map((time) => (time * 1e6) / count!);
      return { elapsedUs: elapsedUs!, cpuUs: cpuUs! };
    });
  }

  async info(section: string): Promise<Map<string, string>> {
    return await this.#underLoad(0, () => withClient(this.#server!, (client) => info(client, section)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await this.#server?.kill();
    closeSync(this.#file);
    removeTempDir(this.#dir);
  }

  async #underLoad<T>(clientCount: number, measure: () => Promise<T>): Promise<T> {
    const { pid } = this.#server!;
    this.#write(Header.activeClients, [clientCount]);
    process.kill(pid, 'SIGCONT');
    await sleep(settleMs);
    const result = await measure();
    this.#write(Header.activeClients, [0]);
    await until('the last replies', () => this.#sum(ClientWord.owedReplies) <= 0);
    process.kill(pid, 'SIGSTOP');
    const errors = this.#sum(ClientWord.errors);
    if (errors > 0) throw new Error(`a server has sent ${errors} error replies:\n${this.#server!.log}`);
    return result;
  }

  /** Takes longer if the server has not had several turns by then. */
  async #serveFor(seconds: number): Promise<void> {
    const countMin = this.exchangeCount + 4 * this.#load.clientCount;
    await sleep(seconds * 1000);
    await until('replies to the clients inside the server', () => this.exchangeCount >= countMin);
  }

  #sum(clientWord: number): number {
    const words = this.#read(clientsAt, this.#load.clientCount * clientWords);
    let sum = 0;
    for (let at = clientWord; at < words.length; at += clientWords) sum += Number(words[at]);
    return sum;
  }

  #read(at: number, count: number): BigInt64Array {
    const words = new BigInt64Array(count);
    readSync(this.#file, words, 0, words.byteLength, at * wordBytes);
    return words;
  }

  #write(at: number, values: readonly number[]): void {
    writeSync(this.#file, BigInt64Array.from(values, BigInt), 0, values.length * wordBytes, at * wordBytes);
  }
}
