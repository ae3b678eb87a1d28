/**
 * The room that the limit of the process leaves for the data (docs/internals/eviction.md). That is the budget
 * (process-budget.ts), or less while the rest of the process outgrows its own part and does not give that memory back.
 */
import { keepsKeys } from '../eviction/limit.ts';
import { freeableBytesOf } from '../keyspace/freeable.ts';
import type { Host } from './host.ts';
import { dataBudgetBytes, dataFactor, reserveOf, snapshotBytesWithin, waitingShare } from './process-budget.ts';

/** Other processes leave the data this many times its size, since eviction begins a little below a limit. */
export const heldFactor: number = 1.01;
/** The same for loaded data above the budget. It is small, since each restart of a full cache adds it again. */
const loadedFactor = 1.002;
/** Within the budget loaded data may grow by so much, although this process takes more than the one that it is from. */
const copyFactor = 1.06;
/** Loaded data gets more than the budget only once at most this share of it can be compressed or go to disk. */
const freeableShareMax = 1 / 32;
/** Heaps and buffers take room from the data only once they have stayed for so long. Until then writes wait. */
const lastingMs = 1000;
/** A fast writer cannot get from this share of the room to its end between two measurements. */
const doubtedShare = 1 / 2;

type Surroundings = Pick<Host, 'clock' | 'config'> & { readonly pool: Pick<Host['pool'], 'control' | 'keyspaces'> };

export interface Measurement {
  /** What counts for maxmemory. */
  readonly dataBytes: number;
  /** What the process takes beside that, now and at its least since garbage was last collected. */
  readonly overheadBytes: number;
  readonly collectedBytes: number;
  /** The limit less what other processes take of it, and the limit itself. */
  readonly limitBytes: number;
  readonly ownLimitBytes: number;
}

export class DataRoom {
  /** Whether writes have to wait until garbage has been collected, since that decides whether they have room. */
  awaitsCollection = false;
  readonly #host: Surroundings;
  readonly #hasSnapshotThread: () => boolean;
  /** The room for what a load or a primary has brought, which falls with the data, and whether more may have come. */
  #loadedBytes = 0;
  #wasLoading = false;
  /** The least overhead in this period of `lastingMs`, and in the one before. */
  #overheadBytes = Infinity;
  #formerOverheadBytes = Infinity;
  #periodEndMs = -Infinity;
  /** The less of the two when the process last had no thread for snapshots. */
  #snapshotlessBytes = 0;

  constructor(host: Surroundings, hasSnapshotThread: () => boolean) {
    this.#host = host;
    this.#hasSnapshotThread = hasSnapshotThread;
  }

  /** The overhead that has stayed for a second or two. */
  get lastingBytes(): number {
    return Math.min(this.#overheadBytes, this.#formerOverheadBytes);
  }

  /**
   * Returns the room. The growth since the last collection counts as garbage, if that makes much of a difference.
   * Before the data needs that difference, writes wait for a collection that tells.
   */
  follow(now: Measurement): number {
    this.#followLoad(now.dataBytes);
    this.#followOverhead(now.overheadBytes);
    const toleratedBytes = reserveOf(now.limitBytes) * waitingShare;
    const sureBytes = this.#roomBeside(this.lastingBytes, now);
    const hopedBytes = this.#roomBeside(Math.min(this.lastingBytes, now.collectedBytes), now);
    const isInDoubt = hopedBytes > sureBytes + toleratedBytes && now.dataBytes > sureBytes * doubtedShare;
    this.awaitsCollection = isInDoubt && now.dataBytes > sureBytes - toleratedBytes;
    return isInDoubt ? hopedBytes : sureBytes;
  }

  /** A load may bring more than the budget, as from a server with other settings. Such data stays while it fits. */
  #followLoad(dataBytes: number): void {
    const { clock, pool } = this.#host;
    const isLoading = keepsKeys({ control: pool.control, keyspaces: pool.keyspaces, clock });
    const mayRise = (isLoading || this.#wasLoading) && freeableBytesOf(pool.keyspaces) < dataBytes * freeableShareMax;
    this.#wasLoading = isLoading;
    this.#loadedBytes = Math.min(mayRise ? Infinity : this.#loadedBytes, Math.ceil(dataBytes * loadedFactor));
  }

  #followOverhead(overheadBytes: number): void {
    const nowMs = this.#host.clock.uptimeMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + lastingMs;
      this.#formerOverheadBytes = this.#overheadBytes;
      this.#overheadBytes = Infinity;
    }
    this.#overheadBytes = Math.min(this.#overheadBytes, overheadBytes);
    if (!this.#hasSnapshotThread()) this.#snapshotlessBytes = this.lastingBytes;
  }

  /** Only the server's own limit lowers the room below the data. Other processes just keep the data from growing. */
  #roomBeside(overheadBytes: number, { dataBytes, limitBytes, ownLimitBytes }: Measurement): number {
    const { config, pool } = this.#host;
    const budgetBytes = dataBudgetBytes(Math.min(ownLimitBytes, limitBytes), config.values);
    const heldBytes = Math.min(
      pool.control.memory.process.roomBytes[0]! || Infinity,
      Math.ceil(dataBytes * heldFactor),
      dataBudgetBytes(ownLimitBytes, config.values),
    );
    // The data grows only while a snapshot fits below the goal. What is there may use the reserve until writes wait.
    const waitingBytes = ownLimitBytes - reserveOf(ownLimitBytes) * (1 - waitingShare);
    const loadedBytes = Math.max(this.#loadedBytes, Math.min(budgetBytes, this.#loadedBytes * copyFactor));
    const snapshotBytes = snapshotBytesWithin(limitBytes, pool.keyspaces.length);
    const savingBytes = Math.max(overheadBytes, Math.min(overheadBytes, this.#snapshotlessBytes) + snapshotBytes);
    return Math.max(
      Math.min(budgetBytes, roomIn(limitBytes - reserveOf(limitBytes) - savingBytes)),
      Math.min(Math.max(heldBytes, Math.floor(loadedBytes)), roomIn(waitingBytes - overheadBytes)),
    );
  }
}

/** Returns how much data fits into so much resident memory. */
function roomIn(bytes: number): number {
  return Math.max(1, Math.floor(bytes / dataFactor));
}
