/**
 * Tells the service manager that started the process (`supervised`) about its state. systemd is told by datagrams that the server
 * is ready and that it stops. For upstart, the process stops itself when it is ready, and upstart lets it continue.
 *
 * Under a watchdog, a node that works also sends keep-alives. From a stop on, they extend systemd's timeout, which so
 * ends only a process that hangs, and none that saves for long or keeps data that it cannot save.
 *
 * Our unit has TESSERA_WATCHDOG_SEC in place of WatchdogSec, and the server arms the watchdog. So a server that cannot
 * send keep-alives has none.
 */
import type { Logger } from '../base/logger.ts';
import type { ConfigValues } from '../config/options.ts';
import { sendDatagram } from './datagram.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the service manager, if the environment confirms that there is one. With a service manager, the process does not go
 * into the background.
 */
export function findSupervisor(mode: ConfigValues['supervised'], environment: Environment): 'systemd' | 'upstart' | 'no' {
  const { UPSTART_JOB: job, NOTIFY_SOCKET: socket } = environment;
  if (mode !== 'systemd' && mode !== 'no' && job !== undefined) return 'upstart';
  return (mode === 'systemd' || mode === 'auto') && socket !== undefined ? 'systemd' : 'no';
}

const keepAliveMsMax = 10_000;

export class Supervisor {
  readonly #socket: string | undefined;
  readonly #logger: Logger;
  /** The watchdog's timeout; 0 if there is none. */
  readonly #watchdogUs: number;
  #hasBegunToStop = false;
  #failure = '';

  /** Logs which service manager there is, or that there is none although `mode` says so. */
  constructor(mode: ConfigValues['supervised'], logger: Logger, environment: Environment = process.env) {
    this.#logger = logger;
    const kind = findSupervisor(mode, environment);
    this.#socket = kind === 'systemd' ? environment['NOTIFY_SOCKET'] : undefined;
    this.#watchdogUs = kind === 'systemd' ? watchdogUsOf(environment) : 0;
    if (kind === 'systemd') {
      logger.notice('Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and TimeoutStopSec in your service unit.');
      this.#tell('STATUS=Tessera is loading...\n');
    } else if (kind === 'upstart') {
      logger.notice('supervised by upstart, will stop to signal readiness.');
      process.kill(process.pid, 'SIGSTOP');
    } else if (mode === 'systemd') {
      logger.warning('systemd supervision error: NOTIFY_SOCKET not found!');
    } else if (mode === 'upstart') {
      logger.warning('upstart supervision requested, but UPSTART_JOB not found!');
    }
  }

  /** Keep-alives are sent from now on, while `isWorking`. */
  ready(isWorking: () => boolean): void {
    this.#tell('STATUS=Ready to accept connections\n');
    this.#tell('READY=1\n');
    if (this.#watchdogUs === 0) return;
    this.#tell(`WATCHDOG_USEC=${this.#watchdogUs}\n`);
    setInterval(() => isWorking() && this.#keepAlive(), Math.min(keepAliveMsMax, this.#watchdogUs / 4000)).unref();
  }

  beginsToStop(): void {
    this.#hasBegunToStop = true;
  }

  /** Only for a stop that is certain: systemd never takes it back, and sends such a unit no signal any more. */
  ends(): void {
    this.#tell('STOPPING=1\n');
  }

  /** Tells that a stop was given up, because what was written cannot be saved. */
  goesOn(): void {
    this.#tell("STATUS=Errors trying to save what was written, can't exit.\n");
  }

  #keepAlive(): void {
    this.#tell(`WATCHDOG=1\n${this.#hasBegunToStop ? `EXTEND_TIMEOUT_USEC=${this.#watchdogUs}\n` : ''}`);
  }

  /** Logs a failure once, however often it repeats. */
  #tell(message: string): void {
    if (this.#socket === undefined) return;
    const former = this.#failure;
    try {
      sendDatagram(this.#socket, message);
      this.#failure = '';
    } catch (error) {
      this.#failure = (error as Error).message;
      if (this.#failure !== former) this.#logger.warning(`systemd supervision error: ${this.#failure}`);
    }
  }
}

/** The unit's own WatchdogSec comes first. */
function watchdogUsOf(environment: Environment): number {
  const us = Number(environment['WATCHDOG_USEC']) || Math.round(Number(environment['TESSERA_WATCHDOG_SEC']) * 1e6);
  return Number.isSafeInteger(us) && us > 0 ? us : 0;
}
