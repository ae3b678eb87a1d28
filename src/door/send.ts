/**
 * Puts commands into batches, once route.ts has decided to queue them. A client has commands in one batch at a time.
 * What that batch does not take waits until it has been answered, so a client's commands take effect in the order
 * sent, for every observer.
 *
 * A client whose replies wait behind a mark joins no batch until they have left. Its batch takes no further command
 *   - that is not known to be short, if the batch is shared
 *   - before or behind one over several shards, unless both have the same first shard and the batch is private
 *   - for a busy shard, nor for another shard behind one for a busy shard
 *   - that is short and would be executed beside a slow one of another shard, and so at a time before that has ended
 *   - before or behind one that is large, or may take long
 *
 * A batch with writes to several shards that is queued behind a slow command keeps all later replies waiting for the
 * AOF. So a write for such a shard gets a batch for that shard alone.
 *
 * A defect stops nobody else: a run counts only once it is closed.
 */
import { maxBatchRuns, maxRingCommandBytes, sharedArgcMax } from '../base/capacities.ts';
import { firstCount } from '../base/head-start.ts';
import { runAfter } from '../channel/position.ts';
import { contextFlags, maxRingArguments, packContext, RequestFlag, Trait } from '../channel/records.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { execId, flagsOf, quickArgcOf } from '../commands/table/table.ts';
import { nextPart, partWord, PlanMode, planWord, replyId } from '../commands/transactions/plan.ts';
import { databaseOf } from '../eviction/memory-guard.ts';
import { expectedGrowthBytes, needsMemory } from '../eviction/queued-writes.ts';
import { Request } from '../protocol/request.ts';
import { sharesBatchOf } from '../shard/work-bound.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import { flagsOfCall } from './requests.ts';
import { anyShard, type Batch, noShard } from './shards/batch.ts';
import type { Batches } from './shards/batches.ts';
import { toBigRequest } from './shards/big-request.ts';
import type { PartBuilder, Sender } from './shards/part-builder.ts';
import { Load, type ShardLinks } from './shards/shard-links.ts';
import { ExecRequest } from './transactions/exec-request.ts';

/** Holds Trait.writes for each command that is not known to only read. */
const writesOf = Uint8Array.from(flagsOf, (flags) => ((flags & CommandFlag.readonly) === 0 ? Trait.writes : 0));

/** The door's own commands are neither answered nor counted. */
const ownContext = packContext(0, 2, RequestFlag.silent | RequestFlag.internal);
/** Has no keys, so that to fetch its values is only to wait for a shard. */
const keyless = Request.of(execId, [Buffer.from('EXEC')]);
/** These carry no commands (commands/transactions/plan.ts). */
export const release = new ExecRequest().as(PlanMode.part).request;
export const settlement = new ExecRequest().as(PlanMode.waits).request;

export class Send {
  readonly links: ShardLinks;
  readonly #batches: Batches;
  readonly #scripts: ScriptStore;
  readonly #sender: Sender = { connection: 0, context: 0, number: firstCount('run') };
  /** The client in hand, and how its commands are executed and answered. */
  #session: Session | undefined;
  #context = 0;
  /** The open run: its batch, part and shard, and its Trait bits. The shard is -1 while there is none. */
  #batch: Batch | undefined;
  #part: PartBuilder | undefined;
  #shard = -1;
  #traits = 0;
  /** The memory to reserve for the command that is being queued. */
  #growthBytes = 0;

  constructor(links: ShardLinks, scripts: ScriptStore) {
    this.links = links;
    this.#batches = links.batches;
    this.#scripts = scripts;
  }

  /** How the commands of the client in hand are executed and answered. */
  get context(): number {
    return this.#context;
  }

  /** The number of the newest run. */
  get lastRun(): number {
    return this.#sender.number;
  }

  /** The number of commands in the open run. */
  get unsentCount(): number {
    return this.#shard < 0 ? 0 : this.#part!.commands;
  }

  /** Takes over the modes of the client whose commands follow. Has to be called again when they change. */
  begin(session: Session, context = session.context): void {
    this.closeRun();
    this.#session = session;
    this.#context = context;
    this.links.direct?.bound.begin();
  }

