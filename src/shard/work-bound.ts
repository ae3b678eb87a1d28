/**
 * The one rule for what a door executes itself: work whose bound is small. It is counted before commands are executed, in elements: about
 * what it takes to read one small element of a collection.
 *
 * A row says what its command does with small elements: a few steps for each argument, or as much as its `extent` or `weigh` tells. Two things can
 * make any command long, and are counted here: the bytes of large strings and elements, and fields whose time is over, which go when a command
 * meets their key. A shard knows whether it has either, so keys are looked up only where it does. Cold values add their own (cold-work.ts).
 */
import { shortElements, unseenBytesMax } from '../base/capacities.ts';
import { Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { bytesPerElement, copiedBytesPerElement, elementsToRead, measuredBlocks, removedElement } from '../commands/call/extent.ts';
import { Extent } from '../commands/call/extent-kinds.ts';
import { UndeclaredKeyError } from '../commands/call/undeclared-key.ts';
import { countAsked, elementsOfValue, handledElement, soonMs } from '../commands/call/weights.ts';
import { CommandFlag, type CommandRow, type ShardCommand, usualQuickArgc } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { execId, extentOf, flagsOf, quickArgcOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { hasSlowPart, planWord } from '../commands/transactions/plan.ts';
import { fieldExpiryFlag, isCold, typeOf, ValueType } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { hasSlowValues } from '../keyspace/read-cold.ts';
import { Request } from '../protocol/request.ts';
import { ColdWork, meetsSlowValues } from './cold-work.ts';
import { largestBytesOf, ShardFlag, valueFlags } from './shard-flags.ts';

const elementsOfArgument = 8;
const largeWriteBytes = 4096;
/** 64 bytes of arguments count as an element, since they may be hashed or compared, and are copied. */
const argumentBytesShift = 6;
/** The elements that take a microsecond. */
const elementsPerUs = 32;
const never = 0xffff;

export const mayReadOtherKeysOf: Uint8Array = Uint8Array.from(rows, (row) => Number('readsOtherKeys' in row));
/** The bytes of a string that count as an element for each command. Bits are combined in wide steps. */
const stringBytesOf = Uint8Array.from(rows, ({ acl }) => (acl.includes('bitmap') ? 64 : bytesPerElement));
export const weighOf: readonly ShardCommand['weigh'][] = rows.map((row) => ('weigh' in row ? row.weigh : undefined));
const isQuickNowOf: readonly ShardCommand['isQuickNow'][] = rows.map((row) => (row as ShardCommand).isQuickNow);
/** The number of arguments from which on each command may copy or compare what is stored. */
const copiesFromArgcOf = Uint16Array.from(rows, copiesFromArgc);
/** The number of arguments up to which each command takes a few steps on a plain shard. */
export const plainArgcOf: Uint8Array = quickArgcOf.map((argc, id) => (weighOf[id] === undefined && id !== execId ? argc : 0));

/** Holds 1 for each command whose work can be bounded whatever its arguments are. */
const isBoundedOf = Uint8Array.from(rows, (_, id) =>
  Number(quickArgcOf[id]! >= usualQuickArgc || weighOf[id] !== undefined ||
    (extentOf[id] !== Extent.unknown && !isScript(id))));

/** Holds 1 for those of them that may share a batch with other clients. Commands on whole values are long too often, and may hold several shards. */
export const sharesBatchOf: Uint8Array = isBoundedOf.map((isBounded, id) => (extentOf[id] === Extent.all ? 0 : isBounded));

/** A script has no bound. Doors run it only as a direct command, which they can suspend (script-handover.ts). */
export function isScript(id: number): boolean {
  return extentOf[id]! >= Extent.script;
}

/** Whether the quick commands of a database take a few steps, whatever their keys are. */
export function hasQuickValues(keyspace: Keyspace, db: number): boolean {
  keyspace.arena.refresh();
  return !keyspace.arena.hasLargeValues && keyspace.expiringFieldsCount(db) === 0 && !hasSlowValues(keyspace, false);
}

export class WorkBound {
  readonly cold = new ColdWork();
  readonly #request = new Request();
  readonly #keys = new KeyList();
  #elements = 0;
  /** The measured work of scripts. It counts apart, so that a preempted script sends no other command to a worker. */
  #scriptElements = 0;
  #unseenBytes = 0;
  /** The bytes of the largest write so far, which later commands may read although no shard has them yet. */
  #writtenBytes = 0;
  /** The most work of a command that stores whole values. Later commands may find its result under any of their keys. */
  #storedElements = 0;
  /** The ShardFlags of the command in hand. All are set if they are not known. */
  #flags = -1;
  /** Whether the command in hand is executed before any other is weighed, and after all earlier ones. */
  #isAlone = false;

  /** Begins commands that are executed together. */
  begin(): void {
    this.#elements = this.#scriptElements = this.#unseenBytes = this.#writtenBytes = this.#storedElements = 0;
    this.cold.begin();
  }

  /**
   * Adds the command that the call points at, and `further` elements. Returns whether all since `begin` are still short
   * together. `flags` are those of its shards, if they are known.
   */
  admits(call: Call, further = 0, flags = -1): boolean {
    if (further === 0 && (flags & valueFlags) === 0 && takesFewSteps(call)) return ++this.#elements <= shortElements;
    this.#flags = flags;
    this.#isAlone = flags >= 0 && call.id !== execId;
    // A direct command's predecessors have been executed, so their results are measured with its keys.
    if (flags >= 0) this.#storedElements = 0;
    try {
      this.#elements += further + this.#of(call);
    } catch (error) {
      // With wrong arguments a row may take one for a key whose shard is not held. The handler answers that.
      if (!(error instanceof UndeclaredKeyError)) throw error;
      this.#elements = Infinity;
    }
    return this.#elements <= shortElements;
  }

  /** The same for a read under shared locks. For a quick one, the `flags` of its shards mostly tell enough. */
  admitsRead(call: Call, flags: number): boolean {
    if (call.argc > plainArgcOf[call.id]! || !this.#passesUnseen(flags, Math.max(1, call.argc - 2))) {
      this.cold.isPrefetched = true;
      return this.admits(call, 0, flags);
    }
    // Such a read stops at a cold value unless that is small, and what its client has written is in the flags.
    this.#elements += 1 + (call.spanBytes >> argumentBytesShift);
    return this.#elements <= shortElements;
  }

  /** Adds so many quick commands, with the bytes of all. */
  admitsQuick(count: number, byteCount: number): boolean {
    this.#elements += count + (byteCount >> argumentBytesShift);
    return this.#elements <= shortElements;
  }

  /** Whether a script may begin, with `further` elements. `addTime` has to count it afterwards. */
  admitsScript(call: Call, further: number): boolean {
    return this.#scriptElements + further + call.spanBytes / bytesPerElement <= shortElements;
  }

  addTime(us: number): void {
    this.#scriptElements += us * elementsPerUs;
  }

  /** Returns the bound for the command that the call points at; Infinity if there is none. Nothing changes. */
  readonly #of = (call: Call): number => {
    const { id, argc } = call;
    if (id === execId) return call.sumOverParts(this.#of);
    const isQuick = argc <= quickArgcOf[id]!;
    if (!isQuick && isBoundedOf[id] === 0) return Infinity;
    const { spanBytes } = call;
    const ofBytes = spanBytes >> argumentBytesShift;
    const ofCold = call.control.settings[Setting.mayHaveCold] === 0 ? 0 : this.cold.of(call);
    const ofArguments = ofBytes + (isQuick ? 1 : argc * elementsOfArgument);
    return ofArguments + ofCold + this.#ofValues(call, isQuick) + this.#ofNewBytes(call, spanBytes);
  };

  /** Returns the work of copying large values that these commands write: for later ones among them, and for waiting clients. */
  #ofNewBytes(call: Call, spanBytes: number): number {
    const { id, argc } = call;
    if (this.#writtenBytes === 0 && spanBytes < largeWriteBytes) return 0;
    let bytes = argc >= copiesFromArgcOf[id]! ? (argc - 1) * this.#writtenBytes : 0;
    if (spanBytes >= largeWriteBytes && (flagsOf[id]! & CommandFlag.readonly) === 0) {
      this.#writtenBytes = Math.max(this.#writtenBytes, spanBytes);
      for (const { waits } of call.heldKeyspaces()) bytes += waits.count * spanBytes;
    }
    return Math.floor(bytes / copiedBytesPerElement);
  }

  #ofValues(call: Call, isQuick: boolean): number {
    const { id } = call;
    const extent = extentOf[id]!;
    const weigh = weighOf[id];
    if (this.#isAlone && isQuickNowOf[id]?.(call) === true) return this.#ofKeys(call, 0);
    if (extent === Extent.all) return this.#ofEachValue(call, Infinity) + (weigh === undefined ? 0 : weigh(call));
    if (weigh !== undefined) return weigh(call);
    if (extent === Extent.unknown || isQuick) return this.#ofKeys(call, Math.max(1, call.argc - 2));
    if (extent === Extent.counted) return this.#ofEachValue(call, countAsked(call));
    const elements = elementsToRead(call, extent);
    const removes = (flagsOf[id]! & CommandFlag.write) !== 0 && extent !== Extent.bytes;
    const returnsElements = extent === Extent.value || extent === Extent.range || extent === Extent.count;
    const copies = returnsElements ? elements : 0;
    return elements === Infinity ? Infinity : elements * (removes ? removedElement : 1) + this.#ofKeys(call, copies);
  }

  /** Returns the work on `count` elements of the values of a command's keys. */
  #ofEachValue(call: Call, count: number): number {
    call.showRequest(this.#request);
    if (!findKeys(this.#request, this.#keys)) return Infinity;
    let elements = count === Infinity ? 0 : count * handledElement;
    const stringBytes = stringBytesOf[call.id]!;
    for (let i = 0; i < this.#keys.length && elements <= shortElements; i++) {
      elements += elementsOfValue(call, this.#keys.at(i), count, stringBytes);
    }
    if (count === Infinity) {
      const writes = (flagsOf[call.id]! & CommandFlag.write) !== 0;
      // One key of a write is its destination.
      elements += Math.max(1, this.#keys.length - Number(writes)) * this.#storedElements;
      if (writes) this.#storedElements = elements;
    }
    return elements > shortElements ? Infinity : elements + this.#ofKeys(call, Math.ceil(elements / handledElement));
  }

  #findsAllKeys(call: Call): boolean {
    call.showRequest(this.#request);
    return mayReadOtherKeysOf[call.id] === 0 && findKeys(this.#request, this.#keys);
  }

  /** Returns what the values of a command's keys add to its work, if it reads up to `count` strings or elements. */
  #ofKeys(call: Call, count: number): number {
    const copies = call.argc >= copiesFromArgcOf[call.id]! ? count : 0;
    return this.#passesUnseen(this.#flags, copies) ? 0 : this.#ofAnyKeys(call, copies);
  }

  /** Whether the flags of a command's shards show that its keys add nothing, if it copies so many elements. */
  #passesUnseen(flags: number, copies: number): boolean {
    const unseenBytes = this.#unseenBytes + copies * largestBytesOf(flags);
    if ((flags & ShardFlag.hasExpiringFields) !== 0 || !(unseenBytes <= unseenBytesMax)) return false;
    this.#unseenBytes = unseenBytes;
    return true;
  }

  #ofAnyKeys(call: Call, count: number): number {
    const { id } = call;
    const held = call.heldKeyspaces();
    const only = held.length > 1 && singleKeyOf[id] === 1 ? call.keyspaceOf(1) : undefined;
    // A script may hold many more shards than one of its commands uses.
    const keys = only === undefined && held.length > call.argc && this.#findsAllKeys(call) ? this.#keys : undefined;
    let largestBytes = 0;
    let hasExpiring = false;
    for (let i = only === undefined ? (keys?.length ?? held.length) : 1; i > 0; i--) {
      const keyspace = only ?? (keys === undefined ? held[i - 1]! : call.keyspaceOf(keys.at(i - 1)));
      const { arena } = keyspace;
      largestBytes = Math.max(largestBytes, arena.largestElementBytes, arena.largestFlatBytes);
      hasExpiring ||= keyspace.expiringFieldsCount(call.db) > 0;
    }
    let copies = count;
    if (this.#unseenBytes + copies * largestBytes <= unseenBytesMax) {
      this.#unseenBytes += copies * largestBytes;
      copies = 0;
    }
    if (copies === 0 && !hasExpiring) return 0;
    if (singleKeyOf[id] !== 0) return ofKey(call, singleKeyOf[id]!, copies);
    call.showRequest(this.#request);
    if ((rows[id] as ShardCommand).readsOtherKeys?.(this.#request, call.control.scripts) === true) return Infinity;
    if (!findKeys(this.#request, this.#keys)) return 0;
    let elements = 0;
    for (let i = 0; i < this.#keys.length; i++) elements += ofKey(call, this.#keys.at(i), extentOf[id] === Extent.unknown ? Math.min(copies, 1) : copies);
    return elements;
  }
}

/** Whether a command, or all that it carries, takes a few steps in shards of small values. */
function takesFewSteps(call: Call): boolean {
  const { id } = call;
  if (id === execId ? (call.planWord(planWord.flags) & hasSlowPart) !== 0 : call.argc > plainArgcOf[id]!) return false;
  return call.spanBytes < largeWriteBytes && !meetsSlowValues(call);
}

function ofKey(call: Call, i: number, count: number): number {
  const keyspace = call.keyspaceOf(i);
  const { arena } = keyspace;
  const entry = call.findToWeigh(i);
  if (entry === 0 || isCold(arena, entry)) return 0;
  const due = (arena.i32[entry * 2]! & fieldExpiryFlag) === 0 ? 0 : keyspace.expiringKindOf(entry).dueCount(entry, call.nowMs + soonMs);
  // A command on whole values copies a string once.
  const isWholeString = extentOf[call.id] === Extent.all && typeOf(arena, entry) === ValueType.string;
  const copies = isWholeString ? Math.min(count, 1) : count;
  return due * removedElement + (copies === 0 ? 0 : (copies * elementBytesMax(keyspace, entry)) / copiedBytesPerElement);
}

/** Returns a bound on the bytes of a string, or of any element of a collection. It may be 0 for those that fit a page. */
function elementBytesMax(keyspace: Keyspace, entry: number): number {
  if (typeOf(keyspace.arena, entry) === ValueType.string) return keyspace.entryBytes(entry);
  const largestBytes = keyspace.arena.largestElementBytes;
  return largestBytes === 0 || keyspace.kindOf(entry).blockCount(entry) > measuredBlocks ? largestBytes : Math.min(largestBytes, keyspace.entryBytes(entry));
}

/** Commands copy nothing that is stored if they only add, ask for a size or a presence, or read single bits. SET copies only with an option. */
function copiesFromArgc(row: CommandRow): number {
  if ('extent' in row) return 0;
  if (row.keyUses !== undefined) return Math.abs(row.arity) + 1;
  const accesses = row.keys.some(({ flags }) => flags.includes('access'));
  const onlyAddsOrAsks = !accesses && (row.flags.includes('denyoom') || !row.flags.includes('write'));
  return onlyAddsOrAsks || 'leavesValues' in row || row.acl.includes('bitmap') ? never : 0;
}
