/** Tells the pulse (pulse.ts) whether a node is idle. Heartbeats, acknowledgements and an occasional PING are no news. */
import { Figure } from '../channel/door-figures.ts';
import type { Host } from './host.ts';
import type { ThreadKeeper } from './threads/thread-keeper.ts';

type Surroundings = Pick<Host, 'clock' | 'disk' | 'pool'>;

/** So many bytes of requests and replies within a second are news, whatever they are. Heartbeats have fewer. */
const trafficBytesMin = 64 * 1024;
/** A clock that is set by so much is news, since keys may be due. */
const stepMsMin = 100;

export class NodeNews {
  readonly #host: Surroundings;
  readonly #threads: Pick<ThreadKeeper, 'areIdle'>;
  #work = 0;
  #originMs = 0;
  #trafficBytes = 0;

  constructor(host: Surroundings, threads: Pick<ThreadKeeper, 'areIdle'>) {
    this.#threads = threads;
    this.#host = host;
  }

  everySecond(): void {
    const bytes = this.#traffic();
    if (bytes - this.#trafficBytes < trafficBytesMin) this.#trafficBytes = bytes;
  }

  /** Returns whether something has happened since the last call, or is under way. */
  take(): boolean {
    const {
      clock,
      disk,
      pool: {
        stats,
        control: { sequence },
      },
    } = this.#host;
    let work = 0;
    let isQueued = false;
    for (let shard = 0; shard < stats.length; shard++) {
      work += stats[shard]!.executedCount + sequence.tailOf(shard);
      isQueued ||= sequence.headOf(shard) !== sequence.tailOf(shard);
    }
    const bytes = this.#traffic();
    const isCalm = work === this.#work && !isQueued && bytes - this.#trafficBytes < trafficBytesMin;
    const originMs = clock.now() - clock.uptimeMs();
    if (isCalm && originMs - this.#originMs < stepMsMin && disk.isIdle && this.#threads.areIdle) return false;
    this.#work = work;
    this.#originMs = originMs;
    this.#trafficBytes = bytes;
    return true;
  }

  #traffic(): number {
    const { figures } = this.#host.pool.control;
    return figures.sum(Figure.receivedBytes) + figures.sum(Figure.writtenBytes);
  }
}
