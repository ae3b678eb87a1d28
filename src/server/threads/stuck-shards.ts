/**
 * Notices shards with queued work that no thread executes, which is always a bug.
 *
 * The monitor notes what is queued, and watches until all of that is done. The oldest of it waits for nothing later, so
 * some of it moves unless a thread is slow. A sample counts against the shards if nothing has moved although all threads
 * are responsive. Time is counted in samples, so a process that was stopped does not blame its shards.
 */
import type { Logger } from '../../base/logger.ts';
import { awake, Sleep, StateWord } from '../../base/sleep.ts';
import type { Control } from '../../channel/control.ts';
import { noOwner } from '../../channel/shard-owners.ts';
import { samplePeriodMs } from './thread-rule.ts';

const stuckAfterMs = 5000;
/** A thread that has shown no sign of life for so long is in a long command or a system call, or gets no processor. */
const slowAfterMs = 500;

const sleepNames: Record<number, string> = {
  [Sleep.work]: 'work',
  [Sleep.message]: 'a message',
  [Sleep.door]: "an I/O thread's answer",
  [Sleep.room]: 'room in a ring',
  [Sleep.logRoom]: 'room in a log',
  [Sleep.counter]: 'the counter of places',
  [Sleep.files]: 'the files',
  [Sleep.shortLock]: 'a short lock',
};

interface Thread {
  readonly name: string;
  readonly words: Int32Array;
  beats: number;
  silentMs: number;
  served: number;
  /** The time since it last got the room or the answer that it slept for. */
  unservedMs: number;
}

/** A shard with work that is watched. */
interface Watched {
  readonly shard: number;
  /** The position in its queue behind that work. */
  readonly end: number;
  /** Changes whenever the work goes on. */
  progress: string;
}

export class StuckShards {
  /** The shards whose work stands still. */
  shards: readonly number[] = [];
  readonly #control: Control;
  readonly #logger: Pick<Logger, 'notice' | 'warning'>;
  readonly #doors: readonly Thread[];
  readonly #workers: readonly Thread[];
  #watched: readonly Watched[] = [];
  #stillMs = 0;

