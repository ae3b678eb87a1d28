/** Runs a node from its first log line to its ordered stop: the log, the supervisor, signals and the pid file. */
import { flushCompileCache } from 'node:module';
import { resolve } from 'node:path';
import type { Piscina } from 'piscina';
import { hostLimits } from '../base/host-limits.ts';
import { trimAllocator } from '../base/large-garbage.ts';
import { ServerLogger } from '../base/server-logger.ts';
import { NodesConfError } from '../cluster/nodes-conf.ts';
import { NodesFileInUseError } from '../cluster/nodes-file-lock.ts';
import type { Config } from '../config/config.ts';
import { tesseraVersion } from '../config/version.ts';
import { exitNow } from '../lifecycle/exit-now.ts';
import { Leash } from '../lifecycle/leash.ts';
import { byeLine, calledOffLine, containerReadyLine, faultLine, goesOnLine, initializedLine, readyLine, startedLine } from '../lifecycle/log-lines.ts';
import { logoText } from '../lifecycle/logo.ts';
import { pidFilePath, removePidFile, writePidFile } from '../lifecycle/pid-file.ts';
import { processTitle } from '../lifecycle/process-title.ts';
import { runShutdown } from '../lifecycle/shutdown.ts';
import { stopOnSignals } from '../lifecycle/signals.ts';
import type { StopSignal } from '../lifecycle/signals.ts';
import { StartError } from '../lifecycle/start-error.ts';
import { Supervisor } from '../lifecycle/supervisor.ts';
import { systemAdvice } from '../lifecycle/system-advice.ts';
import { PersistenceError } from '../persistence/persistence-error.ts';
import { ListenError } from '../socket/listen-error.ts';
import { openServer } from './open-server.ts';
import type { OpenedServer } from './open-server.ts';
import { setupLines } from './start-lines.ts';
import { isStartFailure } from './threads/start-failures.ts';

/** Starts the node with its first workers' threads; the process then lives until it is stopped. */
export async function runNode(
  config: Config, warnings: readonly string[], threads: readonly Promise<Piscina>[],
): Promise<void> {
  const { logfile, loglevel } = config.values;
  const logger = new ServerLogger({ level: loglevel, path: logfile === '' ? '' : resolve(logfile) });
  logger.hidesUserData = config.values['hide-user-data-from-log'];
  for (const warning of warnings) logger.warning(warning);
  await new NodeProcess(config, logger).run(threads);
}

class NodeProcess {
  readonly #config: Config;
  readonly #logger: ServerLogger;
  readonly #supervisor: Supervisor;
  readonly #pidFile: string | undefined;
  /** The running server; undefined until the data is loaded. */
  #opened: OpenedServer | undefined;
  #stopping: Promise<boolean> | undefined;

  constructor(config: Config, logger: ServerLogger) {
    this.#config = config;
    this.#logger = logger;
    this.#supervisor = new Supervisor(config.values.supervised, logger);
    this.#pidFile = pidFilePath(config.values);
  }

