/**
 * What the door has a shard do besides commands: load its log, begin a new one. An order takes its
 * place in the request ring, so it has a well-defined position among the commands of all shards.
 */
import type { Clock } from '../base/clock.ts';
import { keySlot } from '../base/crc16.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { HotKeyQuestion, HotKeyWish } from '../channel/hot-keys.ts';
import type { KeyWindowWish } from '../channel/key-accesses.ts';
import { noEffects } from '../effects/effects.ts';
import { noKeyWaits } from '../commands/call/key-waits.ts';
import { tasksAtOnce } from '../commands/call/long-tasks.ts';
import type { CallContext } from '../commands/call/call-context.ts';
import { Call } from '../commands/call/call.ts';
import type { CommandHost } from '../commands/call/command-host.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { firstKeyOf, lookup, lookupSubcommand, Place, placeOf, rows } from '../commands/table/table.ts';
import type { RoomMaker } from '../eviction/room-maker.ts';
import { payer } from '../keyspace/accounts.ts';
import type { SlotRanges } from '../keyspace/key-digests.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { planCut } from '../persistence/batch-cut.ts';
import { type BatchSurvey, surveyShard } from '../persistence/batch-survey.ts';
import { ChunkReading, type LoadSource } from '../persistence/chunk-reading.ts';
import { failureOf } from '../persistence/file-error.ts';
import { diskFiles } from '../persistence/files.ts';
import { createShardLog, type LogTarget } from '../persistence/generation.ts';
import { ChunkReader } from '../persistence/load-chunk.ts';
import { expectDatabase, type StorePlan } from '../persistence/load-dump.ts';
import { type DamageError, PersistenceError } from '../persistence/persistence-error.ts';
import type { OwnPlan } from '../persistence/recovery-plan.ts';
import { checkShard, type Effect, loadShard, type LogReport, type ReplayTarget, storePlanOf } from '../persistence/recovery.ts';
import { unsyncedFiles } from '../persistence/sync-generation.ts';
import { latin1 } from '../protocol/ascii.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { emitKeyspace, emitNodeWide } from './base-emitter.ts';
import { LoadRelief } from './load-relief.ts';
import { measureSlots, type SlotMeasurement } from './slot-memory.ts';
import { type KeyCounts, KeyIntake } from './key-intake.ts';
import { scanKeySizes, type SizeCursor } from './key-sizes.ts';
import { scriptsOf } from './shard-scripts.ts';
import type { WalkCursor } from './survey/entry-walk.ts';
import { surveyKeys, type SurveyWish } from './survey/key-survey.ts';
import { countSizes } from './survey/size-histograms.ts';
import type { Taps } from './taps.ts';

const neverWoken = new Int32Array(new SharedArrayBuffer(4));
/** Memory is measured in steps of so many blocks, for a fraction of a millisecond, in which commands wait. */
const blocksPerMeasurement = 2048;

type Handlers = ShardOrders['handlers'];

/** The name of a handler with what that takes. */
export type ShardOrder =
  { [Name in keyof Handlers]: { readonly order: Name } & (Parameters<Handlers[Name]> extends [infer Taken] ? Readonly<Taken> : unknown) }[keyof Handlers];

/** An order with a number, which the answer has too. */
export type NumberedOrder = ShardOrder & { readonly number: number };

export interface OrderAnswer {
  readonly kind: 'order';
  readonly number: number;
  readonly result: ReturnType<Handlers[keyof Handlers]>;
  /** Undefined if all went well. */
  readonly failure: string | undefined;
  /** Given if the failure is a damaged file. */
  readonly damage?: Pick<DamageError, 'finding' | 'remedy'>;
  /** A defect of ours that has harmed nothing. */
  readonly defect?: unknown;
}

/** A shard's records of a chunk, from `first` on. */
interface ChunkShare {
  readonly plan: StorePlan;
  readonly memory: SharedArrayBuffer;
  readonly first: number;
  readonly forMs: number;
}

/** `next` is the first record for which there was no time, or 0. */
export type StoreOutcome = KeyCounts & Pick<ChunkReader, 'next' | 'recordCount'>;

/** Orders that only look at the data, so that it is whole whatever fails in them. */
const looks: ReadonlySet<ShardOrder['order']> = new Set([
  'begin-log', 'count-hot-keys', 'count-sizes', 'forget-sums', 'measure-slots', 'scan-key-sizes', 'seal-tap',
  'sum-keys', 'survey-keys', 'tell-hot-keys', 'turn-key-window',
]);

