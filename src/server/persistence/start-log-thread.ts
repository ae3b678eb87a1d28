/** Starts the thread that syncs the append-only files. If it ends before it is told to, so does the process. */
import type { Piscina } from 'piscina';
import type { ServerLogger } from '../../base/server-logger.ts';
import type { LogTask } from '../../persistence/log-thread.ts';
import type { Host } from '../host.ts';
import { startPrepared } from '../threads/start-thread.ts';

type Surroundings = Pick<Host, 'config' | 'logControl' | 'onFault' | 'pool'>;

export class LogThread {
  readonly #server: Surroundings;
  readonly #logger: ServerLogger;
  readonly #root: string;
  #started: Promise<void> | undefined;
  #ended: Promise<void> | undefined;

  constructor(server: Surroundings, logger: ServerLogger, root: string) {
    this.#server = server;
    this.#logger = logger;
    this.#root = root;
  }

  /** Whether the thread runs, or is starting. */
  get exists(): boolean {
    return this.#started !== undefined;
  }

  /** Resolves once the thread runs. Rejects if it cannot start, and the next call tries again. */
  start(): Promise<void> {
    return (this.#started ??= this.#start().catch((error: unknown) => {
      this.#started = undefined;
      throw error;
    }));
  }

  /** Waits for the thread's end, once `LogControl.stop` has asked for that. */
  async join(): Promise<void> {
    await this.#started?.catch(() => undefined);
    await this.#ended;
  }

  async #start(): Promise<void> {
    this.#ended = this.#run(await startPrepared('log')).catch(this.#server.onFault);
  }

  async #run(thread: Piscina): Promise<void> {
    const { pool, logControl, config } = this.#server;
    const task: LogTask = {
      control: pool.control.buffer,
      logControl: logControl.buffer,
      effectLogs: pool.effectLogs.map((log) => log.handle),
      root: this.#root,
      appendFilename: config.values.appendfilename,
      loggerPort: this.#logger.portFor('log'),
    };
    const transferList: object = [task.loggerPort];
    await thread.run(task, { transferList });
    if (!logControl.stopping) throw new Error('the log thread ended');
    await thread.destroy();
  }
}
