/** Starts the thread that syncs the append-only files. If it ends before it is told to, so does the process. */
import { Piscina } from 'piscina';
import type { ServerLogger } from '../../base/server-logger.ts';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import type { LogTask } from '../../persistence/log-thread.ts';
import type { Host } from '../host.ts';
import { reenterDirectory } from '../threads/working-directory.ts';

type Surroundings = Pick<Host, 'config' | 'logControl' | 'onFault' | 'pool'>;

export interface LogThread {
  readonly started: Promise<unknown>;
  /** Waits for the thread's end, once `LogControl.stop` has asked for that. */
  readonly join: () => Promise<void>;
}

export function startLogThread(server: Surroundings, logger: ServerLogger, root: string): LogThread {
  const { pool, logControl, config } = server;
  const task: LogTask = {
    control: pool.control.buffer,
    logControl: logControl.buffer,
    effectLogs: pool.effectLogs.map((log) => log.handle),
    root,
    appendFilename: config.values.appendfilename,
    loggerPort: logger.portFor('log'),
  };
  reenterDirectory();
  const logPool = new Piscina({
    filename: threadEntry('log'),
    minThreads: 1,
    maxThreads: 1,
    atomics: 'disabled',
    resourceLimits: threadLimits('snapshot'),
  });
  const transferList: object = [task.loggerPort];
  const started = logPool.run(undefined, { name: 'prepare' }).catch(server.onFault);
  const ended = guard(server, logPool.run(task, { transferList }));
  const join = async (): Promise<void> => {
    await ended;
    await logPool.destroy();
  };
  return { started, join };
}

async function guard(server: Surroundings, logThread: Promise<unknown>): Promise<void> {
  try {
    await logThread;
    if (!server.logControl.stopping) throw new Error('the log thread ended');
  } catch (error) {
    server.onFault(error);
  }
}
