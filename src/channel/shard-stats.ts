/**
 * Counters of one shard in shared memory (float64), written by the shard and read by the door at
 * any time, so that INFO answers while the shard is busy. A reader may see a counter one command old.
 *
 *   counters | per reason: queued, waited | errors by prefix | other errors: count, and 32 bytes of prefix | per door: shared reads
 *   | per database: hits, misses, evictions
 *   | per command: calls, usec, rejected, failed | per command: latency histogram | per database: mean time to live
 *   | a bit per command: whether it has been counted | per slot of the shard: usec, bytes in, bytes out
 */
import { sparseMemory } from '../base/sparse-memory.ts';
import { type Reason, reasonCount } from './reasons.ts';

export const Counter = {
  // Most commands count in the first six, which share a cache line.
  commandsProcessed: 0,
  /** Changes to keys, as commands count them. A command that has changed something and counts nothing has made one. */
  changes: 1,
  keyspaceHits: 2,
  keyspaceMisses: 3,
  /** The time for which commands have held the shard's lock. */
  heldUs: 4,
  leases: 5,
  expiredKeys: 6,
  batches: 7,
  /** Bytes of JavaScript heap in use in the thread. */
  heapUsedBytes: 8,
  gcPauseMaxMs: 9,
  gcPauseTotalMs: 10,
  gcCount: 11,
  expireCycleUs: 12,
  expiredTimeCapReached: 13,
  /** The percentage of keys whose time is over, among those with an expiry that active expiry meets. It is smoothed. */
  expiredStalePercent: 14,
  /** Fields of hashes that have expired. */
  expiredFields: 15,
  /** Reads from clients' sockets, and writes to them. */
  socketReads: 16,
  socketWrites: 17,
  /** Clients closed for client-query-buffer-limit and client-output-buffer-limit. */
  queryLimitClosures: 18,
  outputLimitClosures: 19,
  /** Passwords and users that were wrong. */
  refusedLogins: 20,
  evictedKeys: 21,
  /** Commands that the client's user may not execute, and those with keys or channels that they may not use. */
  refusedCommands: 22,
  refusedKeys: 23,
  refusedChannels: 24,
  /** The share of the last second for which the thread was busy. */
  busyPercent: 25,
  /** Clients closed for maxmemory-clients. */
  evictedClients: 26,
  /** Clients whose certificate names nobody who is a user and on. */
  refusedCertificates: 27,
  refusedDatabases: 28,
  /** Values from files and primaries that contradicted themselves and were put right, and those without elements, which were left out. */
  mendedValues: 29,
  emptyValues: 30,
  /** Bytes that came from the primary, and that were sent to replicas: data sets and streams. */
  replicationBytesIn: 31,
  replicationBytesOut: 32,
  /** The keys and the fields that the expiry cycle found, rather than a command. */
  activelyExpiredKeys: 33,
  activelyExpiredFields: 34,
  /** What clients have given to RESTORE, each of which is checked whole. */
  checkedPayloads: 35,
  /** The resident bytes of the thread's JavaScript heap, used or not, and the bytes of the buffers that only this thread has. */
  heapResidentBytes: 36,
  bufferBytes: 37,
  /** The resident bytes of the shard's lanes and logs. */
  ringBytes: 38,
  /** Commands of a primary's stream, which `commandsProcessed` leaves out. */
  replicatedCommands: 39,
  /** Those among `commandsProcessed` that another node has executed. */
  forwardedCommands: 40,
  /** The blocks that compaction has moved and has left in place, the same for keys, and the duration of its finished passes. */
  defragHits: 41,
  defragMisses: 42,
  defragKeyHits: 43,
  defragKeyMisses: 44,
  defragMs: 45,
  /** The share of a worker's time that the running pass may take, or 0 without one, and when it began. */
  defragPercent: 46,
  defragSinceMs: 47,
  /** The commands that a door has executed directly, and those that it has queued. A transaction counts as one. */
  directCommands: 48,
  queuedCommands: 49,
  /** How often and for how long a door has waited for the lock of a shard. */
  lockWaits: 50,
  lockWaitUs: 51,
  /** In the first shard: the time for which direct commands have held all shards, which `heldUs` leaves out. */
  allHeldUs: 52,
  /** Commands of the primary that have failed on this replica. */
  failedReplays: 53,
  /** Keys that a search index has left out, as for a text in a NUMERIC field. */
  indexingFailures: 54,
} as const;

