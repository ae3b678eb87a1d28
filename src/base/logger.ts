/**
 * The interface of a log for the code that writes to it, and the logger of threads other than the main one. Those threads post
 * their lines to the main thread, which has pino; loading it in each thread would cost its start-up time.
 */
import type { MessagePort } from 'node:worker_threads';

/** The levels from the least to the most important; `loglevel` names the least that is written. */
export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

export type LogMethod = (message: string, details?: object) => void;

/**
 * `details` are structured-cloneable fields of the line; an Error goes under `error`, and a command's reply under
 * `reply`. A message names a key as `key "name"`. By these forms `hide-user-data-from-log` finds what to hide.
 */
export type Logger = Readonly<Record<LogLevel, LogMethod>>;

/** A line that is posted through a port of ServerLogger.portFor. */
export interface PostedLine {
  readonly level: LogLevel;
  readonly message: string;
  readonly details: object;
}

/** Returns the logger of a thread other than the main one. `port` comes from ServerLogger.portFor. */
export function threadLogger(port: MessagePort): Logger {
  return makeLogger((level, message, details) => {
    port.postMessage({ level, message, details } satisfies PostedLine);
  });
}

/** Makes a logger from one function that writes lines of all levels. */
export function makeLogger(write: (level: LogLevel, message: string, details: object) => void): Logger {
  const method = (level: LogLevel): LogMethod => (message, details = {}) => write(level, message, details);
  return { debug: method('debug'), verbose: method('verbose'), notice: method('notice'), warning: method('warning') };
}
