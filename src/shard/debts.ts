/**
 * Keeps garbage from piling up, however little time background work gets: a command that makes a shard grow frees as
 * many bytes of its garbage, which is unlinked values and what has expired (docs/internals/background.md).
 *
 * So a command pays in proportion to its own work, and one that only deletes pays nothing.
 */
import type { Call } from '../commands/call/call.ts';
import type { MemoryGuard } from '../eviction/memory-guard.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { growth } from '../memory/growth.ts';
import { ExpiryCycle } from './expiry-cycle.ts';
import type { SaveWork } from './save-work.ts';
import type { ShardParts } from './shard-parts.ts';

export class Debts {
  readonly #parts: ShardParts;
  readonly #call: Call;
  readonly #memory: MemoryGuard;
  readonly #saveWork: SaveWork;
  readonly #cycles: (ExpiryCycle | undefined)[];

  constructor(parts: ShardParts, call: Call, memory: MemoryGuard, saveWork: SaveWork) {
    this.#parts = parts;
    this.#call = call;
    this.#memory = memory;
    this.#saveWork = saveWork;
    this.#cycles = parts.keyspaces.map(() => undefined);
  }

  /** Pays in all shards of the command that has just ended. The effects of expiry follow the command's. */
  payAfterCommand(): void {
    const held = this.#call.heldKeyspaces();
    growth.isDue = false;
    for (let i = 0; i < held.length; i++) if (held[i]!.arena.hasOutgrown) this.#payIn(held[i]!);
  }

  /** Pays between the commands of a script or a transaction, where no other key may go. The rest stays due. */
  payAfterInnerCommand(): void {
    const held = this.#call.heldKeyspaces();
    for (let i = 0; i < held.length; i++) if (held[i]!.arena.hasOutgrown) held[i]!.unlinked.freeForGrowth();
  }

  #payIn(keyspace: Keyspace): void {
    const { control, deferred } = this.#parts;
    keyspace.unlinked.freeForGrowth();
    if (keyspace.arena.grownBytes > 0) this.#expireIn(keyspace);
    keyspace.arena.forgetGrowth();
    if (control.memory.isLimited) this.#memory.limits.report(keyspace);
    // The worker answers clients that are blocked on a stream that has expired.
    if (keyspace.waits.hasReady) deferred.wakeShard(keyspace.shard);
  }

  /** A caching client with NOLOOP has to be told of these keys too, since its command has not named them. */
  #expireIn(keyspace: Keyspace): void {
    const news = this.#call.news!;
    news.isByNoClient = true;
    this.#cycleOf(keyspace).removeForGrowth(this.#mayExpire);
    news.isByNoClient = false;
  }

  /** A snapshot saves a key before it goes, which for a large one is a worker's job. */
  readonly #mayExpire = (keyspace: Keyspace, entry: number): boolean => {
    const { worker, effectWriters } = this.#parts;
    const isTapped = effectWriters[keyspace.shard]!.log.tapCount > 0;
    return worker !== undefined || !isTapped || this.#saveWork.admitsEviction(keyspace, entry);
  };

  #cycleOf(keyspace: Keyspace): ExpiryCycle {
    const { control, stats, clock } = this.#parts;
    return (this.#cycles[keyspace.shard] ??= new ExpiryCycle(this.#call, keyspace, control, stats, clock));
  }
}
