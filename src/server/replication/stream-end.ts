/**
 * The end of the stream as the node stops. Replicas get all of it, and its offset is kept for the next start only if nothing was
 * written behind it, so that a replica that goes on from there is equal.
 *
 *   writes wait, others are answered ── replicas have everything, or shutdown-timeout is over ─▶ the node closes
 *                    └──────────── SHUTDOWN ABORT ─▶ clients write again
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { StopWait } from '../../commands/call/replication.ts';
import { fileChangesEnded } from '../../base/durable-file.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';
import { keepHistory, logDirectory } from './kept-history.ts';
import type { Replica } from './replica.ts';
import { hasOwnKeysNow } from './saved-place.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'door' | 'logger' | 'persistence' | 'pool' | 'replication'>;

const lookMs = 5;

export class StreamEnd implements StopWait {
  isWanted = true;
  /** When replicas are waited for no longer, in milliseconds since 1970; undefined while the node does not stop. */
  untilMs: number | undefined;
  readonly #host: Surroundings;
  readonly #feed: Feed;
  /** Whether a stop does nothing but wait as yet, and whether it was called off while it did. */
  #isOpen = false;
  #isCalledOff = false;
  /** How far the shards had written their effects when the stream ended; '' before that. */
  #positions = '';

  constructor(host: Surroundings, feed: Feed) {
    this.#host = host;
    this.#feed = feed;
  }

  /**
   * Begins a stop: clients write no more, and replicas get everything, while everybody is still answered. Resolves with false if the stop is
   * called off.
   */
  async prepare(): Promise<boolean> {
    const { door, logger, replication } = this.#host;
    if (replication.isReplica || !this.isWanted || this.#feed.count === 0) return true;
    this.#isOpen = true;
    this.#isCalledOff = false;
    logger.notice('Waiting for replicas before shutting down.');
    door.pause.begin('stop', Infinity, false);
    await door.alone.ended();
    await this.beQuiet();
    await this.awaitReplicas();
    this.#isOpen = false;
    return !this.#isCalledOff;
  }

  callOff(): boolean {
    if (!this.#isOpen || this.#isCalledOff) return false;
    this.#isCalledOff = true;
    return true;
  }

  /** Lets clients write again, since the node does not stop. */
  goOn(): void {
    this.isWanted = true;
    this.untilMs = undefined;
    this.#isOpen = false;
    this.#feed.isQuiet = false;
    this.#host.door.pause.end('stop');
  }

  async beQuiet(): Promise<void> {
    const settled = this.#host.replication.settle();
    if (settled === undefined) return;
    await settled;
    this.#feed.askForAcknowledgements();
    this.#feed.isQuiet = true;
  }

  /** Resolves when all replicas have the stream, when shutdown-timeout is over, which counts once for a stop, or when that is called off. */
  async awaitReplicas(): Promise<void> {
    const { clock, config: { values }, logger, replication } = this.#host;
    if (replication.isReplica || !this.isWanted || this.#feed.count === 0) return;
    this.#feed.askForAcknowledgements();
    const offset = this.#feed.answerableOffset;
    this.untilMs ??= clock.now() + values['shutdown-timeout'] * 1000;
    const lacking = (): Replica[] => [...this.#feed.replicas]
      .filter((replica) => replica.isOnline && replica.usesPsync && replica.acknowledged < offset);
    while (lacking().length > 0 && clock.now() < this.untilMs && !this.#isCalledOff) await delay(lookMs);
    if (this.#isCalledOff) return;
    for (const { name, acknowledged } of lacking()) logger.warning(`The replica ${name} lacks ${offset - acknowledged} bytes of what clients have written`);
  }

  /** Notes that the stream has ended, and all of it has been taken in. */
  note(): void {
    this.#positions = this.#written();
  }

  /** Keeps the history beside the append-only files, which are closed by now, if they hold exactly what the stream does. */
  async keep(): Promise<void> {
    const { config: { values }, logger, persistence, pool: { effectLogs }, replication } = this.#host;
    const { history } = this.#feed;
    if (!persistence.isLogging) return;
    // Bug switch offset-kept-on-a-full-disk: true.
    const isSaved = effectLogs.every(({ written, progress, control }) => progress.isDurable(written) && control.staleError === 0);
    if (isSaved && persistence.directory.loss === '') await replication.sync.copy.keepAtEnd();
    // The record has the sizes of all files beside it.
    await fileChangesEnded();
    if (!history.isExact || (!history.isOwn && hasOwnKeysNow(this.#host))) return;
    if (isSaved && this.#positions === this.#written()) await keepHistory(logDirectory(values), history);
    else logger.warning('The append only files do not end where the replication stream does, so replicas will need a full sync');
  }

  #written(): string {
    return this.#host.pool.effectLogs.map(({ written }) => written).join(' ');
  }
}
