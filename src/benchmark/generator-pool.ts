/** The load generator on several threads (workers/load.ts). One thread can keep about one core of a server busy. */
import { Piscina } from 'piscina';
import { threadEntry } from '../base/thread-entry.ts';
import { onCpus } from './affinity.ts';
import type { SharedExchanges } from './exchanges.ts';

export interface Target {
  readonly port: number;
  readonly password: string;
  readonly cores: number;
}

export interface ConnectTask {
  readonly shared: SharedExchanges;
  readonly firstIndex: number;
  readonly targets: readonly { readonly port: number; readonly password: string; readonly clientCount: number }[];
}

export interface RunTask {
  readonly port: number;
  readonly seconds: number;
  readonly perSecond: number | undefined;
}

export interface ThreadRun {
  readonly count: number;
  /** The share of the time for which the thread was on a CPU. */
  readonly busy: number;
  /** Empty unless the run had a rate. */
  readonly latenciesMs: readonly number[];
}

/** More threads would mostly sleep, and the server would pay for waking them. */
const threadsPerServerCore = 2;
const patienceSeconds = 60;

export class GeneratorPool {
  readonly #threads: readonly Piscina[];

  /** Starts a thread for each CPU. */
  constructor(cpus: readonly number[]) {
    const options = { filename: threadEntry('load'), name: 'run', minThreads: 1, maxThreads: 1, recordTiming: false };
    this.#threads = cpus.map((cpu) => onCpus([cpu], () => new Piscina(options)));
    // The task of a thread that fails is rejected too.
    for (const thread of this.#threads) thread.on('error', () => undefined);
  }

  /** Replaces all clients by `clientCount` new ones for each server. That has to be at least one for each thread. */
  async connect(servers: readonly Target[], shared: SharedExchanges, clientCount: number): Promise<void> {
    await allWithin(
      patienceSeconds,
      this.#threads.map((thread, i) => {
        const targets = servers
          .filter((server) => i < this.#threadCount(server))
          .map((server) => ({
            port: server.port,
            password: server.password,
            clientCount: Math.floor((clientCount + i) / this.#threadCount(server)),
          }));
        // Threads that began at the same exchange would all ask for the same key at once.
        const firstIndex = Math.floor((shared.lengths.length * i) / this.#threads.length);
        return thread.run({ shared, firstIndex, targets } satisfies ConnectTask, { name: 'connect' });
      }),
    );
  }

  /** Sends as fast as the server answers, or at a total rate. */
  run(server: Target, seconds: number, perSecond?: number): Promise<ThreadRun[]> {
    const count = this.#threadCount(server);
    const task: RunTask = { port: server.port, seconds, perSecond: perSecond && perSecond / count };
    const runs = this.#threads.slice(0, count).map((thread) => thread.run(task) as Promise<ThreadRun>);
    return allWithin(Math.ceil(seconds) + patienceSeconds, runs);
  }

  /** Stop the servers first: a thread that blocks on a socket cannot end. */
  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.destroy()));
  }

  #threadCount({ cores }: Target): number {
    return Math.min(this.#threads.length, threadsPerServerCore * cores);
  }
}

/** A thread that blocks on the socket of a frozen server cannot give up by itself. */
function allWithin<T>(seconds: number, tasks: readonly Promise<T>[]): Promise<T[]> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(() => late.reject(new Error(`no reply within ${seconds} s`)), seconds * 1000);
  return Promise.race([Promise.all(tasks), late.promise]).finally(() => clearTimeout(timer));
}
