/** Hands what shards answer, and what they have others told, to the clients that it is for. */
import type { Control } from '../channel/control.ts';
import { ReplyKind } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { Agenda } from './agenda.ts';
import { refuseHeldRuns } from './busy-replies.ts';
import type { ClientDefects } from './client-defects.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { Sessions } from './clients/sessions.ts';
import type { DoorServices } from './door-services.ts';
import type { LentMemory } from './shards/lent-memory.ts';
import type { ReplyRings, ShardReply } from './shards/reply-rings.ts';

export interface DeliveryParts {
  readonly replies: ReplyRings;
  /** Returns the ring with what a shard has yet to execute. */
  readonly ringOf: (shard: number) => Ring;
  readonly lentMemory: LentMemory;
  readonly sessions: Sessions;
  readonly keyWaits: KeyWaits;
  readonly agenda: Agenda;
  readonly defects: ClientDefects;
  readonly services: DoorServices;
  readonly control: Control;
  readonly stats: ShardStats;
  readonly close: (session: Session) => void;
}

export class Deliveries {
  readonly #parts: DeliveryParts;

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Delivers everything that may leave. */
  deliverAll(): void {
    const { replies, control, stats, ringOf } = this.#parts;
    for (let reply = replies.next(); reply !== undefined; reply = replies.next()) this.#deliver(reply);
    if (control.scripts.hasHeldUp) refuseHeldRuns(ringOf, control, stats, this.#answer);
  }

  #deliver(reply: ShardReply): void {
    const { replies, services, keyWaits } = this.#parts;
    switch (reply.kind) {
      case ReplyKind.end:
      case ReplyKind.part:
        return this.#answer(reply);
      case ReplyKind.cut:
        return this.#cutOff(reply);
      case ReplyKind.wait:
        // The shard has copied what it needs of the command, and may never answer it.
        this.#parts.lentMemory.takeBack(reply.connection, reply.run);
        return this.#tell(reply, () => keyWaits.onWait(reply));
      case ReplyKind.call:
        return this.#tell(reply, () => keyWaits.onCall(reply));
      default:
        return services.node.tell(replies.news);
    }
  }

  /** Has a client told by `action` what has become of its wait for keys. */
  #tell({ connection }: ShardReply, action: () => void): void {
    const { sessions, defects } = this.#parts;
    const session = sessions.at(connection);
    if (session === undefined) action();
    else defects.attempt(session, action);
  }

  readonly #answer = ({ connection, run, commands, bytes, offset, length, ended }: Omit<ShardReply, 'kind'>): void => {
    const { sessions, lentMemory } = this.#parts;
    if (ended && !lentMemory.isEmpty) lentMemory.takeBack(connection, run);
    const session = sessions.at(connection);
    if (session === undefined) return sessions.departures.answered(connection, ended);
    try {
      session.replies.deliver(run, bytes, offset, length, ended);
    } catch (error) {
      this.#parts.defects.ofReply(session, error);
    }
    session.replies.answered(commands, length, ended);
    return this.#parts.agenda.touch(session);
  };

  /**
   * Closes the client. One whose write took effect and cannot be saved learns nothing of it, as after a crash: an error would
   * say that it did not.
   */
  #cutOff(reply: ShardReply): void {
    const session = this.#parts.sessions.at(reply.connection);
    if (session !== undefined) this.#parts.defects.attempt(session, this.#parts.close);
    this.#answer(reply);
  }
}
