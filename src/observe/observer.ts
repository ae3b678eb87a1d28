/**
 * Collects the node's statistics, samples and latencies for INFO, LATENCY and MEMORY. It asks no shard: nearly everything comes
 * from shared memory.
 */
import { resolve } from 'node:path';
import type { Clock } from '../base/clock.ts';
import { OneAtATime } from '../base/one-at-a-time.ts';
import { processResidentBytes } from '../base/system-memory.ts';
import { timeSlices } from '../base/time-slices.ts';
import { watchGarbageCollection } from '../channel/gc-watch.ts';
import { CommandStatistics } from './command-statistics.ts';
import { fullnessOf } from './fullness.ts';
import { allStats, type InfoSource } from './info/info-source.ts';
import { infoText, infoTextInSlices, takesLong } from './info/info.ts';
import { linkOf } from './info/replication-section.ts';
import { PlainInfo } from './info/plain-info.ts';
import type { DoorTask, InfoContext, Viewer } from './info/section.ts';
import { LatencyMonitor } from './latency-monitor.ts';
import { latencyGraph, latencyReport } from './latency-report.ts';
import { LogSizes } from './log-sizes.ts';
import {
  databaseKeys, memoryFigures, type MemoryFigures, type ReplicationMemory, replicationMemory,
} from './memory-figures.ts';
import { memoryReport } from './memory-report.ts';
import { ProcessFigures } from './process-figures.ts';
import type { FollowingFigures, ReplicationFigures } from './replication-figures.ts';
import { RequestLatencies } from './request-latencies.ts';
import { Sampler } from './sampler.ts';
import { Traffic } from './traffic.ts';

/** How often the sizes of the append-only files are looked up. */
const logLookMs = 2000;

export interface ObservedNode extends InfoSource {
  readonly replication: { figures(): ReplicationFigures };
}

export class Observer {
  readonly latency = new LatencyMonitor();
  readonly commands: CommandStatistics;
  readonly requests: RequestLatencies;
  readonly #source: ObservedNode;
  readonly #traffic: Traffic;
  readonly #sampler: Sampler;
  /** The sizes of the append-only files, which are looked up every two seconds. */
  readonly logSizes = new LogSizes();
  /** The directory of the append-only files, which stays the same as long as the process lives. */
  readonly #logDirectory: string;
  #logLookDueMs = 0;
  #process: ProcessFigures;
  readonly #plain = new PlainInfo();
  readonly #sliced = new OneAtATime();
  readonly #asked = new Map<DoorTask, { readonly afterCount: number; readonly answers: Promise<unknown[]> }>();
  #slicedCount = 0;
  #pause: (() => Promise<void>) | undefined;

  /** `namesById` has the commands' full names, in the order of their counters. */
  constructor(source: ObservedNode, namesById: readonly string[], nowMs: number) {
    this.#source = source;
    this.#traffic = new Traffic(source);
    this.#sampler = new Sampler(source, this.#traffic, nowMs);
    this.commands = new CommandStatistics(allStats(source), namesById);
    this.#process = new ProcessFigures(source.stats, this.commands);
    this.requests = new RequestLatencies(source.doors.figures);
    const { dir, appenddirname } = source.config.values;
    this.#logDirectory = resolve(dir, appenddirname);
    watchGarbageCollection(source.stats);
  }

