/**
 * What the door has a shard do besides commands: load its log, begin a new one. An order takes its
 * place in the request ring, so it has a well-defined position among the commands of all shards.
 */
import type { Clock } from '../base/clock.ts';
import { keySlot } from '../base/crc16.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import type { HotKeyFigures, HotKeyQuestion, HotKeyWish } from '../channel/hot-keys.ts';
import type { KeyWindow, KeyWindowWish } from '../channel/key-accesses.ts';
import { noEffects } from '../effects/effects.ts';
import type { TapHandle } from '../effects/tap.ts';
import { noKeyWaits } from '../commands/call/key-waits.ts';
import { tasksAtOnce } from '../commands/call/long-tasks.ts';
import { Call, type CallContext } from '../commands/call/call.ts';
import type { CommandHost } from '../commands/call/command-host.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { firstKeyOf, lookup, lookupSubcommand, Place, placeOf, rows } from '../commands/table/table.ts';
import { payer } from '../keyspace/accounts.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { slotCount } from '../keyspace/keyspace.ts';
import { Arrival, filesWith } from '../persistence/arrival.ts';
import { type BatchCut, cutIncomplete } from '../persistence/batch-cut.ts';
import { type BatchSurvey, surveyShard } from '../persistence/batch-survey.ts';
import { readableError } from '../persistence/file-error.ts';
import { diskFiles } from '../persistence/files.ts';
import { createShardLog, type LogTarget } from '../persistence/generation.ts';
import { DumpLoad, type DumpPlan, type DumpReport, expectDatabase, loadDump } from '../persistence/load-dump.ts';
import { PersistenceError } from '../persistence/persistence-error.ts';
import type { OwnPlan } from '../persistence/recovery-plan.ts';
import { loadShard, type LogReport, repairLog, type ReplayTarget } from '../persistence/recovery.ts';
import { latin1 } from '../protocol/ascii.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { emitKeyspace, emitNodeWide } from './base-emitter.ts';
import { reliefWhileLoading } from '../eviction/cold-shift.ts';
import { measureSlots, type SlotMeasurement, type SlotMeasures } from './slot-memory.ts';
import { KeyIntake } from './key-intake.ts';
import { type KeySizes, scanKeySizes, type SizeCursor } from './key-sizes.ts';
import { scriptsOf } from './shard-scripts.ts';
import type { StreamHandle } from './stream-output.ts';
import type { Taps } from './taps.ts';

/** The longest that commands wait while keys are staged. */
const stagingMs = 3;
/** Memory is measured in steps of so many blocks, for a fraction of a millisecond, in which commands wait. */
const blocksPerMeasurement = 2048;