/** These are measured rather than counted, so they stay when statistics are reset. */
const gauges = [Counter.heapUsedBytes, Counter.heapResidentBytes, Counter.bufferBytes, Counter.ringBytes, Counter.defragPercent, Counter.defragSinceMs];

/** The prefixes of our own errors. Others, which scripts make, are counted by name as far as there is room, and behind that as the last. */
export const errorPrefixes = [
  'ERR', 'WRONGTYPE', 'OOM', 'NOAUTH', 'WRONGPASS', 'NOPERM', 'MOVED', 'ASK', 'TRYAGAIN', 'CROSSSLOT',
  'CLUSTERDOWN', 'MISCONF', 'LOADING', 'BUSY', 'NOSCRIPT', 'EXECABORT', 'READONLY', 'MASTERDOWN',
  'NOREPLICAS', 'NOPROTO', 'BUSYGROUP', 'NOGROUP', 'BUSYKEY', 'UNKILLABLE', 'UNBLOCKED', 'INVALIDOBJ',
  'NOTREADY', 'IOERR', 'INPROG', 'NOGOODSLAVE', 'DENIED', 'OTHER',
] as const;

/** The number of buckets of a latency histogram: four an octave from 1 us. The last one holds everything slower than about 16 s. */
export const histogramBuckets = 98;

const firstReasonCount = Object.keys(Counter).length;
const counterCount = firstReasonCount + 2 * reasonCount;
const errorCount = 64;
const otherErrorsMax = 64;
const prefixBytesMax = 32;
const perOtherError = 1 + prefixBytesMax / 8;
const firstOtherError = counterCount + errorCount;
/** Doors that share a shard's lock count their reads in a cache line each: all, and those over several shards. */
const firstReaderCount = firstOtherError + otherErrorsMax * perOtherError;
const perReader = 8;
const readersMax = 129;
const firstDatabaseCount = firstReaderCount + readersMax * perReader;
const perCommand = 4;
const perSlot = 3;
const perDatabase = 3;

/** Returns the counter of a door's commands that were queued for a reason. */
export function queuedCounterOf(reason: Reason): number {
  return firstReasonCount + 2 * reason;
}

/** Returns the counter of the times that a client has waited with a command for a reason. */
export function waitedCounterOf(reason: Reason): number {
  return firstReasonCount + 2 * reason + 1;
}

/** What is counted of one slot. */
export interface SlotCounts {
  readonly cpuUs: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

export class ShardStats {
  readonly buffer: SharedArrayBuffer;
  readonly f64: Float64Array;
  readonly commandCount: number;
  /** Indexes of the first command's counts, the first database's figure, and the first slot's counts. */
  readonly #commands: number;
  readonly #databases: number;
  readonly #slots: number;
  /** A bit for each command that has ever been counted here, so that a reader skips all others. */
  readonly #used: Int32Array;

  /** Creates the counters of a shard. `slotCount` is the number of slots that it owns; without any, slots cannot be counted. */
  static create(commandCount: number, databaseCount = 0, slotCount = 0): ShardStats {
    const words = firstDatabaseCount + commandCount * (perCommand + histogramBuckets) + databaseCount * (1 + perDatabase) + slotCount * perSlot;
    const buffer = sparseMemory((words + usedWordsOf(commandCount)) * 8);
    return new ShardStats(buffer, commandCount, databaseCount);
  }

  constructor(buffer: SharedArrayBuffer, commandCount: number, databaseCount: number) {
    this.buffer = buffer;
    this.f64 = new Float64Array(buffer);
    this.commandCount = commandCount;
    this.#commands = firstDatabaseCount + databaseCount * perDatabase;
    this.#databases = this.#commands + commandCount * (perCommand + histogramBuckets);
    this.#used = new Int32Array(buffer, (this.#databases + databaseCount) * 8, usedWordsOf(commandCount) * 2);
    this.#slots = this.#databases + databaseCount + usedWordsOf(commandCount);
  }

  get(counter: number): number {
    return this.f64[counter]!;
  }

  /** The number of commands of clients and of a primary. */
  get executedCount(): number {
    return this.get(Counter.commandsProcessed) + this.get(Counter.replicatedCommands) + this.#sumOfReaders(0);
  }

  /** The number of commands over several shards. */
  get leaseCount(): number {
    return this.get(Counter.leases) + this.#sumOfReaders(1);
  }

