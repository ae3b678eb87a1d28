/**
 * The log of the server: pino in the main thread, with readable lines on a terminal and JSON elsewhere.
 *
 * Lines that other threads have posted and that have not arrived yet are written by `drain`, at exit.
 */
import { createRequire } from 'node:module';
import { isatty } from 'node:tty';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import type { MessagePort } from 'node:worker_threads';
import { destination, pino, stdSerializers } from 'pino';
import { LogAppender } from './log-appender.ts';
import { makeLogger } from './logger.ts';
import type { Logger, LogLevel, LogMethod, PostedLine } from './logger.ts';
import { printable, printableLines } from './printable.ts';
import { sourceStack } from './source-stack.ts';

export interface ServerLoggerOptions {
  readonly level: LogLevel | 'nothing';
  /** The absolute path of the log file; standard output if it is empty. */
  readonly path: string;
  /** Takes complete lines, instead of the file or standard output. */
  readonly write?: (line: string) => void;
  /** Whether a person reads the lines. By default that is found out. */
  readonly isReadable?: boolean;
}

/** The numbers for the levels, as pino and its viewers use them, with `verbose` between debug and info. */
const levelNumbers = { debug: 20, verbose: 25, notice: 30, warning: 40 } as const satisfies Record<LogLevel, number>;
const levelNames = Object.keys(levelNumbers) as readonly LogLevel[];

const redacted = '*redacted*';

/** The main thread's logger. */
export class ServerLogger implements Logger {
  readonly debug: LogMethod;
  readonly verbose: LogMethod;
  readonly notice: LogMethod;
  readonly warning: LogMethod;
  hidesUserData = false;
  readonly #threads: ReturnType<typeof makePino>;
  readonly #drains = new Set<() => void>();
  readonly #file: LogAppender | undefined;

  constructor(options: ServerLoggerOptions) {
    this.#file = options.path === '' ? undefined : new LogAppender(options.path);
    this.#threads = makePino(options, this.#file);
    const { debug, verbose, notice, warning } = this.#methods('door');
    this.debug = debug;
    this.verbose = verbose;
    this.notice = notice;
    this.warning = warning;
  }

  setLevel(level: LogLevel | 'nothing'): void {
    this.#threads.level = level === 'nothing' ? 'silent' : level;
  }

  /** Returns a port for another thread, which makes a logger of it with `threadLogger`. */
  portFor(thread: string): MessagePort {
    const { port1, port2 } = new MessageChannel();
    const methods = this.#methods(thread);
    const write = ({ level, message, details }: PostedLine): void => methods[level](message, details);
    port1.on('message', write);
    port1.unref();
    const drain = (): void => {
      for (let next = receiveMessageOnPort(port1); next !== undefined; next = receiveMessageOnPort(port1)) {
        write(next.message as PostedLine);
      }
    };
    this.#drains.add(drain);
    port1.once('close', () => this.#drains.delete(drain));
    return port2;
  }

  /** From now until `drain`, the thread does not wait for the log file. */
  writeInBackground(): void {
    this.#file?.beginBackground();
  }

  /** Writes what other threads have posted so far. */
  drain(): void {
    this.#file?.endBackground();
    for (const drain of this.#drains) drain();
  }

  #methods(thread: string): Logger {
    // Levels are checked against the common one, which changes at run time; a child would keep its own.
    const child = this.#threads.child({ thread }, { level: 'debug' });
    return makeLogger((level, message, details) => {
      if (!this.#threads.isLevelEnabled(level)) return;
      if (this.hidesUserData) child[level](redactedDetails(details), withoutKeys(message));
      else child[level](details, message);
    });
  }
}

function withoutKeys(text: string): string {
  return text.replaceAll(/\bkey "(?:[^"\\]|\\.)*"/g, `key ${redacted}`);
}

/** A reply may quote any argument, and so may the message of an exception. Its stack frames stay. */
function redactedDetails(details: { reply?: unknown; error?: unknown }): object {
  const { reply, error } = details;
  const frames = error instanceof Error ? (error.stack?.match(/\n +at .*/g) ?? []).join('') : undefined;
  return {
    ...details,
    ...(reply !== undefined && { reply: redacted }),
    ...(typeof error === 'string' && { error: withoutKeys(error) }),
    ...(frames !== undefined && { error: Object.assign(new Error(redacted), { stack: redacted + frames }) }),
  };
}

/** Whether log lines go to a person's terminal. */
export function logsToTerminal(path: string): boolean {
  return path === '' && isatty(1);
}

function makePino({ level, path, write, isReadable }: ServerLoggerOptions, file: LogAppender | undefined) {
  const sink = write ?? file?.append ?? standardOutput();
  const format = (isReadable ?? (write === undefined && logsToTerminal(path))) ? readableFormat() : undefined;
  return pino({
    level: level === 'nothing' ? 'silent' : level,
    customLevels: levelNumbers,
    useOnlyCustomLevels: true,
    base: { pid: process.pid },
    timestamp: () => `,"time":"${new Date(Date.now()).toISOString()}"`,
    serializers: { error: describeError },
  }, { write: (line) => sink(format === undefined ? line : format(line)) });
}

function describeError(error: Error): object {
  const described = stdSerializers.err(error);
  return typeof described?.stack === 'string' ? { ...described, stack: sourceStack(described.stack) } : described;
}

function standardOutput(): (line: string) => void {
  const output = destination({ dest: 1, sync: true });
  // The reader of the output has gone, and the server goes on without it.
  output.on('error', () => {});
  return (line) => void output.write(line);
}

function readableFormat(): (line: string) => string {
  const { prettyFactory } = createRequire(import.meta.url)('pino-pretty') as typeof import('pino-pretty');
  const format = prettyFactory({
    colorize: true,
    customLevels: levelNames.map((name) => `${name}:${levelNumbers[name]}`).join(','),
    customColors: 'debug:gray,verbose:gray,notice:green,warning:yellow',
    useOnlyCustomProps: true,
    translateTime: 'SYS:yyyy-mm-dd HH:MM:ss.l',
    ignore: 'pid,thread',
    messageFormat: '{thread}: {msg}',
    errorLikeObjectKeys: ['error'],
  });
  return (line) => {
    const record = JSON.parse(line, safe) as { thread: string };
    return format({ ...record, thread: readableThread(record.thread) });
  };
}

/** Returns the manual's name of a thread. Programs read JSON lines, so those have `door` and `door 0`. */
function readableThread(thread: string): string {
  if (thread === 'door') return 'main';
  return thread.replace(/^door (\d+)$/, (_, index: string) => `I/O thread ${Number(index) + 1}`);
}

/** Makes each text of a line safe for the terminal. Stacks of errors keep their lines. */
function safe(key: string, value: unknown): unknown {
  if (typeof value !== 'string') return value;
  return key === 'stack' ? printableLines(value) : printable(value);
}