  /** Sends a command to a shard. Returns what its client has to wait for instead, or `Wait.nothing`. */
  toShard(request: Request, shard: number): Wait {
    const traits = traitsOf(request);
    if (this.#lacksMemory(request, shard)) return this.#waitForWrites();
    if (isLarge(request)) return this.#reserve(this.#large(request, [shard], this.#context), shard);
    const isTaken = shard === this.#shard && this.#part!.continues(request) && ((traits & Trait.slow) === 0 || this.#batch!.isPrivate);
    const wait = isTaken ? Wait.nothing : this.#openRun(request, shard, undefined, traits, this.#context);
    if (wait !== Wait.nothing) return wait;
    this.#part!.add(request);
    this.#traits |= traits;
    return this.#reserve(wait, shard);
  }

  /**
   * Sends a command in a run of its own to the first of `shards`, which executes it with the locks of all. `flags` are bits of RequestFlag that
   * hold for it alone.
   */
  apart(request: Request, shards: readonly number[], flags: number): Wait {
    let traits = traitsOf(request);
    if ((flags & RequestFlag.long) !== 0 && shards.length === 1) traits |= Trait.long | Trait.slow;
    if (this.#lacksMemory(request, shards[0]!)) return this.#waitForWrites();
    return this.#reserve(this.#alone(request, shards, traits, this.#context | (flags << 20)), shards[0]!);
  }

  /**
   * Sends a command of the door's own in a batch of its own, for which only later messages wait. Returns false if no
   * shard can take it now.
   */
  notice(session: Session, request: Request): boolean {
    const shard = isLarge(request) ? -1 : this.links.freeShard(session.index);
    if (shard >= 0) this.unasked(session, request, [shard], true);
    return shard >= 0;
  }

  /** Has a shard read the values of a command from disk, without executing it. */
  fetch(request: Request, shard: number): Wait {
    return this.#uncounted(this.#alone(request, [shard], 0, this.#context | ((RequestFlag.fetch | RequestFlag.silent) << 20)));
  }

  /** Has the client, which is in no batch, wait until a shard has done what is queued for it. */
  awaitShard(shard: number): Wait {
    const wait = this.fetch(keyless, shard);
    this.#session!.replies.waitsForShard = wait !== Wait.room;
    return wait || Wait.replies;
  }

  /** Ends all watches of a client, and what is left of its waits. Its earlier commands have been sent. */
  unwatch(session: Session): void {
    for (const shard of session.watchedShards) this.unasked(session, release, [shard]);
    session.forgetWatches();
  }

  /**
   * Queues an internal command without a reply, behind the client's commands so far. Lanes always have room for it.
   */
  unasked(session: Session, request: Request, shards: readonly number[], isNotice = false): void {
    this.barrier();
    const batch = this.links.privateBatch();
    const context = isNotice ? ownContext : session.context | (RequestFlag.silent << 20);
    const part = this.#openIn(batch, request, shards[0]!, shards.length > 1 ? shards : undefined, this.senderOf(session, context));
    if (isNotice) batch.holdMessages();
    part.add(request);
    batch.join(session.index);
    this.#closeIn(batch, shards[0]!, traitsOf(request));
    batch.unaskedFor = session.index;
    session.replies.owed++;
    this.links.enqueue();
  }

  /** Has whatever is sent from here on come behind all commands so far, of all clients. */
  barrier(): void {
    this.closeRun();
    this.links.enqueue();
  }

  /** Has the client's next command wait until those so far are answered. */
  endPipeline(): void {
    this.closeRun();
    this.#session!.replies.endPipeline();
  }

  /** Ends the open run, if there is one. */
  closeRun(): void {
    const shard = this.#shard;
    if (shard < 0) return;
    const session = this.#session!;
    const { commands } = this.#part!;
    this.#shard = -1;
    this.#closeIn(this.#batch!, shard, this.#traits);
    session.replies.commands += commands;
    session.commandCount += commands;
  }

  /** Forgets the open run, since its client ends. */
  dropRun(): void {
    this.#shard = -1;
  }

  /** Whether a write has to wait, since the queued ones could take memory beyond the margin of a limit. */
  #lacksMemory(request: Request, shard: number): boolean {
    const { control, memory } = this.links;
    this.#growthBytes = 0;
    if (!control.memory.isLimited || memory === undefined) return false;
    const { who, wait, modes } = this.#session!;
    if (who.isInternal || wait.isAlone || !needsMemory(flagsOfCall(request, this.#scripts))) return false;
    const bytesMax = memory.limits.queuedBytesMax(databaseOf(request.id, modes.db));
    if (bytesMax === Infinity) return false;
    this.#growthBytes = expectedGrowthBytes(request.next - request.at, request.argc);
    if (this.#batches.writes.admits(shard, bytesMax - this.#growthBytes)) return false;
    wait.room = [shard];
    wait.othersBytesMax = bytesMax - this.#growthBytes;
    return true;
  }

  /** The client's next commands are executed directly if they can be, which needs no reservation. */
  #waitForWrites(): Wait {
    const { replies } = this.#session!;
    this.closeRun();
    return replies.areUnderWay ? Wait.replies : Wait.room;
  }

  /** Reserves the memory of a command that has been queued. */
  #reserve(wait: Wait, shard: number): Wait {
    if (wait !== Wait.nothing || this.#growthBytes === 0) return wait;
    this.#batch!.replies[shard]!.reservedBytes += this.#growthBytes;
    this.#batches.writes.reserve(shard, this.#growthBytes);
    return wait;
  }

  /** Has a run that was just sent not count as a command of the client. */
  #uncounted(wait: Wait): Wait {
    if (wait === Wait.nothing) this.#session!.commandCount--;
    return wait;
  }

  #alone(request: Request, shards: readonly number[], traits: number, context: number): Wait {
    if (isLarge(request)) return this.#large(request, shards, context);
    const wait = this.#openRun(request, shards[0]!, shards.length > 1 ? shards : undefined, traits, context);
    if (wait !== Wait.nothing) return wait;
    this.#part!.add(request);
    this.closeRun();
    return wait;
  }

  /** Sends a command that is too large for a ring. Its memory is the batch's until that is answered. */
  #large(request: Request, shards: readonly number[], context: number): Wait {
    const session = this.#session!;
    this.closeRun();
    if (session.replies.areUnderWay) return Wait.replies;
    if (!this.links.hasWorkerFor(shards[0]!)) return this.#awaitRoom([...shards]);
    const wait = this.#openRun(request, shards[0]!, shards.length > 1 ? shards : undefined, writesOf[request.id]! | Trait.slow, context | (RequestFlag.big << 20));
    if (wait !== Wait.nothing) return wait;
    const big = this.#batch!.lent = toBigRequest(request);
    this.links.postBig(shards[0]!, big);
    this.endPipeline();
    session.replies.commands++;
    session.commandCount++;
    return wait;
  }

  #awaitRoom(shards: number[]): Wait {
    const { wait } = this.#session!;
    wait.room = shards;
    wait.othersBytesMax = undefined;
    return Wait.room;
  }

