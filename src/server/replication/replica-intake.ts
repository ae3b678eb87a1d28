/** Takes in replicas that ask for the stream: they go on where they were, or get all data first. */
import { isDefect } from '../../base/assert.ts';
import type { Host } from '../host.ts';
import type { Feed } from './feed.ts';
import { type AskingHost, ForeignReplicas } from './foreign-replicas.ts';
import { sendDataSet, takeDataSet } from './full-sync.ts';
import type { Replica, SendingHost } from './replica.ts';
import type { PlaceSource } from './saved-place.ts';
import { SyncQueue } from './sync-queue.ts';

/** What is needed of the node. */
export type IntakeHost = SendingHost & AskingHost & Pick<Host, 'cluster' | 'persistence' | 'pool'>;

export interface IntakeParts {
  readonly feed: Feed;
  readonly source: PlaceSource;
  /** Called when a replica has begun to get the stream. */
  readonly onOnline: (replica: Replica) => void;
}

export class ReplicaIntake {
  readonly counts = { full: 0, continued: 0, refused: 0, backups: 0 };
  readonly foreign: ForeignReplicas;
  readonly #host: IntakeHost;
  readonly #parts: IntakeParts;
  readonly #queue: SyncQueue;

  constructor(host: IntakeHost, parts: IntakeParts) {
    this.#host = host;
    this.#parts = parts;
    this.foreign = new ForeignReplicas(host, parts.feed);
    this.#queue = new SyncQueue({
      host, connectedCount: () => parts.feed.count, begin: (replicas) => { this.#sync(replicas).catch((error: Error) => this.#dropUnserved(replicas, error)); },
    });
  }

  everySecond(): void {
    this.#queue.everySecond();
  }

  /** Takes a replica that has the history `id` up to the byte before `next`. Returns false if it has to get all data first. */
  take(replica: Replica, id: string | undefined, next: number): boolean {
    const { logger, clock, door } = this.#host;
    const { feed, onOnline } = this.#parts;
    const { history } = feed;
    feed.add(replica);
    replica.usesPsync = id !== undefined;
    replica.guard = this.foreign.guardOf(replica);
    replica.acknowledgedMs = clock.now();
    if (id !== undefined && history.isExact && history.includes(id, next) && feed.has(next)) {
      logger.notice(`Partial resynchronization request from ${replica.name} accepted. Sending ${history.offset - next + 1} bytes of backlog starting from offset ${next}.`);
      door.push(replica.session, Buffer.from(replica.knowsNewIds ? `+CONTINUE ${history.id}\r\n` : '+CONTINUE\r\n'));
      replica.position = next - 1;
      replica.state = 'online';
      this.counts.continued++;
      onOnline(replica);
      feed.pump();
      return true;
    }
    this.counts.full++;
    if (replica.wantsDataOnly) this.counts.backups++;
    // A replica that names no history does not ask to go on.
    if (id !== undefined && id !== '?') this.counts.refused++;
    logger.notice(`Full resync requested by replica ${replica.name}`);
    replica.state = 'wait_bgsave';
    this.#queue.add(replica);
    return false;
  }

  /** Begins to send a replica the stream. */
  goOnline(replica: Replica): void {
    replica.state = 'online';
    this.#host.logger.notice(`Synchronization with replica ${replica.name} succeeded`);
    this.#parts.onOnline(replica);
    this.#parts.feed.pump();
  }

  /** Sends all of `replicas` the same data set. */
  async #sync(replicas: readonly Replica[]): Promise<void> {
    const state = await sendDataSet(this.#host, replicas, await takeDataSet(this.#host, this.#parts.source, replicas));
    for (const replica of replicas) this.#follow(replica, state);
  }

  /** Closes replicas that were promised a data set and do not get it. */
  #dropUnserved(replicas: readonly Replica[], error: Error): void {
    const names = replicas.map(({ name }) => name).join(', ');
    const stack = isDefect(error) ? { error } : {};
    this.#host.logger.warning(`The data set for ${names} was lost: ${error.message}. Replicas that need it have to ask again`, stack);
    for (const { session } of replicas) this.#host.door.closeNow(session);
  }

  /** Goes on with a replica that has been sent the data set. */
  #follow(replica: Replica, state: 'loading' | 'online'): void {
    const { door, clock } = this.#host;
    replica.acknowledgedMs = clock.now();
    if (replica.wantsDataOnly) {
      replica.position = -1;
      replica.session.closing = true;
      door.resume(replica.session);
    } else if (state === 'online') {
      this.goOnline(replica);
    } else {
      replica.state = state;
    }
  }
}
