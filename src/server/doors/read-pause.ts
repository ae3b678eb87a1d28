/**
 * Stops a door reading from its clients while their buffers fill the process. A door can read more between two looks
 * of server/process-limit.ts than the reserve holds, so it measures for itself.
 *
 * Above the goal, only clients in the middle of a command or a transaction are read, since they free memory when they
 * finish. Above the closing mark nobody is. The main thread closes clients if that does not help. Clients may hold
 * their whole share only until a quarter of the reserve is used.
 */
import { dropShortLivedMemory } from '../../base/spare-memory.ts';
import { processResidentBytes } from '../../base/system-memory.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { clientBytes } from '../../commands/connection/client-line.ts';
import type { Session } from '../../door/clients/session.ts';
import { countsForLimit } from './client-figures.ts';
import type { DoorNode } from './door-node.ts';

/** A door checks for a pause whenever it owes a client so much. */
export const largeReplyBytes: number = 2 ** 20;

const pollMs = 10;
/** Clients are read again after this time, in case the memory is held by some that cannot be closed. */
const pauseMsMax = 1000;
/** A door whose clients hold less is not the cause, and goes on reading. */
const heldBytesMin = 2 ** 20;

type Surroundings = Pick<DoorNode, 'clock' | 'door' | 'pool'>;

export class ReadPause {
  readonly #node: Surroundings;
  readonly #residentBytes: () => number;
  readonly #paused = new Set<Session>();
  #timer: NodeJS.Timeout | undefined;
  #untilMs = 0;

  constructor(node: Surroundings, residentBytes = processResidentBytes) {
    this.#node = node;
    this.#residentBytes = residentBytes;
  }

  /** Begins or extends a pause if that is due. It executes and closes nothing, so it may be called within a read. */
  check(): void {
    if (!this.#pauseIfDue() || this.#timer !== undefined) return;
    this.#untilMs = this.#node.clock.uptimeMs() + pauseMsMax;
    this.#timer = setInterval(this.#poll, pollMs).unref();
  }

  readonly #poll = (): void => {
    if (this.#node.clock.uptimeMs() < this.#untilMs && this.#pauseIfDue()) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    for (const { connection } of this.#paused) connection.pause(false);
    this.#paused.clear();
  };

  #pauseIfDue(): boolean {
    const { door, pool } = this.#node;
    const { figures, memory } = pool.control;
    const { limitBytes, goalBytes, criticalBytes, closingBytes, clientShareBytes, clientBytesMin, pressure } =
      memory.process;
    if (limitBytes === 0 || this.#residentBytes() <= goalBytes) return false;
    // Pools keep the buffers of clients that have finished or gone.
    dropShortLivedMemory();
    const residentBytes = this.#residentBytes();
    if (residentBytes <= goalBytes) return false;
    const sessions = [...door.sessions].filter(mayPause);
    for (const { connection } of sessions) connection.input.releaseIfEmpty();
    const heldBytes = sessions.reduce((sum, session) => sum + clientBytes(session) + lentBytes(session), 0);
    const elsewhereBytes = figures.sum(Figure.clientBytes) - figures.ofDoors[door.links.door]![Figure.clientBytes]!;
    const pausesAll = residentBytes > closingBytes;
    const toleratedBytes = residentBytes > (goalBytes + criticalBytes) / 2 ? clientBytesMin : clientShareBytes;
    // A large value passes through several buffers of other threads, which no client's size includes.
    const isUrgent = residentBytes > criticalBytes && pressure >= Pressure.waiting;
    if (heldBytes < heldBytesMin || (heldBytes + elsewhereBytes <= toleratedBytes && !isUrgent)) return false;
    for (const session of sessions) {
      const isPaused = pausesAll || (session.connection.input.length === 0 && session.transaction === undefined);
      session.connection.pause(isPaused);
      if (isPaused) this.#paused.add(session);
    }
    return true;
  }
}

/** Returns the size of a large request that waits for a worker. To close its client would not free it. */
function lentBytes({ replies }: Session): number {
  return replies.batch?.lent?.bytes.length ?? 0;
}

/** The links of other nodes go on, and so do clients that CLIENT NO-EVICT protects. */
function mayPause(session: Session): boolean {
  const { who, modes, standIn } = session;
  return countsForLimit(session) && standIn === undefined && !modes.noEvict && !who.isMember && !who.bringsSlots;
}