  async run(threads: readonly Promise<Piscina>[]): Promise<void> {
    const { values, filePath } = this.#config;
    const leash = Leash.find(process.env);
    greet(this.#config, this.#logger);
    for (const advice of systemAdvice(values['tcp-backlog'])) this.#logger.warning(advice);
    const onFault = (error: unknown): void => {
      if (this.#opened === undefined && isStartFailure(error)) this.#refuse(noThreadError(error as Error));
      this.#die([faultLine(values.appendonly)], { error });
    };
    process.on('uncaughtException', onFault);
    process.on('unhandledRejection', onFault);
    stopOnSignals({
      stop: (signal) => this.#stopFor(signal), isLoading: () => this.#opened === undefined,
    }, this.#logger);
    // Node would write its compile cache at the exit, so a start after a crash would find none.
    flushCompileCache();
    try {
      this.#opened = await openServer(
        this.#config, threads, this.#logger, { onFault, onLoading: () => this.#notePid(), requestStop: (forced) => this.#stop(forced) },
      );
    } catch (error) {
      this.#refuse(error);
    }
    if (values['set-proc-title']) process.title = processTitle(values, filePath ?? '');
    this.#logger.notice(initializedLine);
    this.#logger.notice(process.env['TESSERA_CONTAINER'] === 'yes' ? containerReadyLine(values.port) : readyLine);
    this.#supervisor.ready(() => this.#stopping !== undefined || !this.#isStuck());
    leash?.ready();
    // Threads have freed the garbage of their start by now (base/thread-start.ts).
    trimAllocator();
  }

  #isStuck(): boolean {
    return this.#opened?.server.node.stuckShards.areAny === true;
  }

  #notePid(): void {
    if (this.#pidFile !== undefined) writePidFile(this.#pidFile, process.pid, this.#logger);
  }

  async #stopFor(signal: StopSignal): Promise<boolean> {
    const flags = this.#config.values[signal === 'SIGINT' ? 'shutdown-on-sigint' : 'shutdown-on-sigterm'];
    if (this.#opened !== undefined) {
      const { persistence, replication } = this.#opened.server;
      persistence.saves.atEnd = flags.includes('save') ? true : flags.includes('nosave') ? false : undefined;
      replication.end.isWanted = !flags.includes('now');
    }
    const cluster = this.#opened?.server.node.cluster;
    if (cluster !== undefined) cluster.atEnd = { isSafe: flags.includes('safe'), handsOver: flags.includes('failover') };
    return await this.#stop(flags.includes('force'));
  }

  /** Stops the node. Resolves with false if it goes on, because what was written cannot be saved, or the stop is called off. */
  async #stop(forced: boolean): Promise<boolean> {
    this.#stopping ??= this.#stopInOrder(forced).finally(() => { this.#stopping = undefined; });
    return await this.#stopping;
  }

  /** Runs the steps of a stop. While data is being loaded there are none: nothing has been written, so there is nothing to wait for. */
  async #stopInOrder(forced: boolean): Promise<boolean> {
    this.#supervisor.beginsToStop();
    const outcome = await runShutdown(this.#opened?.stopSteps(forced) ?? [], this.#logger, () => this.#isStuck());
    if (!outcome.isComplete) {
      this.#opened?.server.replication.end.goOn();
      if (outcome.stoppedAt === undefined) this.#logger.notice(calledOffLine);
      else this.#logger.warning(goesOnLine(outcome.stoppedAt, process.pid));
      this.#supervisor.goesOn();
      return false;
    }
    this.#supervisor.ends();
    if (this.#pidFile !== undefined) removePidFile(this.#pidFile, process.pid);
    this.#logger.warning(byeLine);
    this.#logger.drain();
    if (outcome.failedSteps.length > 0) exitNow(1);
    if (this.#opened?.server.node.disk.isStalled === true) exitNow(0);
    process.exit(0);
  }

  /** Ends a start that failed. If the operator can mend the reason, only that is logged. */
  #refuse(error: unknown): never {
    if (this.#pidFile !== undefined) removePidFile(this.#pidFile, process.pid);
    if (error instanceof ListenError) this.#die(error.lines);
    if (operatorsErrors.some((kind) => error instanceof kind)) this.#die([(error as Error).message]);
    this.#die([faultLine(this.#config.values.appendonly)], { error });
  }

  #die(lines: readonly string[], details?: object): never {
    for (const line of lines) this.#logger.warning(line, details);
    this.#logger.drain();
    if (this.#opened !== undefined) exitNow(1);
    process.exit(1);
  }
}

/** Errors whose messages tell the operator what is wrong, where, and what to do. */
const operatorsErrors = [StartError, PersistenceError, NodesFileInUseError, NodesConfError];

function noThreadError({ message }: Error): StartError {
  return new StartError(`A thread that the server needs cannot start: ${message}`);
}

function greet({ values }: Config, logger: ServerLogger): void {
  const mode = values['cluster-enabled'] ? 'cluster' : 'standalone';
  const facts = { mode, port: values.port || values['tls-port'], shardCount: values.shards, pid: process.pid };
  if (values['always-show-logo'] || (process.stdout.isTTY && values.logfile === '')) {
    process.stdout.write(logoText({ ...facts, version: tesseraVersion, nodeVersion: process.version }));
  }
  logger.notice(startedLine(facts));
  for (const line of setupLines(values, hostLimits().cores)) logger.notice(line);
}
