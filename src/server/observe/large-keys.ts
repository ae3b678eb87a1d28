/**
 * Finds the largest keys and the memory of each type for the live page, by scanning all keys in small steps (shard/key-sizes.ts). The scan
 * runs only while somebody asks for its result, and continues where it stopped.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { KeyReport } from '../../http/http-host.ts';
import type { KeySizes, SizeCursor, SizedKey } from '../../shard/key-sizes.ts';
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'order' | 'pool' | 'clock' | 'door' | 'logger'>;

const largestCount = 10;
const stepPauseMs = 20;
/** The scan stops when nobody has asked for so long. */
const wantedMs = 2500;
/** The rest between two scans is at least this long, and a multiple of the time that a scan takes. */
const restMsMin = 5000;
const restFactor = 4;

/** One scan of all shards. */
class Scan {
  readonly types = new Map<string, KeySizes['types'][number]>();
  largest: readonly SizedKey[] = [];
  cursors: readonly (SizeCursor | undefined)[];
  keyCount = 0;
  stepCount = 0;
  /** The uptime of its latest step. */
  atMs: number;
  readonly startedMs: number;

  constructor(shardCount: number, nowMs: number) {
    this.cursors = Array.from({ length: shardCount }, (_, shard) => ({ db: 0, slot: shard, position: 0 }));
    this.startedMs = nowMs;
    this.atMs = nowMs;
  }

  get isDone(): boolean {
    return this.cursors.every((cursor) => cursor === undefined);
  }

  /** Takes a step's result of each shard; undefined for those that are done. */
  add(results: readonly (KeySizes | undefined)[], nowMs: number): void {
    for (const { type, keyCount, bytes } of results.flatMap((result) => result?.types ?? [])) {
      const sum = this.types.get(type);
      this.types.set(type, { type, keyCount: keyCount + (sum?.keyCount ?? 0), bytes: bytes + (sum?.bytes ?? 0) });
      this.keyCount += keyCount;
    }
    this.largest = [...this.largest, ...results.flatMap((result) => result?.largest ?? [])].toSorted((a, b) => b.bytes - a.bytes).slice(0, largestCount);
    this.cursors = results.map((result) => result?.next);
    this.stepCount++;
    this.atMs = nowMs;
  }
}

export class LargeKeys {
  readonly #host: Surroundings;
  #current: Scan | undefined;
  #complete: Scan | undefined;
  #askedMs = 0;
  #isRunning = false;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Returns the last complete scan, or what the first has found so far. It waits for no shard. */
  look(): KeyReport {
    const nowMs = this.#host.clock.uptimeMs();
    const complete = this.#complete;
    this.#askedMs = nowMs;
    if (complete === undefined || nowMs - complete.atMs >= Math.max(restMsMin, restFactor * complete.stepCount * stepPauseMs)) {
      this.#current ??= new Scan(this.#host.pool.stats.length, nowMs);
      if (!this.#isRunning) void this.#run(this.#current);
    }
    const { types, largest, keyCount, startedMs, isDone } = complete ?? this.#current!;
    return { types: [...types.values()].toSorted((a, b) => b.bytes - a.bytes), largest, keyCount, isDone, ageSeconds: Math.round((nowMs - startedMs) / 1000) };
  }

  async #run(scan: Scan): Promise<void> {
    const { clock, door, logger } = this.#host;
    this.#isRunning = true;
    try {
      while (!scan.isDone && !door.loading && clock.uptimeMs() - this.#askedMs < wantedMs) {
        await this.#step(scan);
        await delay(stepPauseMs, undefined, { ref: false });
      }
      if (scan.isDone) [this.#complete, this.#current] = [scan, undefined];
    } catch (error) {
      this.#current = undefined;
      logger.verbose('The scan for large keys failed', { error });
    }
    this.#isRunning = false;
  }

  async #step(scan: Scan): Promise<void> {
    const answers = await this.#host.order((shard) => {
      const cursor = scan.cursors[shard];
      return cursor === undefined ? { order: 'hello' } : { order: 'scan-key-sizes', cursor, largestCount };
    });
    scan.add(answers.map(({ result }) => result as KeySizes | undefined), this.#host.clock.uptimeMs());
  }
}