  /** Takes samples of all rates. Called ten times a second. */
  sample(nowMs: number, periodCount = 1): void {
    this.#sampler.sample(nowMs);
    for (let period = 0; period < periodCount; period++) this.requests.tick();
    this.noteWaits(nowMs);
    if (periodCount === 1) this.#process.helpers.get(nowMs);
    if (nowMs < this.#logLookDueMs) return;
    this.#logLookDueMs = nowMs + logLookMs;
    if (this.#source.config.values.appendonly) void this.logSizes.look(this.#logDirectory);
  }

  /** Returns the link to a primary that INFO shows. A member of a group has one while it loads. */
  primaryLink(nowMs: number): FollowingFigures | undefined {
    return linkOf({ source: this.#source, replication: this.#source.replication.figures(), nowMs });
  }

  /** Gives the latency monitor the longest waits of requests. Execution has its own events. */
  noteWaits(nowMs: number): void {
    const thresholdMs = this.#source.config.values['latency-monitor-threshold'] || Infinity;
    this.requests.takePeaks((cause, ms) => {
      if (ms >= thresholdMs && cause !== 'execution') this.latency.add(`wait-${cause}`, ms, nowMs);
    });
  }

  /** Returns the text of INFO for the wanted sections. */
  info(wanted: readonly string[], nowMs: number, viewer?: Viewer): string {
    return infoText(wanted, this.#context(nowMs, viewer));
  }

  /** Returns the default sections, or all, as bytes, which are valid until the next call. */
  plainInfo(wanted: readonly string[], nowMs: number, viewer: Viewer): Uint8Array {
    return this.#plain.bytesFor(wanted, this.#context(nowMs, viewer));
  }

  /** Whether `info` would hold the thread up for more than a moment. */
  takesLong(wanted: readonly string[]): boolean {
    return takesLong(wanted, this.#source);
  }

  /**
   * Resolves with the same text, without holding the thread up for all of it. Many at once take turns, and share the
   * doors' answers if these were asked for after the call.
   */
  infoInSlices(wanted: readonly string[], clock: Clock, viewer?: Viewer): Promise<string> {
    const number = ++this.#slicedCount;
    const pause = (this.#pause ??= timeSlices(clock));
    const ask = (task: DoorTask): Promise<unknown[]> => {
      if ((this.#asked.get(task)?.afterCount ?? 0) < number) {
        this.#asked.set(task, { afterCount: this.#slicedCount, answers: this.#source.doors.ask(task) });
      }
      return this.#asked.get(task)!.answers;
    };
    return this.#sliced.use(() => infoTextInSlices(wanted, this.#context(clock.now(), viewer), pause, ask));
  }

  #context(nowMs: number, viewer: Viewer = { db: 0 }): InfoContext {
    this.#sampler.noteMemory(nowMs);
    return {
      source: this.#source, sampler: this.#sampler, traffic: this.#traffic, commands: this.commands, logSizes: this.logSizes,
      process: this.#process, requests: this.requests, replication: this.#source.replication.figures(), nowMs,
      db: viewer.db, seesPrimary: viewer.seesPrimary === true,
    };
  }

  memory(): MemoryFigures & ReplicationMemory & { readonly clientBufferBytes: number; readonly keyCount: number } {
    return {
      ...memoryFigures(this.#source, this.#sampler, processResidentBytes()),
      ...replicationMemory(this.#source.replication.figures()),
      keyCount: databaseKeys(this.#source).reduce((sum, { keyCount }) => sum + keyCount, 0),
      clientBufferBytes: this.#traffic.measure().bufferBytes,
    };
  }

  memoryReport(): string {
    const refusesWrites = this.#source.config.values['maxmemory-policy'] === 'noeviction';
    return memoryReport(this.memory(), refusesWrites ? fullnessOf(this.#source) : undefined);
  }

  /** Returns the text of LATENCY GRAPH, or undefined for an event without samples. */
  latencyGraph(event: string, nowMs: number): string | undefined {
    const found = this.latency.event(event);
    return found === undefined ? undefined : latencyGraph(found, nowMs);
  }

  latencyReport(): string {
    return latencyReport(this.latency.events(), this.#source.config.values['latency-monitor-threshold']);
  }

  /** Carries out CONFIG RESETSTAT. Shards go on counting meanwhile, so a few of their latest counts may stay. */
  reset(nowMs: number): void {
    for (const stats of allStats(this.#source)) stats.reset();
    this.#process = new ProcessFigures(this.#source.stats, this.commands);
    this.#traffic.reset();
    this.requests.reset();
    this.#sampler.reset(nowMs);
    this.#source.doors.each('resetThrottled');
  }
}
