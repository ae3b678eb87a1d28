/** Closes clients that owe more than client-output-buffer-limit allows, or have been idle for longer than `timeout`. */
import { dropShortLivedMemory } from '../../base/spare-memory.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { Session } from '../../door/clients/session.ts';
import { discardOnClose } from '../../socket/kernel-buffers.ts';
import { countsForLimit } from './client-figures.ts';
import type { DoorNode } from './door-node.ts';

/** What is needed of the node. */
type Surroundings = Pick<DoorNode, 'clock' | 'config' | 'door' | 'pool' | 'stats' | 'logger'>;

/** The time within which a connection for which there is no room has to show that it is a member's link. */
const probationMs = 1000;

/** The limit of the process closes smaller clients only if a shortage lasts, or the reserve is half used. */
export const closedBytesMin: number = 128 * 1024;

export class ClientLimits {
  readonly #host: Surroundings;
  /** Since when each client has owed more than its soft limit allows. */
  readonly #softLimitSinceMs = new Map<Session, number>();

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Whether the client owes more than it may, which is logged then. Replicas have a limit of their own. */
  isOver(session: Session): boolean {
    if (this.#exhaustsProcess(session)) {
      discardOnClose(session.connection);
      return this.#logOver(session, 'maxmemory-process');
    }
    const { config, clock } = this.#host;
    const limits = config.values['client-output-buffer-limit'];
    const { hardBytes, softBytes, softSeconds } = session.subscriptions === undefined ? limits.normal : limits.pubsub;
    if ((hardBytes === 0 && softBytes === 0) || session.who.isReplica || (session.modes.isShared && session.subscriptions === undefined)) return false;
    const pendingBytes = session.connection.output.pendingBytes + session.replies.earlyBytes;
    if (hardBytes > 0 && pendingBytes >= hardBytes) return this.#logOver(session);
    if (softBytes === 0 || pendingBytes < softBytes) {
      if (this.#softLimitSinceMs.size > 0) this.#softLimitSinceMs.delete(session);
      return false;
    }
    const sinceMs = this.#softLimitSinceMs.get(session);
    if (sinceMs === undefined) this.#softLimitSinceMs.set(session, clock.now());
    return sinceMs !== undefined && clock.now() - sinceMs > softSeconds * 1000 && this.#logOver(session);
  }

  /**
   * Large replies that nobody reads can fill the process between two looks of server/process-limit.ts. Clients that
   * hold little together are not the cause, as during a snapshot, and stay until the reserve is nearly used up.
   */
  #exhaustsProcess(session: Session): boolean {
    const { pendingBytes } = session.connection.output;
    if (pendingBytes < closedBytesMin || !countsForLimit(session) || session.modes.noEvict) return false;
    const { figures, memory: { process } } = this.#host.pool.control;
    const holdLittle = Math.max(pendingBytes, figures.sum(Figure.clientBytes)) < process.clientBytesMin;
    // Once the data alone has used up the reserve, as a script may have it do, closing such clients saves nothing.
    if (holdLittle && process.closingBytes > process.ceilingBytes) return false;
    if (!process.exceeds('closingBytes')) return false;
    dropShortLivedMemory();
    return process.exceeds(holdLittle ? 'ceilingBytes' : 'closingBytes');
  }

  /** Closes the clients whose time is over. */
  everySecond(nowMs: number): void {
    const { door } = this.#host;
    for (const session of door.sessions) {
      // Whoever serves a client sees to it.
      if (!session.isListed) continue;
      try {
        this.#look(session, nowMs);
      } catch (error) {
        door.endAfterDefect(session, error);
      }
    }
  }

  #look(session: Session, nowMs: number): void {
    const { config, door, logger } = this.#host;
    const timeoutMs = config.values.timeout * 1000;
    session.noteTaken(nowMs);
    if (this.isOver(session)) {
      door.closeNow(session);
    } else if (session.who.probation && !session.closing && nowMs - session.who.createdMs > probationMs) {
      door.local.refuse(session, -1, session.who.probation);
      session.closing = true;
      door.resume(session);
    } else if (timeoutMs > 0 && this.#isIdle(session) && nowMs - session.lastInteractionMs > timeoutMs) {
      logger.verbose('Closing idle client', { client: session.id });
      door.closeNow(session);
    }
  }

  /** A request over HTTP that is sending its body or reading its response is timed there, since the door sees nothing of it. */
  #isIdle(session: Session): boolean {
    return session.isIdle && session.connection.heldBytes === 0;
  }

  /** Forgets a client that has gone, and frees what it has left unfinished. */
  forget(session: Session): void {
    this.#softLimitSinceMs.delete(session);
    session.connection.input.clear();
  }

  #logOver(session: Session, limit = 'client-output-buffer-limit'): true {
    // A closed client stays among the sessions, with its output, until the kernel is done with its socket.
    if (session.connection.isClosed) return true;
    this.#host.stats.add(Counter.outputLimitClosures, 1);
    const details = { client: session.id, address: session.connection.peerAddress, limit };
    this.#host.logger.warning('Client closed for overcoming of output buffer limits.', details);
    return true;
  }
}
