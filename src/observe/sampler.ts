/**
 * Measures what INFO shows about the last moments, and peaks. Samples are taken ten times a second, the first one by the
 * constructor.
 */
import { Counter } from '../channel/shard-stats.ts';
import { EventLoopWork } from './event-loop-work.ts';
import { ExceededTime } from './exceeded-time.ts';
import { type InfoSource, usedBytesOf } from './info/info-source.ts';
import { Rate } from './rate.ts';
import { RecentMaximum } from './recent-maximum.ts';
import type { Traffic } from './traffic.ts';

export class Sampler {
  readonly commands: Rate;
  readonly inputBytes: Rate;
  readonly outputBytes: Rate;
  readonly replicationBytesIn: Rate;
  readonly replicationBytesOut: Rate;
  /** Values that were read from disk. */
  readonly coldReads: Rate;
  readonly loopCycles: Rate;
  /** The microseconds in which the event loop was busy. */
  readonly loopBusyTime: Rate;
  /** The microseconds in which the door's thread used a processor. */
  readonly doorWork: Rate;
  /** The number of commands of each shard. */
  readonly shardCommands: readonly Rate[];
  /** The sizes in bytes of the largest query buffer and the largest reply buffer of a client in the last seconds. */
  readonly inputBuffer = new RecentMaximum();
  readonly outputBuffer = new RecentMaximum();
  readonly eventLoop: EventLoopWork;
  /** The time for which more memory has been in use than maxmemory allows. */
  readonly overMemoryLimit = new ExceededTime();
  /** The memory that was in use before there were any keys. */
  readonly startupBytes: number;
  readonly #source: InfoSource;
  readonly #traffic: Traffic;
  #peakBytes: number;
  #peakMs: number;
  constructor(source: InfoSource, traffic: Traffic, nowMs: number) {
    this.#source = source;
    this.#traffic = traffic;
    this.eventLoop = new EventLoopWork(() => source.wire?.turnCount ?? 0);
    this.commands = new Rate(0, nowMs);
    this.inputBytes = new Rate(0, nowMs);
    this.outputBytes = new Rate(0, nowMs);
    this.replicationBytesIn = new Rate(0, nowMs);
    this.replicationBytesOut = new Rate(0, nowMs);
    this.coldReads = new Rate(0, nowMs);
    this.loopCycles = new Rate(this.eventLoop.cycleCount, nowMs);
    this.loopBusyTime = new Rate(this.eventLoop.busyUs, nowMs);
    this.doorWork = new Rate(threadUs(), nowMs);
    this.shardCommands = source.pool.stats.map(() => new Rate(0, nowMs));
    this.startupBytes = usedBytesOf(source);
    this.#peakBytes = this.startupBytes;
    this.#peakMs = nowMs;
  }

  sample(nowMs: number): void {
    this.#lookAtClients(nowMs);
    const { stats } = this.#source.pool;
    this.commands.sample(this.#traffic.commandCount, nowMs);
    this.replicationBytesIn.sample(this.#source.stats.get(Counter.replicationBytesIn), nowMs);
    this.replicationBytesOut.sample(this.#source.stats.get(Counter.replicationBytesOut), nowMs);
    this.coldReads.sample(this.#source.pool.keyspaces.reduce((sum, { cold }) => sum + (cold?.readCount ?? 0), 0), nowMs);
    this.loopCycles.sample(this.eventLoop.cycleCount, nowMs);
    this.loopBusyTime.sample(this.eventLoop.busyUs, nowMs);
    this.doorWork.sample(threadUs(), nowMs);
    this.shardCommands.forEach((rate, shard) => rate.sample(stats[shard]!.executedCount, nowMs));
    this.noteMemory(nowMs);
  }

  #lookAtClients(nowMs: number): void {
    const { receivedBytes, writtenBytes, largestInputBytes, largestOutputBytes } = this.#traffic.measure();
    this.inputBytes.sample(receivedBytes, nowMs);
    this.outputBytes.sample(writtenBytes, nowMs);
    this.inputBuffer.note(largestInputBytes, nowMs);
    this.outputBuffer.note(largestOutputBytes, nowMs);
  }

  noteMemory(nowMs: number): void {
    const usedBytes = usedBytesOf(this.#source);
    const { maxmemory } = this.#source.config.values;
    this.overMemoryLimit.note(maxmemory > 0 && usedBytes > maxmemory, nowMs);
    if (usedBytes <= this.#peakBytes) return;
    this.#peakBytes = usedBytes;
    this.#peakMs = nowMs;
  }

  get peakBytes(): number {
    return this.#peakBytes;
  }

  get peakMs(): number {
    return this.#peakMs;
  }

  /** Begins the rates anew, after the counters were reset. */
  reset(nowMs: number): void {
    this.eventLoop.reset();
    this.overMemoryLimit.reset();
    const rates = [
      this.commands, this.inputBytes, this.outputBytes, this.replicationBytesIn, this.replicationBytesOut, this.loopCycles,
      this.loopBusyTime, ...this.shardCommands,
    ];
    for (const rate of rates) rate.reset(0, nowMs);
  }
}

function threadUs(): number {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}