  /** Opens a run for a command with these Trait bits. `shards` are all of its shards if it has several. */
  #openRun(request: Request, shard: number, shards: readonly number[] | undefined, traits: number, context: number): Wait {
    this.closeRun();
    const session = this.#session!;
    const { replies, who } = session;
    // A queued write could reach its AOF before the direct ones behind a mark. A fetch writes nothing.
    if (replies.mark !== undefined && (contextFlags(context) & RequestFlag.fetch) === 0) return Wait.replies;
    if (replies.batch === undefined && who.isInternal) this.links.enqueue();
    this.links.lookForBusy();
    const awaited = this.links.hasLoads && shards === undefined && this.#isKeptApart(shard, traits) ? shard : anyShard;
    if (replies.batch !== undefined && !this.#takes(replies.batch, shard, shards, traits, awaited)) {
      replies.waitsForShard ||= replies.batch.onlyShard >= 0;
      return Wait.replies;
    }
    if (!(shards === undefined ? this.#batches.hasRoom(shard) : this.#batches.admits(shards))) {
      return this.#awaitRoom(shards === undefined ? [shard] : [...shards]);
    }
    if (replies.batch === undefined) this.#join(session, this.#choose(shard, shards, traits, awaited), shard);
    this.#batch = replies.batch;
    this.#part = this.#openIn(replies.batch!, request, shard, shards, this.senderOf(session, context));
    // The node's own commands rely on it that all before them have been executed. The stream of a primary only has to come behind writes.
    this.#traits = traits | (!who.isInternal ? 0 : who.isPrimary ? Trait.behindLongWrites : Trait.behindLong);
    this.#shard = shard;
    return Wait.nothing;
  }