  constructor(control: Control, logger: Pick<Logger, 'notice' | 'warning'>) {
    this.#control = control;
    this.#logger = logger;
    this.#doors = control.figures.sleepWords.map((words, door) => newThread(`door${door}`, words)).slice(1);
    this.#workers = Array.from({ length: control.shardCount }, (_, worker) =>
      newThread(`worker${worker}`, control.locks.owners.sleepWordsOf(worker)),
    );
  }

  get areAny(): boolean {
    return this.shards.length > 0;
  }

  /** Changes whenever queued work or a long command goes on in any shard. */
  get progress(): string {
    return Array.from({ length: this.#control.shardCount }, (_, shard) => this.#progressOf(shard)).join();
  }

  /** Has to be called each `samplePeriodMs`, by the main thread. */
  sample(): void {
    for (const threads of [this.#doors, this.#workers]) threads.forEach(listen);
    if (this.#hasMoved()) return this.#watchAnew();
    this.#stillMs = Math.max(0, this.#stillMs + (this.#isExplained() ? -samplePeriodMs : samplePeriodMs));
    if (this.areAny || this.#stillMs < stuckAfterMs) return undefined;
    this.shards = this.#watched.map(({ shard }) => shard);
    const report = [...this.shards.map((shard) => this.#describeShard(shard)), ...this.#describeThreads()].join('; ');
    return this.#logger.warning(
      `No thread has executed queued work for ${stuckAfterMs / 1000} seconds, so this node is stuck. ` +
        `Please report this line as a bug: ${report}`,
    );
  }

  #hasMoved(): boolean {
    // The work may have ended just before its progress was noted, which then never changes.
    const hasMoved = (work: Watched): boolean => work.progress !== this.#progressOf(work.shard) || !this.#isLeft(work);
    return this.#watched.length === 0 || this.#watched.some(hasMoved);
  }

  readonly #isLeft = ({ shard, end }: Pick<Watched, 'shard' | 'end'>): boolean =>
    ((end - this.#control.sequence.headOf(shard)) | 0) > 0;

  /** Later work is watched only once the earlier is done, or else its progress would hide a shard that stands still. */
  #watchAnew(): void {
    const { sequence, shardCount } = this.#control;
    const isLeft = this.#isLeft;
    let left: readonly Pick<Watched, 'shard' | 'end'>[] = this.#watched.filter(isLeft);
    if (left.length === 0) {
      left = Array.from({ length: shardCount }, (_, shard) => ({ shard, end: sequence.tailOf(shard) })).filter(isLeft);
    }
    this.#watched = left.map(({ shard, end }) => ({ shard, end, progress: this.#progressOf(shard) }));
    this.#stillMs = 0;
    if (this.areAny) this.#logger.notice('The shards execute their work again');
    this.shards = [];
  }

  /** Long commands have left the queue, and go on in the steps of their worker. */
  #progressOf(shard: number): string {
    const { sequence, locks } = this.#control;
    const longMs = locks.longCount(shard, false) > 0 ? locks.owners.shardMs(shard, 0) : 0;
    return `${sequence.headOf(shard)} ${sequence.nextRun(shard)} ${longMs}`;
  }

  /** Whether the watched work may be waiting for a thread that is busy, or for the first worker's start. */
  #isExplained(): boolean {
    const { owners } = this.#control.locks;
    const needsWorker = this.#watched.some(({ shard }) => owners.isCalling(shard));
    const isAtWork = (thread: Thread, worker: number): boolean =>
      (stateOf(thread) === awake || stateOf(thread) === Sleep.message) &&
      owners.sinceMs(worker) !== 0 &&
      (needsWorker || this.#watched.some(({ shard }) => shard === owners.shardOf(worker)));
    const workers = this.#workers;
    return stateOf(workers[0]!) === 0 || workers.some(isAtWork) || workers.some(isSlow) || this.#doors.some(isSlow);
  }

  #describeShard(shard: number): string {
    const { sequence, locks } = this.#control;
    const owner = locks.owners.ownerOf(shard);
    const facts = [
      `has ${(sequence.tailOf(shard) - sequence.headOf(shard)) | 0} parts queued, the first from door${sequence.first(shard)}`,
      `last place ${sequence.placeOf(shard)}`,
      `next place shown as ${sequence.nextPlace(shard)}`,
      `lock ${locks.describe(shard)}`,
      owner === noOwner ? 'no owner' : `owner worker${owner}`,
      ...(locks.owners.isCalling(shard) ? ['calls for a worker'] : []),
    ];
    return `shard${shard} ${facts.join(', ')}`;
  }

  #describeThreads(): string[] {
    const { owners } = this.#control.locks;
    const stepOf = (worker: number): string =>
      owners.sinceMs(worker) === 0 ? '' : ` on shard${owners.shardOf(worker)}`;
    return [
      ...this.#workers.flatMap((thread, worker) => describe(thread, stepOf(worker))),
      ...this.#doors.flatMap((thread) => describe(thread)),
    ];
  }
}

function newThread(name: string, words: Int32Array): Thread {
  return { name, words, beats: 0, silentMs: 0, served: 0, unservedMs: Infinity };
}

function describe(thread: Thread, step = ''): string[] {
  const state = stateOf(thread);
  if (state === 0) return [];
  return [`${thread.name}${step} ${state === awake ? 'is not blocked' : `waits for ${sleepNames[state]}`}`];
}

function listen(thread: Thread): void {
  const beats = Atomics.load(thread.words, StateWord.beats);
  thread.silentMs = beats === thread.beats && stateOf(thread) !== 0 ? thread.silentMs + samplePeriodMs : 0;
  thread.beats = beats;
  const served = Atomics.load(thread.words, StateWord.served);
  thread.unservedMs = served === thread.served ? thread.unservedMs + samplePeriodMs : 0;
  thread.served = served;
}

function stateOf({ words }: Thread): number {
  return words[StateWord.state]!;
}

/** A command that keeps getting room or answers is a long one too, though its thread shows signs of life. */
function isSlow(thread: Thread): boolean {
  if (thread.silentMs >= slowAfterMs || thread.unservedMs < slowAfterMs) return true;
  return stateOf(thread) === Sleep.logRoom || stateOf(thread) === Sleep.files;
}
