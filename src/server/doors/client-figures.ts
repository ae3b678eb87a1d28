/** Keeps the figures of one door's clients in shared memory (channel/door-figures.ts). */
import { Figure } from '../../channel/door-figures.ts';
import type { Client } from '../../commands/call/client.ts';
import { clientBytes } from '../../commands/connection/client-line.ts';
import type { Session } from '../../door/clients/session.ts';
import type { NewsDesk } from '../../messages/news-desk.ts';
import type { DoorNode } from './door-node.ts';

/** If there are more clients than this, their buffers are looked at less often than at every tick, down to once a second. */
const clientsPerTick = 1000;
const ticksPerLookMax = 10;

export class ClientFigures {
  readonly figures: Float64Array;
  readonly #node: Pick<DoorNode, 'door'>;
  readonly #news: NewsDesk<Client>;
  #ticksToLook = 1;

  constructor(node: Pick<DoorNode, 'door' | 'pool'>, news: NewsDesk<Client>) {
    this.figures = node.pool.control.figures.ofDoors[news.tracking.door]!;
    this.#node = node;
    this.#news = news;
  }

  /** Takes no longer with more clients. */
  noteCounts(): void {
    const { figures } = this;
    const { waiting, local, keyWaits, throttle, judge: { forwarding } } = this.#node.door;
    const { broker, tracking } = this.#news;
    figures[Figure.blockedCount] = waiting.blockedCount + local.patience.count;
    figures[Figure.timeoutCount] = keyWaits.timedCount;
    figures[Figure.subscriberCount] = broker.clientCount + (forwarding?.router.listenerCounts?.subscribers ?? 0);
    figures[Figure.trackingCount] = tracking.clientCount + (forwarding?.router.listenerCounts?.trackers ?? 0);
    figures[Figure.trackedKeyCount] = tracking.keyCount;
    figures[Figure.trackedItemCount] = tracking.itemCount;
    figures[Figure.throttledCount] = throttle.commandCount;
  }

  /** Has to be called ten times a second. */
  tick(): void {
    this.noteCounts();
    if (--this.#ticksToLook > 0) return;
    const { figures } = this;
    let [count, largestInputBytes, largestOutputBytes, bufferBytes, limitedBytes] = [0, 0, 0, 0, 0];
    for (const session of this.#node.door.sessions) {
      if (session.who.isInternal || !session.isListed) continue;
      const { input, output: { pendingBytes } } = session.connection;
      count++;
      largestInputBytes = Math.max(largestInputBytes, input.length);
      largestOutputBytes = Math.max(largestOutputBytes, pendingBytes);
      bufferBytes += input.length + pendingBytes;
      if (countsForLimit(session)) limitedBytes += clientBytes(session);
    }
    figures[Figure.largestInputBytes] = largestInputBytes;
    figures[Figure.largestOutputBytes] = largestOutputBytes;
    figures[Figure.bufferBytes] = bufferBytes;
    figures[Figure.clientBytes] = limitedBytes;
    this.#ticksToLook = Math.min(ticksPerLookMax, Math.ceil(count / clientsPerTick));
  }
}

/** Whether a client's memory counts for maxmemory-clients. That of replicas and of the primary does not. */
export function countsForLimit({ who: { isInternal, isReplica }, closing, isListed }: Session): boolean {
  return isListed && !isInternal && !isReplica && !closing;
}
