/** Frees memory before a client's write, and makes the write wait while memory is above the ceiling of a limit. */
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import { End } from '../eviction/freeing.ts';
import type { Limit } from '../eviction/limit.ts';
import { databaseOf } from '../eviction/memory-guard.ts';
import { needsMemory } from '../eviction/queued-writes.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import { Outcome } from './judge/outcome.ts';
import { flagsOfCall } from './requests.ts';

const pollMs = 1;

export class MemoryGate {
  readonly #parts: CommonParts;
  /** The limits for which clients wait. */
  readonly #awaited = new Set<Limit>();

  constructor(parts: CommonParts) {
    this.#parts = parts;
  }

  /** Returns whether a validated command has to wait. The door holds no lock. */
  holds(session: Session, request: Request, outcome: Outcome): boolean {
    const { links } = this.#parts;
    const goesToShard = outcome <= Outcome.shardsDecide || outcome === Outcome.transaction;
    if ((flagsOf[request.id]! & CommandFlag.readonly) !== 0 || !goesToShard || links.memory === undefined) return false;
    if (session.who.isInternal || session.wait.isAlone) return false;
    const db = databaseOf(request.id, session.modes.db);
    // While clients wait, the timer frees memory once for them all.
    if (this.#awaited.size === 0) {
      const end = links.freeMemory(db);
      if (end < End.blocked) return false;
      // Each further write of a pipeline would take as long, and all other clients of the door would wait for the sum.
      if (end === End.timedOut) session.replies.endTurn();
    }
    const limit = links.memory.limits.of(db).find(delaysWrites);
    if (limit === undefined || !this.#needsMemory(session, request)) return false;
    // Rare: a write waits until memory is freed.
    if (this.#awaited.size === 0) this.#pollSoon();
    this.#awaited.add(limit);
    return true;
  }

  #needsMemory({ transaction }: Session, request: Request): boolean {
    return needsMemory(transaction?.whole().flags ?? flagsOfCall(request, this.#parts.control.scripts));
  }

  #pollSoon(): void {
    setTimeout(this.#poll, pollMs).unref();
  }

  readonly #poll = (): void => {
    const { control, links, waiting } = this.#parts;
    links.freeMemory();
    // A turn writes the evictions to the AOF.
    control.wakeDoor(links.door);
    if (this.#awaited.values().every((limit) => links.memory!.limits.isCurrent(limit) && limit.delaysWrites())) {
      this.#pollSoon();
    } else {
      this.#awaited.clear();
      waiting.over(Wait.memory);
    }
  };
}

function delaysWrites(limit: Limit): boolean {
  return limit.delaysWrites();
}