  /** Whether a write gets a batch for its shard alone. At a shard that only may be slow, a pipeline does so once. */
  #isKeptApart(shard: number, traits: number): boolean {
    const { replies, who, wait } = this.#session!;
    const { loads, gate } = this.links;
    const isLoaded = loads[shard] === Load.busy || (loads[shard] === Load.mayBeSlow && replies.retryCount === 0);
    const isQuickWrite = (traits & (Trait.writes | Trait.slow)) === Trait.writes;
    return isLoaded && isQuickWrite && !who.isInternal && !wait.isAlone && gate.isLogging();
  }

  /** The client's first run follows, for `shard`. */
  #join({ replies, index, listens }: Session, batch: Batch, shard: number): void {
    replies.join(batch, index);
    if (listens) this.#batches.addListener(batch, shard, runAfter(this.#sender.number));
  }

  /** Whether the batch in which the client has commands takes a further one. */
  #takes(batch: Batch, shard: number, shards: readonly number[] | undefined, traits: number, awaited: number): boolean {
    if (batch.current !== this.#session!.index || batch.runs >= maxBatchRuns || (batch.builders[shard]?.size ?? 0) >= this.#batches.partBytesMax) return false;
    if ((traits & Trait.slow) !== 0 && (!batch.isPrivate || (traits & Trait.long) !== 0)) return false;
    if (batch.onlyShard !== anyShard) return shards === undefined && shard === batch.onlyShard;
    if (awaited !== anyShard) return false;
    if ((shards !== undefined || batch.isMultiShard) && !batch.mayBeCoordinatedBy(shard)) return false;
    if ((batch.traits & ~traits & Trait.slow) !== 0 && shards === undefined && this.#overtakes(batch, shard)) return false;
    return !this.#isBusy(shard, shards);
  }

  /** Whether a shard would not wait for the slow commands of a batch. The commands of the node itself do not depend on the time. */
  #overtakes(batch: Batch, shard: number): boolean {
    return ((batch.builders[shard]?.traits ?? 0) & Trait.slow) === 0 && !this.#session!.who.isInternal;
  }

  /** Returns the batch for a client's first command. */
  #choose(shard: number, shards: readonly number[] | undefined, traits: number, awaited: number): Batch {
    const { who } = this.#session!;
    const { links } = this;
    const isBusy = this.#isBusy(shard, shards);
    const mayShare = shards === undefined && (traits & Trait.slow) === 0 && !who.isInternal;
    if (mayShare && !isBusy) return links.sharedBatch(awaited);
    const batch = links.privateBatch();
    if (isBusy) batch.onlyShard = shards === undefined ? shard : noShard;
    if ((traits & Trait.long) !== 0) batch.onlyShard = noShard;
    return batch;
  }

  #isBusy(shard: number, shards: readonly number[] | undefined): boolean {
    const { loads, hasLoads } = this.links;
    if (hasLoads && shards !== undefined) for (let i = 1; i < shards.length; i++) if (loads[shards[i]!] === Load.busy) return true;
    return loads[shard] === Load.busy;
  }

  #openIn(batch: Batch, request: Request, shard: number, shards: readonly number[] | undefined, sender: Sender): PartBuilder {
    const part = this.#batches.partForRun(batch, shard);
    part.openRun(sender, request, shards);
    if (shards === undefined) return part;
    for (let i = 1; i < shards.length; i++) this.#batches.partForRun(batch, shards[i]!);
    batch.coordinator = shard;
    return part;
  }

  #closeIn(batch: Batch, shard: number, traits: number): void {
    const part = batch.builders[shard]!;
    const bytes = part.closeRun();
    part.traits |= traits;
    batch.addRun(shard, part.runs - 1, traits);
    batch.commands += part.commands;
    batch.size += bytes;
    this.#batches.take(batch, shard, bytes);
  }

  /** Returns who sends the next run or direct command. It is valid until the next call. */
  senderOf({ index }: Session, context: number): Sender {
    const sender = this.#sender;
    sender.connection = index;
    sender.context = context;
    sender.number = runAfter(sender.number);
    return sender;
  }
}

/** Returns the Trait bits that follow from the form of a command. */
export function traitsOf(request: Request): number {
  const { id, argc } = request;
  if (id === execId) return traitsOfExec(request);
  if (argc <= quickArgcOf[id]!) return writesOf[id]!;
  return writesOf[id]! | (sharesBatchOf[id] === 1 && argc <= sharedArgcMax ? Trait.weighed : Trait.slow);
}

/** A transaction of quick commands may share a batch. */
function traitsOfExec({ args, argc }: Request): number {
  for (let part: number = planWord.firstCommand; part + partWord.args <= argc * 2; part = nextPart(args, part)) {
    if (args[part] !== replyId && args[part + partWord.argc]! > quickArgcOf[args[part]!]!) return Trait.writes | Trait.slow;
  }
  return argc > sharedArgcMax ? Trait.writes | Trait.slow : Trait.writes;
}

export function isLarge({ at, next, argc }: Request): boolean {
  return next - at > maxRingCommandBytes || argc > maxRingArguments;
}
