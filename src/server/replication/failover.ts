/**
 * Carries out FAILOVER: the node hands its place to one of its replicas and becomes a replica of that one. Writes wait until the
 * replica has everything. Then the replica is asked to lead, in the request with which this node begins to follow it.
 */
import type { FailoverRequest } from '../../commands/call/replication.ts';
import type { ReplicationFigures } from '../../observe/replication-figures.ts';
import * as errors from '../../protocol/replication-errors.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';
import type { PrimaryAddress } from './primary-connection.ts';
import type { Replica } from './replica.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'door' | 'logger' | 'noteDefect'>;

export interface FailoverParts {
  readonly host: Surroundings;
  readonly feed: Feed;
  /** Resolves when everything that clients have written is in the stream. */
  readonly settle: () => Promise<void>;
  /** Makes this node follow a replica, which is asked to lead if this node's stream ends at `knownOffset`, up to which the replica has it. */
  readonly handOver: (to: PrimaryAddress, knownOffset: number) => void;
  /** Makes this node lead again, if the replica has not begun to. */
  readonly takeBack: () => void;
}

export class Failover {
  state: ReplicationFigures['failover'] = 'no-failover';
  readonly #parts: FailoverParts;
  #request: FailoverRequest = { target: undefined, isForced: false, timeoutMs: 0 };
  #deadlineMs = Infinity;
  /** Whether everything that was written before the pause is in the stream. */
  #isSettled = false;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
  }

  /** Begins a failover. Returns an error if that is not possible. */
  begin(request: FailoverRequest): string | undefined {
    const { host: { clock, logger }, feed } = this.#parts;
    if (this.state !== 'no-failover') return errors.failoverInProgress;
    const replicas = [...feed.replicas];
    if (replicas.length === 0) return errors.failoverWithoutReplicas;
    if (request.isForced && (request.target === undefined || request.timeoutMs === 0)) return errors.failoverForcedWithoutTarget;
    if (request.target !== undefined) {
      const target = replicas.find((replica) => isAt(replica, request.target!));
      if (target === undefined) return errors.failoverTargetUnknown;
      if (!target.isOnline) return errors.failoverTargetOffline;
    }
    this.#request = request;
    this.#deadlineMs = request.timeoutMs === 0 ? Infinity : clock.now() + request.timeoutMs;
    logger.notice('FAILOVER requested. Writes wait until a replica has everything');
    this.state = 'waiting-for-sync';
    this.#isSettled = false;
    this.#settle(request).catch((error: unknown) => this.#giveUpAfter(error));
    return undefined;
  }

  async #settle(request: FailoverRequest): Promise<void> {
    this.#parts.host.door.pause.begin('failover', Infinity, false);
    await this.#parts.settle();
    // Another failover may have begun meanwhile, with a pause of its own.
    if (request !== this.#request || this.state !== 'waiting-for-sync') return;
    this.#isSettled = true;
    this.#parts.feed.askForAcknowledgements();
    this.look();
  }

  /** Takes the next step if it is time for it. Called when replicas have said how far they are, and once a second. */
  look(): void {
    try {
      this.#look();
    } catch (error) {
      this.#giveUpAfter(error);
    }
  }

  #look(): void {
    if (this.state === 'no-failover') return;
    const { host: { clock }, feed } = this.#parts;
    const isOver = clock.now() >= this.#deadlineMs;
    if (this.state === 'failover-in-progress') {
      if (isOver && !this.#request.isForced) this.abort('the replica did not answer in time');
      return;
    }
    const { target, isForced } = this.#request;
    const candidates = [...feed.replicas].filter((replica) => replica.isOnline && (target === undefined || isAt(replica, target)));
    const ready = this.#isSettled ? candidates.find(({ acknowledged }) => acknowledged >= feed.history.offset) : undefined;
    if (ready !== undefined) this.#handOver({ host: ready.ip, port: ready.port }, ready.acknowledged);
    else if (isOver && isForced) this.#handOver(target!, Infinity);
    else if (isOver) this.abort('no replica caught up in time');
  }

  /** Ends the failover: the replica leads, and this node is its replica. */
  succeeded(): void {
    if (this.state !== 'failover-in-progress') return;
    this.#parts.host.logger.notice('FAILOVER succeeded: the replica leads');
    this.#end();
  }

  abort(reason: string): void {
    const hasHandedOver = this.state === 'failover-in-progress';
    this.#parts.host.logger.warning(`FAILOVER given up: ${reason}`);
    this.#end();
    if (hasHandedOver) this.#parts.takeBack();
  }

  /** Ends the failover after a defect of ours, so that writes do not wait for ever. */
  #giveUpAfter(error: unknown): void {
    this.#parts.host.noteDefect('FAILOVER', error);
    if (this.state !== 'no-failover') this.abort('an internal error');
  }

  #handOver(to: PrimaryAddress, knownOffset: number): void {
    this.#parts.host.logger.notice(`FAILOVER: ${to.host}:${to.port} is asked to lead`);
    this.state = 'failover-in-progress';
    this.#parts.handOver(to, knownOffset);
  }

  #end(): void {
    this.state = 'no-failover';
    this.#parts.host.door.pause.end('failover');
  }
}

function isAt({ ip, port }: Replica, target: PrimaryAddress): boolean {
  return ip === target.host && port === target.port;
}
