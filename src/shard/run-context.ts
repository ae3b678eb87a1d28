/**
 * What holds for the commands that a shard executes next: their client's database, protocol and flags, and what is done
 * beside them. A run of a part enters it, and so does a direct command. Mostly it is that of the last command.
 */
import {
  contextDb,
  contextFlags,
  contextResp,
  importContext,
  RequestFlag,
  restrictedContext,
} from '../channel/records.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import type { Accounting } from './accounting.ts';
import type { ColdKeys } from './cold-keys.ts';
import type { CommandUse } from './command-use.ts';
import type { EffectReaders } from './effect-readers.ts';
import { type Executor, Extra } from './executor.ts';
import type { Waiters } from './waiters.ts';

/** Runs with these flags have no commands in the ring that are to be executed. */
export const unusualFlags: number = RequestFlag.big | RequestFlag.fetch | RequestFlag.rejected;

export interface RunContextParts {
  readonly call: Call;
  readonly accounting: Accounting;
  readonly use: CommandUse;
  readonly executor: Executor;
  readonly readers: EffectReaders;
  readonly waiters: Waiters;
  /** Absent where all values stay in memory. */
  readonly cold: ColdKeys | undefined;
}

export class RunContext {
  /** Whether the commands are those of a primary's stream or a slot migration, which a worker has routed to this shard. */
  isRouted = false;
  readonly #parts: RunContextParts;
  /** The context as records have it. */
  #word = 0;
  /** Whether further commands with the same context need not enter it again. */
  #isPlain = false;

  constructor(parts: RunContextParts) {
    this.#parts = parts;
  }

  /** Whether commands with a context can go on as if they were of the last run. */
  holds(context: number): boolean {
    return this.#isPlain && context === this.#word;
  }

  /** Has the next commands enter their context, since other shards have executed in between. */
  forget(): void {
    this.#isPlain = false;
  }

  /** Begins the run with this number. */
  enter(context: number, number: number): void {
    const { call, accounting, use, executor, readers, waiters, cold } = this.#parts;
    const flags = contextFlags(context);
    this.#word = context;
    this.setTime();
    call.db = contextDb(context);
    call.noTouch = (flags & RequestFlag.noTouch) !== 0;
    call.isRestricted = (context & restrictedContext) !== 0;
    call.reply.resp = contextResp(context);
    accounting.isInternal = (flags & (RequestFlag.internal | RequestFlag.stream)) === RequestFlag.internal;
    accounting.counter = (flags & RequestFlag.stream) === 0 ? Counter.commandsProcessed : Counter.replicatedCommands;
    accounting.beginRun();
    let extras = (flags & (RequestFlag.internal | RequestFlag.replay)) === 0 ? use.begin() : 0;
    if ((flags & RequestFlag.tracked) !== 0) extras |= Extra.reads;
    if ((context & importContext) !== 0) extras |= Extra.imports;
    const servesWaiters = readers.hasWaiters && !executor.isMidTransaction;
    if (servesWaiters || (flags & RequestFlag.mayWait) !== 0) extras |= Extra.waits;
    accounting.extras = extras;
    this.#isPlain = extras === 0 && (flags & unusualFlags) === 0 && !use.takesSamples;
    cold?.expect((flags & RequestFlag.prefetched) !== 0);
    const mayRefuse = !this.isRouted || (flags & RequestFlag.stream) === 0;
    executor.begin((flags & RequestFlag.big) !== 0 || this.isRouted, mayRefuse);
    if ((flags & RequestFlag.mayWait) !== 0) waiters.expect(number, context);
  }

  /** Gives the call the clock's last reading. */
  setTime(): void {
    this.#parts.call.setTime(this.#parts.accounting, (contextFlags(this.#word) & RequestFlag.replay) !== 0);
  }
}