  /** Counts reads under a shared lock for this shard. All their other statistics are in the door's own counters. */
  countSharedReads(door: number, count: number, hasSeveralShards: boolean): void {
    const at = firstReaderCount + door * perReader;
    this.f64[at]! += count;
    if (hasSeveralShards) this.f64[at + 1]! += count;
  }

  #sumOfReaders(figure: number): number {
    let sum = 0;
    for (let at = firstReaderCount + figure; at < firstDatabaseCount; at += perReader) sum += this.f64[at]!;
    return sum;
  }

  set(counter: number, value: number): void {
    this.f64[counter] = value;
  }

  add(counter: number, amount: number): void {
    this.f64[counter]! += amount;
  }

  /** Counts `calls` executions that took `ns` together. It is a whole number, since a fraction is boxed wherever V8 does not inline a method. */
  countCalls(command: number, calls: number, ns: number): void {
    const at = this.#commands + command * perCommand;
    if (this.f64[at] === 0) this.#noteUsed(command);
    this.f64[at]! += calls;
    this.f64[at + 1]! += ns / 1000;
  }

  countRejected(command: number): void {
    this.#noteUsed(command);
    this.f64[this.#commands + command * perCommand + 2]! += 1;
  }

  countFailed(command: number): void {
    this.#noteUsed(command);
    this.f64[this.#commands + command * perCommand + 3]! += 1;
  }

  #noteUsed(command: number): void {
    Atomics.or(this.#used, command >>> 5, 1 << (command & 31));
  }

  countLatency(command: number, ns: number, calls: number): void {
    this.countLatencyIn(bucketOf(ns), command, calls);
  }

  /** Counts calls whose latency is in a histogram bucket. */
  countLatencyIn(bucket: number, command: number, calls: number): void {
    this.f64[this.#histogram(command) + bucket]! += calls;
  }

  /** Counts an error reply by its prefix, the text up to the first space. It is ERR where that is no short word. */
  countError(text: string): void {
    const space = text.indexOf(' ');
    const prefix = space <= 0 || space >= prefixBytesMax ? 'ERR' : text.slice(0, space);
    const known = (errorPrefixes as readonly string[]).indexOf(prefix);
    this.f64[known < 0 ? this.#otherError(prefix) : counterCount + known]! += 1;
  }

  /** Calls `add` for each prefix with which errors have been counted. */
  eachError(add: (prefix: string, count: number) => void): void {
    for (let i = 0; i < errorPrefixes.length; i++) if (this.f64[counterCount + i] !== 0) add(errorPrefixes[i]!, this.f64[counterCount + i]!);
    // A prefix takes the first place that is free, and is counted at once.
    for (let i = 0, at = firstOtherError; i < otherErrorsMax && this.f64[at] !== 0; i++, at += perOtherError) add(this.#otherPrefix(i), this.f64[at]!);
  }

  /** Returns the place of the count of errors with a prefix that is not ours. */
  #otherError(prefix: string): number {
    for (let i = 0; i < otherErrorsMax; i++) {
      const known = this.#otherPrefix(i);
      if (known === '') Buffer.from(this.buffer, this.#otherPrefixAt(i), prefixBytesMax).write(prefix, 'latin1');
      if (known === '' || known === prefix) return firstOtherError + i * perOtherError;
    }
    return counterCount + errorPrefixes.length - 1;
  }

  #otherPrefix(i: number): string {
    const bytes = Buffer.from(this.buffer, this.#otherPrefixAt(i), prefixBytesMax);
    return bytes.toString('latin1', 0, bytes.indexOf(0));
  }

  #otherPrefixAt(i: number): number {
    return (firstOtherError + i * perOtherError + 1) * 8;
  }

  /** Whether a command has been called or rejected, or has failed. */
  hasCounted(command: number): boolean {
    const at = this.#commands + command * perCommand;
    return this.f64[at]! + this.f64[at + 2]! + this.f64[at + 3]! > 0;
  }

  /** Adds the calls, microseconds, rejections and failures of each command to four numbers in `sums`. */
  addCalls(sums: Float64Array): void {
    const { f64 } = this;
    for (let word = 0; word < this.#used.length; word++) {
      for (let bits = this.#used[word]!; bits !== 0; bits &= bits - 1) {
        const first = (word * 32 + 31 - Math.clz32(bits & -bits)) * perCommand;
        for (let i = first; i < first + perCommand; i++) sums[i]! += f64[this.#commands + i]!;
      }
    }
  }

  calls(command: number): { calls: number; us: number; rejected: number; failed: number } {
    const at = this.#commands + command * perCommand;
    return { calls: this.f64[at]!, us: this.f64[at + 1]!, rejected: this.f64[at + 2]!, failed: this.f64[at + 3]! };
  }

  /** Adds a command's histogram to `buckets`. */
  addLatencies(command: number, buckets: Float64Array): void {
    const at = this.#histogram(command);
    if (this.hasCounted(command)) for (let i = 0; i < histogramBuckets; i++) buckets[i]! += this.f64[at + i]!;
  }

  /** Returns how long the keys with an expiry live on average, in milliseconds, as far as active expiry has met them. */
  averageTtlMs(db: number): number {
    return this.f64[this.#databases + db]!;
  }

  setAverageTtl(db: number, ms: number): void {
    this.f64[this.#databases + db] = ms;
  }

  countLookUp(db: number, isHit: boolean, count = 1): void {
    this.f64[isHit ? Counter.keyspaceHits : Counter.keyspaceMisses]! += count;
    this.#countInDatabase(db, isHit ? 0 : 1, count);
  }

  countEviction(db: number): void {
    this.f64[Counter.evictedKeys]! += 1;
    this.#countInDatabase(db, 2, 1);
  }

  /** Hidden databases have no counts. */
  #countInDatabase(db: number, figure: number, count: number): void {
    const at = firstDatabaseCount + db * perDatabase + figure;
    if (at < this.#commands) this.f64[at]! += count;
  }

  databaseCounts(db: number): { hits: number; misses: number; evictions: number } {
    const at = firstDatabaseCount + db * perDatabase;
    return { hits: this.f64[at]!, misses: this.f64[at + 1]!, evictions: this.f64[at + 2]! };
  }

  // Slots, by their place among those of the shard.

  countSlotCpu(slot: number, us: number): void {
    this.f64[this.#slots + slot * perSlot]! += us;
  }

  countSlotTraffic(slot: number, bytesIn: number, bytesOut: number): void {
    const at = this.#slots + slot * perSlot;
    this.f64[at + 1]! += bytesIn;
    this.f64[at + 2]! += bytesOut;
  }

  slotCounts(slot: number): SlotCounts {
    const at = this.#slots + slot * perSlot;
    return { cpuUs: this.f64[at]!, bytesIn: this.f64[at + 1]!, bytesOut: this.f64[at + 2]! };
  }

  /** Sets back what is counted of one slot. */
  resetSlot(slot: number): void {
    const at = this.#slots + slot * perSlot;
    this.f64.fill(0, at, at + perSlot);
  }

  /** Sets back what is counted, but not what is measured, as CONFIG RESETSTAT asks for. A shard that counts meanwhile may keep a few. */
  reset(): void {
    const measured = gauges.map((gauge) => this.get(gauge));
    this.f64.fill(0, 0, this.#commands);
    // Most of the memory is in the histograms, whose pages stay untouched for commands that nobody sends.
    for (let word = 0; word < this.#used.length; word++) {
      for (let bits = this.#used[word]!; bits !== 0; bits &= bits - 1) {
        const command = word * 32 + 31 - Math.clz32(bits & -bits);
        this.f64.fill(0, this.#commands + command * perCommand, this.#commands + (command + 1) * perCommand);
        this.f64.fill(0, this.#histogram(command), this.#histogram(command + 1));
      }
    }
    this.f64.fill(0, this.#slots);
    gauges.forEach((gauge, i) => this.set(gauge, measured[i]!));
  }

  #histogram(command: number): number {
    return this.#commands + this.commandCount * perCommand + command * histogramBuckets;
  }
}

/** Returns the number of 64-bit words with a bit for each command. */
function usedWordsOf(commandCount: number): number {
  return Math.ceil(commandCount / 64);
}

/** Returns the histogram bucket of a latency in nanoseconds. */
export function bucketOf(ns: number): number {
  const us = ns / 1000;
  if (us < 1) return 0;
  // Four times the logarithm is that of the fourth power, whose bits can be counted without a call if it fits a word.
  const bucket = us < 200 ? 32 - Math.clz32(us * us * us * us) : 1 + Math.floor(Math.log2(us) * 4);
  return bucket < histogramBuckets ? bucket : histogramBuckets - 1;
}

/** Returns the upper bound in microseconds of a histogram bucket. */
export function bucketUpperUs(bucket: number): number {
  return 2 ** (bucket / 4);
}