export class ShardOrders {
  readonly #keyspace: Keyspace;
  readonly #log: EffectLog;
  readonly #taps: Taps;
  readonly #call: Call;
  /** Takes the replies of replayed commands, of which only errors are read. */
  readonly #replies = new BufferSink();
  readonly #clock: Clock;
  readonly #relief: LoadRelief;
  #reading: ChunkReading | undefined;
  /** Whether the hidden databases have data that waits for `end-load`. */
  #hasHidden = false;

  constructor(
    keyspace: Keyspace, log: EffectLog, taps: Taps, context: Omit<CallContext<Call>, 'reply'>,
    { clock, room }: { readonly clock: Clock; readonly room: RoomMaker },
  ) {
    this.#clock = clock;
    this.#keyspace = keyspace;
    this.#log = log;
    this.#taps = taps;
    this.#call = new Call({ ...context, reply: new ReplyWriter(this.#replies) }, noEffects);
    this.#relief = new LoadRelief(keyspace, this.#call, room);
  }

  /** Whether a load has state in this worker. */
  get isLoading(): boolean {
    return this.#hasHidden || this.#reading !== undefined;
  }

  readonly handlers = {
    /** Answers as soon as the shard is there. */
    'hello': () => undefined,
    'sum-keys': ({ slots }: { slots: SlotRanges }) => this.#keyspace.digests!.summarize(slots),
    /** Sums up the keys that a tap has told, which then tells no more. */
    'seal-tap': ({ id, slots }: { id: string; slots: SlotRanges }) => {
      this.#taps.seal(id);
      return this.#keyspace.digests!.summarize(slots, Infinity);
    },
    'forget-sums': () => this.#keyspace.digests!.forget(),
    /** Begins to write keys and effects for a reader, or ends it (effects/tap.ts). */
    'open-tap': ({ id }: { id: string }) => this.#taps.openAnnounced(id),
    'close-tap': ({ id }: { id: string }) => this.#taps.close(id),
    /** Begins to write effects for replicas, marks a moment in them, or ends them with it (effects/stream-log.ts). */
    'open-stream': ({ streamNumber }: { streamNumber: number }) => this.#taps.stream.open(streamNumber),
    'mark-stream': ({ moment }: { moment: number }) => this.#taps.stream.markMoment(moment),
    'close-stream': ({ moment }: { moment: number }) => this.#taps.stream.close(moment),
    /** Verifies the checksums of the shard's share of the logs. */
    'check': ({ plan }: { plan: OwnPlan }) => checkShard(diskFiles, plan, this.#keyspace.shard),
    /** Looks for batches and transactions in the shard's share of the logs. */
    'survey': ({ plan }: { plan: OwnPlan }) => surveyShard(diskFiles, plan, this.#keyspace.shard),
    /** Finds where the logs of all shards have to be cut. */
    'plan-cut': ({ plan, surveys }: { plan: OwnPlan; surveys: readonly BatchSurvey[] }) => planCut(diskFiles, plan, surveys),
    /** Reads the shard's own log. */
    'load': ({ plan }: { plan: OwnPlan }) => this.#loadLog(plan),
    /** Reads a file into chunks for all shards, for a moment each time. */
    'begin-read': ({ source }: { source: LoadSource }) => void (this.#reading = new ChunkReading(source, this.#keyspace.shardCount, keyArgumentOf)),
    'read-chunk': ({ memory, forMs }: { memory: SharedArrayBuffer; forMs: number }) => this.#reading!.read(memory, this.#clock, forMs),
    'end-read': () => {
      this.#reading?.close();
      this.#reading = undefined;
    },
    /** Stores the shard's records of a chunk, for a moment each time. */
    'store-chunk': (share: ChunkShare) => this.#storeChunk(share),
    /** Says that keys may have been staged in the hidden databases. */
    'staged': () => void (this.#hasHidden = true),
    /** Keeps all data in the hidden databases, while other data is loaded in its place. */
    'set-aside': () => {
      this.#exchangeDatabases();
      this.#hasHidden = true;
    },
    /** Ends either. With `isWanted` what is in the hidden databases takes the place of the other data. The order can be repeated. */
    'end-load': ({ isWanted }: { isWanted: boolean }) => this.#endLoad(isWanted),
    /** Writes the shard's whole content as the base of a new log, and logs to it from here on. The caller syncs the files. */
    'begin-log': (place: { root: string; appendFilename: string; generation: number; foldedId: number }) => {
      const { shard } = this.#keyspace;
      const target = createShardLog(unsyncedFiles, { ...place, shard }, place.foldedId, (effects) => {
        if (shard === 0) emitNodeWide(this.#call.control, effects);
        emitKeyspace(this.#keyspace, effects);
      });
      this.#log.switchFile(target.generation, target.sequence);
      new EffectWriter(this.#log).publishTimestamp();
      return target;
    },
    /** Logs from here on; nowhere with generation 0. */
    'log-to': ({ generation, sequence }: LogTarget) => {
      const writer = new EffectWriter(this.#log);
      const isNextIncrement = writer.enabled;
      this.#log.announceSwitch(generation, sequence);
      if (isNextIncrement) writer.writeTimestamp();
    },
    /** Adds up the memory of slots, for a bounded time. */
    'measure-slots': ({ measurement }: { measurement: SlotMeasurement }) => measureSlots(this.#keyspace, measurement, blocksPerMeasurement),
    /** Takes a step of the scan for large keys. */
    'scan-key-sizes': ({ cursor, largestCount }: { cursor: SizeCursor; largestCount: number }) => scanKeySizes(this.#keyspace, cursor, largestCount),
    /** Takes a step of the survey of memory by prefix, or of INFO keysizes. */
    'survey-keys': ({ cursor, wish }: { cursor: WalkCursor; wish: SurveyWish }) => surveyKeys(this.#keyspace, cursor, wish, {
      nowMs: this.#clock.now(), countsUses: this.#call.control.countsUses(cursor.db), chance: this.#call.random.float(),
    }),
    'count-sizes': ({ cursor, countsMemory }: { cursor: WalkCursor; countsMemory: boolean }) => countSizes(this.#keyspace, cursor, countsMemory),
    /** Counts hot keys anew for one of `hotKeyUsers`, by its place there, or tells of those counted so far. */
    'count-hot-keys': ({ user, wish }: { user: number; wish: HotKeyWish }) => this.#call.control.hotKeysOf(this.#keyspace.shard)[user]!.begin(wish),
    'tell-hot-keys': ({ user, question }: { user: number; question: HotKeyQuestion }) => this.#call.control.hotKeysOf(this.#keyspace.shard)[user]!.tell(question),
    /** Ends a window in which the uses of keys are counted, and begins the next. */
    'turn-key-window': ({ wish }: { wish: KeyWindowWish }) => this.#call.control.keyAccessesOf(this.#keyspace.shard).turn(wish, this.#clock.now()),
  };

  execute(order: NumberedOrder): OrderAnswer {
    this.#call.setTime({ nowMs: this.#clock.now() }, true);
    const answer = { kind: 'order', number: order.number, result: undefined, failure: undefined } as const;
    try {
      return { ...answer, result: this.handlers[order.order](order as never) };
    } catch (error) {
      const failure = failureOf(error);
      if (failure !== undefined) return { ...answer, ...failure };
      if (looks.has(order.order)) return { ...answer, defect: error };
      throw error;
    }
  }

  #loadLog(plan: OwnPlan): LogReport {
    const { shard, databaseCount } = this.#keyspace;
    const storePlan = storePlanOf(plan, shard, databaseCount);
    const intake = new KeyIntake(this.#keyspace, this.#call, storePlan, this.#relief);
    return loadShard(diskFiles, plan, shard, this.#replayTarget(storePlan, intake), keyArgumentOf);
  }

  #storeChunk({ plan, memory, first, forMs }: ChunkShare): StoreOutcome {
    const { keyDelayUs = 0, isStaged = false } = plan;
    const intake = new KeyIntake(this.#keyspace, this.#call, plan, this.#relief);
    const target = this.#replayTarget(plan, intake);
    const chunk = new ChunkReader(memory, first);
    const endMs = this.#clock.uptimeMs() + forMs;
    if (!isStaged) this.#taps.changeDatabases();
    do {
      chunk.step(target, intake, keyDelayUs > 0 ? 1 : undefined);
      if (keyDelayUs > 0) Atomics.wait(neverWoken, 0, 0, keyDelayUs / 1000);
    } while (chunk.next !== 0 && this.#clock.uptimeMs() < endMs);
    return { ...intake.counts, next: chunk.next, recordCount: chunk.recordCount };
  }

  #endLoad(isWanted: boolean): void {
    const { databaseCount } = this.#keyspace;
    if (!this.#hasHidden) return;
    if (isWanted) this.#exchangeDatabases();
    for (let db = 0; db < databaseCount; db++) this.#keyspace.unlinkDatabase(db + databaseCount);
    this.#hasHidden = false;
  }

  /**
   * Has the hidden databases change places with those that clients see. Clients that watch a key learn that it has changed if it was there,
   * or is.
   */
  #exchangeDatabases(): void {
    const keyspace = this.#keyspace;
    const { databaseCount, arena: { u8 } } = keyspace;
    const isThere = (db: number, offset: number, length: number): boolean => keyspace.find(db, keySlot(u8, offset, length), u8, offset, length) !== 0;
    keyspace.watches.touchAll((db, offset, length) => isThere(db, offset, length) || isThere(db + databaseCount, offset, length));
    this.#taps.changeDatabases();
    for (let db = 0; db < databaseCount; db++) keyspace.swap(db, db + databaseCount);
  }

  #replayTarget(plan: StorePlan, intake: KeyIntake): ReplayTarget {
    // What functions need is made with the first one, and gone after the load.
    const scripts = scriptsOf({ clock: this.#clock, control: this.#call.control });
    const call = this.#call;
    call.host = { ...replayHost, scripts: () => scripts(call) };
    return {
      put: (found) => {
        if (this.#taps.areOpen && plan.isStaged !== true && found.db < plan.databaseCount) this.#taps.keep(found);
        intake.put(found);
      },
      apply: (effect, slot) => {
        expectDatabase(plan, effect.db);
        this.#replay(effect.db, effect, slot);
        this.#relief.afterEach();
      },
      changeFunctions: (effect) => this.#replay(0, effect, 0),
      flush: (db, modulus, residue) => {
        if (db <= 0 && residue === 0 && this.#keyspace.shard === 0) call.control.definitions.replace([]);
        this.#keyspace.changedKeys.addAll(Math.max(0, db));
        for (const slot of this.#slots(modulus, residue)) {
          for (let each = 0; each < this.#keyspace.databaseCount; each++) if (db === -1 || db === each) this.#keyspace.flushSlot(each, slot);
        }
      },
      swap: (first, second, modulus, residue) => {
        expectDatabase(plan, Math.max(first, second));
        for (const slot of this.#slots(modulus, residue)) this.#keyspace.swapSlot(first, second, slot);
      },
    };
  }

  #replay(db: number, effect: Effect, slot: number): void {
    const { bytes, index, argc } = effect;
    const call = this.#call;
    const id = idOf(effect);
    const key = firstKeyOf[id]! * 2;
    call.point(id, argc, slot, index, bytes);
    call.db = payer.db = db;
    this.#replies.clear();
    this.#keyspace.isReplaying = true;
    try {
      (rows[id] as ShardCommand).execute(call);
    } finally {
      this.#keyspace.isReplaying = false;
    }
    if (call.failed) throw new PersistenceError(`the log's command ${latin1(bytes, index[0]!, index[1]!)} for the key ${JSON.stringify(latin1(bytes, index[key]!, index[key + 1]!))} fails: ${this.#replies.peek().toString('latin1', 1).trimEnd()}`);
  }

  /** The shard's slots that are `residue` modulo `modulus`. */
  *#slots(modulus: number, residue: number): Iterable<number> {
    const { shard, shardCount } = this.#keyspace;
    for (let slot = residue; slot < slotCount; slot += modulus) if (slot % shardCount === shard) yield slot;
  }
}

function keyArgumentOf(effect: Effect): number {
  return firstKeyOf[idOf(effect)]!;
}

/** The command of an effect, which runs on shards. */
function idOf({ bytes, index, argc }: Effect): number {
  let id = lookup(bytes, index[0]!, index[1]!);
  if (id >= 0 && placeOf[id] === Place.container && argc > 1) id = lookupSubcommand(id, bytes, index[2]!, index[3]!);
  if (id >= 0 && (placeOf[id] === Place.shard || placeOf[id] === Place.everyShard)) return id;
  throw new PersistenceError(`the log holds the command ${latin1(bytes, index[0]!, index[1]!)}, which this version does not know`);
}

/** No effect is refused, carries others or is counted. */
const replayHost: Omit<CommandHost, 'scripts'> = {
  refusalOfWrite: () => '', fullDatabase: () => -1, executePart: () => undefined, watchesChanged: () => undefined, noteUncalled: () => undefined,
  keepFromReplicas: () => undefined,
  waits: noKeyWaits,
  tasks: tasksAtOnce,
};