export type ShardOrder =
  /** Answered as soon as the shard is there. */
  | { readonly order: 'hello' }
  /** Begins to write keys and effects for a reader, or ends it (effects/tap.ts). */
  | { readonly order: 'open-tap'; readonly tap: TapHandle }
  | { readonly order: 'close-tap'; readonly id: string }
  /** Begins to write effects for replicas, marks a moment in them, or ends them with it (effects/stream-log.ts). */
  | { readonly order: 'open-stream'; readonly stream: StreamHandle }
  | { readonly order: 'mark-stream' | 'close-stream'; readonly moment: number }
  /** Looks for batches and transactions in the shard's share of the logs. Answers with BatchSurveys. */
  | { readonly order: 'survey'; readonly plan: OwnPlan }
  /** Cuts those that are incomplete from all logs, so one shard is given it. Answers with a BatchCut if there are any. */
  | { readonly order: 'cut'; readonly plan: OwnPlan; readonly surveys: readonly BatchSurvey[] }
  /** Reads the shard's share of the logs; answers with reports. */
  | { readonly order: 'load'; readonly plan: OwnPlan }
  /** Takes the shard's keys from dump.rdb. Answers with a DumpReport. */
  | { readonly order: 'load-dump'; readonly plan: DumpPlan }
  /**
   * Begins to take the shard's keys from such a file into the hidden databases, or goes on for a moment: commands are served in
   * between. Answers with a DumpReport at the end, before that with nothing. The file may still be coming: `arrival` is of an Arrival.
   */
  | { readonly order: 'stage-dump'; readonly plan: DumpPlan; readonly arrival: SharedArrayBuffer }
  /** Ends that. With `isWanted` what has come takes the place of the data before. The order can be repeated. */
  | { readonly order: 'end-staging'; readonly isWanted: boolean }
  /** Keeps all data in the hidden databases, while other data is loaded in its place. */
  | { readonly order: 'set-aside' }
  /** Ends that. With `isWanted` the data that was kept comes back in place of the other. The order can be repeated. */
  | { readonly order: 'end-aside'; readonly isWanted: boolean }
  /** Makes the shard's log, which it has loaded, ready to be continued. Answers with a LogTarget. */
  | { readonly order: 'repair-log'; readonly plan: OwnPlan; readonly report: LogReport }
  /** Writes the shard's whole content as the base of a new log, and logs to it from here on. Answers with a LogTarget. */
  | { readonly order: 'begin-log'; readonly root: string; readonly appendFilename: string; readonly generation: number; readonly foldedId: number }
  /** Adds up the memory of slots, for a bounded time. Answers with SlotMeasures. */
  | { readonly order: 'measure-slots'; readonly measurement: SlotMeasurement }
  /** Takes a step of the scan for large keys. Answers with KeySizes. */
  | { readonly order: 'scan-key-sizes'; readonly cursor: SizeCursor; readonly largestCount: number }
  /** Counts hot keys anew for one of `hotKeyUsers`, by its place there. */
  | { readonly order: 'count-hot-keys'; readonly user: number; readonly wish: HotKeyWish }
  /** Tells of the hot keys counted so far. Answers with HotKeyFigures. */
  | { readonly order: 'tell-hot-keys'; readonly user: number; readonly question: HotKeyQuestion }
  /** Begins the next window in which the uses of keys are counted. Answers with the KeyWindow that this ends. */
  | { readonly order: 'turn-key-window'; readonly wish: KeyWindowWish }
  /** Hands a question to the shard's indexes, which answer when they are done (index-upkeep.ts). */
  | { readonly order: 'ask-indexes'; readonly question: unknown }
  /** Logs from here on; nowhere with generation 0. */
  | { readonly order: 'log-to'; readonly generation: number; readonly sequence: number };

/** An order with a number, which the answer has too. */
export type NumberedOrder = ShardOrder & { readonly number: number };

export interface OrderAnswer {
  readonly kind: 'order';
  readonly number: number;
  readonly result: BatchSurvey[] | BatchCut | LogReport[] | DumpReport | LogTarget | SlotMeasures | KeySizes | HotKeyFigures | KeyWindow | undefined;
  /** Undefined if all went well. */
  readonly failure: string | undefined;
  /** A defect of ours that has harmed nothing. */
  readonly defect?: unknown;
}

/** Orders that only look at the data, so that it is whole whatever fails in them. */
const looks: ReadonlySet<ShardOrder['order']> = new Set(['begin-log', 'count-hot-keys', 'measure-slots', 'scan-key-sizes', 'tell-hot-keys', 'turn-key-window']);

export class ShardOrders {
  readonly #keyspace: Keyspace;
  readonly #log: EffectLog;
  readonly #taps: Taps;
  readonly #call: Call;
  /** Takes the replies of replayed commands, of which only errors are read. */
  readonly #replies = new BufferSink();
  readonly #clock: Clock;
  readonly #relieve: () => void;
  #staging: DumpLoad | undefined;
  /** Whether the hidden databases keep the data while other data is loaded. */
  #isAside = false;

  constructor(keyspace: Keyspace, log: EffectLog, taps: Taps, context: Omit<CallContext, 'reply'>, clock: Clock) {
    this.#clock = clock;
    this.#relieve = reliefWhileLoading(keyspace, context.control, context.random, clock);
    this.#keyspace = keyspace;
    this.#log = log;
    this.#taps = taps;
    this.#call = new Call({ ...context, reply: new ReplyWriter(this.#replies) }, noEffects);
  }

