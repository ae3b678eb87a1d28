/** Counts the keys that a target has evicted since a moment. */
import { type Fields, pairsOf } from '../../health/info-fields.ts';
import type { Side } from './side.ts';

export class Evictions {
  readonly #target: Side;
  /** The first and the latest INFO of each process, by its run id. All evictions count of one that has taken over since. */
  readonly #first = new Map<string, Fields>();
  readonly #latest = new Map<string, Fields>();

  private constructor(target: Side) {
    this.#target = target;
  }

  static async fromNow(target: Side): Promise<Evictions> {
    const evictions = new Evictions(target);
    await evictions.#read(evictions.#first);
    return evictions;
  }

  /** Redis does not tell from which database it has evicted, so all count there. */
  async countIn(dbs: readonly number[]): Promise<number> {
    await this.#read(this.#latest);
    return this.#latest.entries().reduce((sum, [id, info]) => {
      const [before, now] = [evictedIn(this.#first.get(id) ?? new Map(), dbs), evictedIn(info, dbs)];
      // CONFIG RESETSTAT makes the count begin again.
      return sum + (now < before ? now : now - before);
    }, 0);
  }

  async #read(into: Map<string, Fields>): Promise<void> {
    for (const node of this.#target.usedNodes) {
      const info = await this.#target.infoOf(node, 'server', 'stats', 'databases');
      into.set(info.get('run_id') ?? '', info);
    }
  }
}

function evictedIn(info: Fields, dbs: readonly number[]): number {
  if (!info.has('tessera_version')) return Number(info.get('evicted_keys') ?? 0);
  return dbs.reduce((sum, db) => sum + Number(pairsOf(info.get(`database_${db}`) ?? '').get('evictions') ?? 0), 0);
}
