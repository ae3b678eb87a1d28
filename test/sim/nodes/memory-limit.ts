/** The memory limit of the routine phase, `maxmemory` or that of database 0, and what docs/eviction.md says of it. */
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import type { Node } from './node.ts';
import type { Directives } from './plan.ts';
import type { Task, World } from './world.ts';

/** How far the limit is above the memory in use when it is set. */
export const roomBytes = 300_000;
/** A write takes more than its values: for its keys, for rounding, and for a hash table that grows. */
const withOverhead = (valueBytes: number): number => 1.25 * valueBytes + 40_000;

interface Usage {
  readonly usedBytes: number;
  readonly evictedCount: number;
  readonly refusedCount: number;
}

export class MemoryLimit {
  readonly #world: World;
  readonly #node: Node;
  readonly #policy: string;
  /** Whether memory can be freed without giving up keys. */
  readonly #movesValues: boolean;
  #limitBytes = 0;

  constructor(world: World, node: Node, policy: string) {
    this.#world = world;
    this.#node = node;
    this.#policy = policy;
    this.#movesValues = world.has('compression') || (world.has('cold-values') && !world.has('database-limits'));
  }

  *set(): Task {
    yield* this.#node.insist(['CONFIG', 'RESETSTAT']);
    this.#limitBytes = (yield* this.#usage()).usedBytes + roomBytes;
    // All that clients write from now on may be evicted, so no other policy has a reason to refuse a write.
    if (this.#policy === 'noeviction') this.#world.causes.plant('memory limit');
    this.#world.note('--', `${this.#node.name} is limited to ${this.#limitBytes} bytes with ${this.#policy}`);
    yield* this.#configure(this.#limitBytes);
  }

  /** The directives that give another node, or another start, this `maxmemory`. */
  get directives(): Directives {
    return { maxmemory: this.#limitBytes, 'maxmemory-policy': this.#policy };
  }

  lift(): Task {
    return this.#configure(0);
  }

  /** Whether keys have been evicted or writes refused. */
  *hasPolicyApplied(): Task<boolean> {
    const { evictedCount, refusedCount } = yield* this.#usage();
    if (evictedCount + refusedCount === 0) return false;
    this.#world.used.add(this.#policy);
    if (this.#world.has('database-limits')) this.#world.used.add('database-limits');
    return true;
  }

  /** For the time in which all values that clients write can be compressed or go to disk, and their keys fit. */
  *checkOtherWays(): Task {
    if (!this.#movesValues) return;
    const { evictedCount, refusedCount } = yield* this.#usage();
    if (evictedCount + refusedCount === 0 || this.#world.isDisturbed) return;
    const harm = `evicted ${evictedCount} keys and refused ${refusedCount} writes`;
    fail('memory', `${this.#node.name} has ${harm}, although values could be compressed or go to disk`);
  }

  /**
   * `writeBytes` is the most that all clients write at one time. `writes` go in one pipeline with the INFO, since a
   * simulated node frees any amount of memory within one round trip.
   */
  *checkUnderLoad(writeBytes: number, writes: readonly Words[] = []): Task {
    const excess = yield* this.#excessOver(this.#marginBytes(writeBytes), writes);
    if (excess !== undefined) fail('memory', excess);
  }

  /** Reads keep the margin even if no value can be compressed or go to disk any more. */
  *checkReads(writeBytes: number, reads: readonly Words[]): Task {
    if (!this.#movesValues) return;
    const ways = (yield* this.#node.insist(['CONFIG', 'GET', 'value-compression', 'maxmemory-cold'])) as string[];
    yield* this.checkUnderLoad(writeBytes, reads);
    yield* this.#node.insist(['CONFIG', 'SET', 'value-compression', 'no', 'maxmemory-cold', 1]);
    yield* this.checkUnderLoad(writeBytes, reads);
    yield* this.#node.insist(['CONFIG', 'SET', ...ways]);
  }

  /** A node that has just loaded the data under `directives` is within the margin too. */
  *checkLoaded(node: Node, writeBytes: number): Task {
    const usedBytes = Number((yield* node.info('memory'))['used_memory']);
    if (usedBytes <= this.#limitBytes + this.#marginBytes(writeBytes) || this.#world.isDisturbed) return;
    fail('memory', `${node.name} uses ${usedBytes} bytes after a load, with a limit of ${this.#limitBytes}`);
  }

  /** Once clients rest, a policy that evicts brings memory below the limit. */
  checkAtRest(writeBytes: number): Task {
    const marginBytes = this.#policy === 'noeviction' ? this.#marginBytes(writeBytes) : 0;
    return this.#world.until('memory', () => this.#excessOver(marginBytes));
  }

  #marginBytes(writeBytes: number): number {
    const canFree = this.#movesValues || this.#policy !== 'noeviction';
    return Math.round(withOverhead(writeBytes) + (canFree ? this.#limitBytes / 32 : 0));
  }

  *#excessOver(marginBytes: number, writes: readonly Words[] = []): Task<string | undefined> {
    const { usedBytes } = yield* this.#usage(writes);
    if (usedBytes <= this.#limitBytes + marginBytes || this.#world.isDisturbed) return undefined;
    return `${this.#node.name} uses ${usedBytes} bytes, with a limit of ${this.#limitBytes} + ${marginBytes}`;
  }

  *#usage(writes: readonly Words[] = []): Task<Usage> {
    const info = String(yield* this.#node.insist(...writes, ['INFO', 'memory', 'stats', 'errorstats', 'databases']));
    const numberAfter = (text: string): number => Number.parseInt(info.split(`\n${text}`)[1] ?? '0');
    return {
      usedBytes: numberAfter(this.#world.has('database-limits') ? 'database_0:used_bytes=' : 'used_memory:'),
      evictedCount: numberAfter('evicted_keys:'),
      refusedCount: numberAfter('errorstat_OOM:count='),
    };
  }

  *#configure(limitBytes: number): Task {
    yield* this.#node.insist(
      this.#world.has('database-limits')
        ? ['CONFIG', 'SET', 'database-maxmemory', `0 ${limitBytes} ${this.#policy}`]
        : ['CONFIG', 'SET', 'maxmemory', limitBytes, 'maxmemory-policy', this.#policy],
    );
  }
}