  execute(order: NumberedOrder): OrderAnswer {
    this.#call.setTime(0, this.#clock.now());
    const answer = { kind: 'order', number: order.number, result: undefined, failure: undefined } as const;
    try {
      return { ...answer, result: this.#carryOut(order) };
    } catch (error) {
      const readable = readableError(error);
      if (readable instanceof PersistenceError) return { ...answer, failure: readable.message };
      if (looks.has(order.order)) return { ...answer, defect: error };
      throw error;
    }
  }

  #carryOut(order: ShardOrder): OrderAnswer['result'] {
    const { shard } = this.#keyspace;
    switch (order.order) {
      case 'hello':
      case 'ask-indexes':
        return undefined;
      case 'open-tap':
        this.#taps.open(order.tap);
        return undefined;
      case 'close-tap':
        this.#taps.close(order.id);
        return undefined;
      case 'open-stream':
        this.#taps.stream.open(order.stream);
        return undefined;
      case 'mark-stream':
      case 'close-stream':
        this.#taps.stream.markMoment(order.moment);
        if (order.order === 'close-stream') this.#taps.stream.close();
        return undefined;
      case 'survey':
        return surveyShard(diskFiles, order.plan, shard);
      case 'cut':
        return cutIncomplete(diskFiles, order.plan, order.surveys);
      case 'load':
        return loadShard(diskFiles, order.plan, shard, this.#replayTarget());
      case 'load-dump':
        return this.#loadDump(order.plan);
      case 'stage-dump':
        return this.#stage(order.plan, new Arrival(order.arrival));
      case 'end-staging':
        this.#staging?.close();
        if (this.#staging !== undefined) this.#emptyHidden(order.isWanted);
        this.#staging = undefined;
        return undefined;
      case 'set-aside':
        this.#exchangeDatabases();
        this.#isAside = true;
        return undefined;
      case 'end-aside':
        if (this.#isAside) this.#emptyHidden(order.isWanted);
        this.#isAside = false;
        return undefined;
      case 'repair-log':
        return repairLog(diskFiles, order.plan, order.report);
      case 'begin-log': {
        const { root, appendFilename, generation, foldedId } = order;
        const target = createShardLog(diskFiles, { root, generation, shard, appendFilename }, foldedId, (effects) => {
          if (shard === 0) emitNodeWide(this.#call.control, effects);
          emitKeyspace(this.#keyspace, effects);
        });
        this.#log.switchFile(target.generation, target.sequence);
        return target;
      }
      case 'measure-slots':
        return measureSlots(this.#keyspace, order.measurement, blocksPerMeasurement);
      case 'scan-key-sizes':
        return scanKeySizes(this.#keyspace, order.cursor, order.largestCount);
      case 'count-hot-keys':
        this.#call.control.hotKeysOf(shard)[order.user]!.begin(order.wish);
        return undefined;
      case 'tell-hot-keys':
        return this.#call.control.hotKeysOf(shard)[order.user]!.tell(order.question);
      case 'turn-key-window':
        return this.#call.control.keyAccessesOf(shard).turn(order.wish, this.#clock.now());
      case 'log-to':
        this.#log.switchFile(order.generation, order.sequence);
        return undefined;
    }
  }

  #loadDump(plan: DumpPlan): DumpReport {
    const countKeys = (): number => Array.from({ length: this.#keyspace.databaseCount }, (_, db) => this.#keyspace.keyCount(db))
      .reduce((sum, count) => sum + count, 0);
    const before = countKeys();
    this.#taps.changeDatabases();
    const report = loadDump(diskFiles, plan, this.#keyspace.shard, this.#intake(plan));
    if (plan.isMerged === true || countKeys() - before === report.keyCount) return report;
    throw new PersistenceError(`${plan.path} cannot be loaded: it holds a key twice, so it is damaged. redis-check-rdb ${plan.path} shows more`);
  }

  #stage(plan: DumpPlan, arrival: Arrival): DumpReport | undefined {
    const { databaseCount, shard } = this.#keyspace;
    this.#staging ??= new DumpLoad(filesWith(arrival, diskFiles), plan, shard, this.#intake(plan, databaseCount));
    const load = this.#staging;
    for (const endMs = this.#clock.now() + stagingMs; this.#clock.now() < endMs && !arrival.isNear(load.offset);) {
      const report = load.step();
      if (report !== undefined) return report;
    }
    return undefined;
  }

  /** Databases of the file are moved up by `dbOffset`. */
  #intake(plan: DumpPlan, dbOffset = 0): KeyIntake {
    this.#keyspace.changedKeys.addAll(dbOffset);
    return new KeyIntake(this.#keyspace, this.#call, (db) => {
      expectDatabase(plan, db);
      return db + dbOffset;
    }, this.#relieve);
  }

  /** Removes what is in the hidden databases; with `isWanted` they take the place of the others before. */
  #emptyHidden(isWanted: boolean): void {
    const { databaseCount } = this.#keyspace;
    if (isWanted) this.#exchangeDatabases();
    for (let db = 0; db < databaseCount; db++) this.#keyspace.unlinkDatabase(db + databaseCount);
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

  #replayTarget(): ReplayTarget {
    // What functions need is made with the first one, and gone after the load.
    const scripts = scriptsOf({ clock: this.#clock, control: this.#call.control });
    const call = this.#call;
    this.#keyspace.changedKeys.addAll(0);
    call.host = { ...replayHost, get scripts() { return scripts(call); } };
    return {
      intake: new KeyIntake(this.#keyspace, this.#call, (db) => {
        this.#expectDatabase(db);
        return db;
      }, this.#relieve),
      keyArgument: (bytes, index, argc) => firstKeyOf[this.#idOf(bytes, index, argc)]!,
      apply: (db, bytes, index, argc) => {
        this.#expectDatabase(db);
        this.#replay(db, bytes, index, argc);
        this.#relieve();
      },
      changeFunctions: (bytes, index, argc) => this.#replay(0, bytes, index, argc),
      flush: (db, modulus, residue) => {
        if (db <= 0 && residue === 0 && this.#keyspace.shard === 0) call.control.definitions.replace([]);
        for (const slot of this.#slots(modulus, residue)) {
          for (let each = 0; each < this.#keyspace.databaseCount; each++) if (db === -1 || db === each) this.#keyspace.flushSlot(each, slot);
        }
      },
      swap: (first, second, modulus, residue) => {
        this.#expectDatabase(Math.max(first, second));
        for (const slot of this.#slots(modulus, residue)) this.#keyspace.swapSlot(first, second, slot);
      },
    };
  }

  #replay(db: number, bytes: Uint8Array, index: Int32Array, argc: number): void {
    const call = this.#call;
    const id = this.#idOf(bytes, index, argc);
    const key = firstKeyOf[id]! * 2;
    call.point(id, argc, keySlot(bytes, index[key]!, index[key + 1]!), index, bytes);
    call.db = payer.db = db;
    this.#replies.clear();
    (rows[id] as ShardCommand).execute(call);
    if (call.failed) throw new PersistenceError(`the log's command ${latin1(bytes, index[0]!, index[1]!)} ${latin1(bytes, index[key]!, index[key + 1]!)} fails: ${this.#replies.peek().toString('latin1', 1).trimEnd()}`);
  }

  #expectDatabase(db: number): void {
    const { databaseCount } = this.#keyspace;
    if (db >= databaseCount) throw new PersistenceError(`The append only files use database ${db}, and there are only ${databaseCount}: set databases to ${db + 1} or more`);
  }

  /** The command of an effect, which runs on shards. */
  #idOf(bytes: Uint8Array, index: Int32Array, argc: number): number {
    let id = lookup(bytes, index[0]!, index[1]!);
    if (id >= 0 && placeOf[id] === Place.container && argc > 1) id = lookupSubcommand(id, bytes, index[2]!, index[3]!);
    if (id >= 0 && (placeOf[id] === Place.shard || placeOf[id] === Place.everyShard)) return id;
    throw new PersistenceError(`the log holds the command ${latin1(bytes, index[0]!, index[1]!)}, which this version does not know`);
  }

  /** The shard's slots that are `residue` modulo `modulus`. */
  *#slots(modulus: number, residue: number): Iterable<number> {
    const { shard, shardCount } = this.#keyspace;
    for (let slot = residue; slot < slotCount; slot += modulus) if (slot % shardCount === shard) yield slot;
  }
}

/** No effect is refused, carries others or is counted. */
const replayHost: Omit<CommandHost, 'scripts'> = {
  refusalOfWrite: () => '', fullDatabase: () => -1, executePart: () => undefined, watchesChanged: () => undefined, noteUncalled: () => undefined,
  keepFromReplicas: () => undefined,
  waits: noKeyWaits,
  tasks: tasksAtOnce,
};
