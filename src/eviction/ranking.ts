/** The order in which candidates are taken. A rank is a whole number: the lowest goes first, and a use raises it. */
import { type Control, Setting } from '../channel/control.ts';
import { frequencyOf, idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import { List } from '../keyspace/candidates.ts';
import { accessClock, expiryMs } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

export class Ranking {
  nowMs = 0;
  readonly #control: Control;
  readonly #list: List;

  constructor(control: Control, list: List) {
    this.#control = control;
    this.#list = list;
  }

  of({ arena, databaseCount }: Keyspace, db: number, entry: number): number {
    const { nowMs } = this;
    const control = this.#control;
    const { order } = control.policyOf(db % databaseCount);
    const evicts = this.#list === List.evict;
    if (evicts && order === 'random') return 0;
    if (evicts && order === 'ttl') return expiryMs(arena, entry);
    const clock = accessClock(arena, entry);
    if (order !== 'lfu') return Math.floor(nowMs / 1000) - idleSeconds(clock, nowMs);
    // The values of databases with different policies have only the time of their last use in common.
    if (!evicts && control.databaseLimits.end !== 0)
      return (Math.floor(nowMs / 60_000) - idleMinutes(clock, nowMs)) * 60;
    return frequencyOf(clock, nowMs, control.settings[Setting.lfuDecayMinutes]!) * 65_536 - idleMinutes(clock, nowMs);
  }
}
