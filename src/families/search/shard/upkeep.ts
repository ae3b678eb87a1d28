/**
 * Keeps a shard's indexes in line with the definitions and with the keys: applies changed keys, scans the keys that were there before an
 * index, works on vector graphs, and frees what was dropped. Each method does one small piece.
 * One key is indexed at a time, which takes many pieces if it is large.
 *
 * Scans and graphs pause while the process is above its goal (server/process-limit.ts). Further up, new keys are left
 * to a scan too, while changes and deletions of documents are still applied.
 */
import { copyOf } from '../../../base/copy-bytes.ts';
import type { ShardIndexesParts } from '../../../commands/call/indexes.ts';
import { keyLength, keyOffset } from '../../../keyspace/entry.ts';
import { slotCount } from '../../../keyspace/keyspace.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { AddressList } from '../../../structures/address-list.ts';
import { keyLengthOf, keyOffsetOf } from '../../../structures/keyed-record.ts';
import { scanEnd } from '../../../structures/scan-end.ts';
import { type IndexDefinition, indexesIn } from '../schema.ts';
import { DocumentWord, Fact } from './document.ts';
import { GraphKeeper, type GraphState, removeUnusedFiles } from './graph-keeper.ts';
import { Handover } from './handover.ts';
import { IndexCompaction } from './index-compaction.ts';
import { type IndexState, type Key, ShardIndex, spareBytes } from './shard-index.ts';
import type { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { VectorTools } from './vector-index.ts';

/** How far the scan for the keys that an index lacks has got. `keys` are those before `position` that are left; a character is a byte. */
interface Scan {
  slot: number;
  position: number;
  readonly keys: string[];
}

interface KeptState {
  readonly index: IndexState;
  readonly graphs: readonly GraphState[];
  readonly scan: Scan;
}

interface Kept {
  readonly index: ShardIndex;
  readonly graphs: readonly GraphKeeper[];
  readonly scan: Scan;
  /** The changed key up to which the index covers none, or 0. */
  passed: number;
}

/** The files of graphs stay so long after their index has gone, since applications drop an index and make it again. */
const unusedFilesMs = 60_000;
/** A change waits so long for a search, since beside one it costs more: the old document stays for a while, and its vectors are linked anew. */
const patienceMs = 10;
/** So many changed keys may wait beyond one for each key and each document. */
const spareChanges = 1000;

export class Upkeep {
  /** The time of the step in hand. */
  nowMs = 0;
  /** Whether something has changed that `leave` has not put into the arena. */
  hasState = false;
  readonly handover: Handover<KeptState>;
  readonly #entries = new AddressList();
  readonly #parts: ShardIndexesParts;
  readonly #source: Source;
  readonly #vectorTools: VectorTools;
  readonly #compaction: IndexCompaction;
  /** The rest of the work on the key that is being indexed. */
  #update: Steps | undefined;
  #updatedSlot = 0;
  #updated: readonly ShardIndex[] = [];
  #stored: unknown;
  /** Indexes that are being built take turns, and so do those that questions wait for. */
  #turn = 0;
  #definitions: readonly IndexDefinition[] = [];
  #kept: Kept[] = [];
  #awaited: Kept | undefined;
  readonly #dropped: { readonly index: ShardIndex; readonly freeing: Steps }[] = [];
  #tidyAtMs = Infinity;
  /** The memory of the records of changed keys that have been applied. */
  #appliedBytes = 0;
  /** Whether the process was above its goal when the step began, and whether half of its reserve was used. */
  #isShort = false;
  #isFull = false;

  constructor(parts: ShardIndexesParts, source: Source) {
    this.#parts = parts;
    this.#source = source;
    this.handover = new Handover(parts.keyspace.arena);
    this.#vectorTools = new VectorTools(parts.keyspace.arena);
    this.#compaction = new IndexCompaction(parts);
  }

  /** Whether a key is half indexed, so that no index can be read. */
  get isUpdating(): boolean {
    return this.#update !== undefined;
  }

  /** Whether the build of an index waits for memory. */
  isPaused(index: ShardIndex): boolean {
    return this.#isShort && index.scannedShare < 1;
  }

  /** Whether the searches of an index have to pause. */
  isChanging(index: ShardIndex): boolean {
    return this.isUpdating && this.#updated.includes(index);
  }

  /** Counts time for the indexes that were last worked on. */
  charge(spentMs: number): void {
    for (const index of this.#updated) index.indexingMs += spentMs / this.#updated.length;
  }

  /** Whether the key of a document that a search sees still holds what the document says. */
  isUnchanged(index: ShardIndex, document: number): boolean {
    const { documents, readers } = index;
    return index.isKept && !readers.removed.has(document) && documents.fact(document, Fact.expiresMs) > this.nowMs
      && !this.#parts.keyspace.changedKeys.has(documents.arena.u8, documents.keyOffset(document), documents.keyLength(document));
  }

  indexNamed(name: string): ShardIndex | undefined {
    return this.#keptNamed(name)?.index;
  }

  /** Whether keys of an index may wait that had changed when a ticket was the last. The one that has been taken last may still be being indexed. */
  isBehind(name: string, ticket: number): boolean {
    const { changedKeys } = this.#parts.keyspace;
    const kept = this.#keptNamed(name);
    const next = kept === undefined ? 0 : changedKeys.behind(kept.passed);
    return next !== 0 && !changedKeys.cameAfter(next, ticket);
  }

  /** Has the changed keys of one of these indexes come before all others in this step. */
  prefer(names: readonly string[]): void {
    this.#awaited = names.length === 0 ? undefined : this.#keptNamed(names[this.#turn % names.length]!);
  }

  /** Whether an index still has a key as the document with this serial number, and the key has not changed since. In doubt it has. */
  isCurrent(index: ShardIndex, { slot, bytes, offset, length }: Key, serial: number): boolean {
    if (!index.isKept || (this.isUpdating && this.#updatedSlot === slot)) return false;
    const document = this.#parts.keyspace.changedKeys.has(bytes, offset, length) ? 0 : index.find(bytes, offset, length);
    return document !== 0 && index.documents.fact(document, Fact.serial) === serial && index.documents.fact(document, Fact.expiresMs) > this.nowMs;
  }

  /** Returns an index, empty without `state`, which whoever asks for it has to keep up and to free. Throws ArenaFullError. */
  newIndex(definition: IndexDefinition, state?: IndexState): ShardIndex {
    return new ShardIndex(definition, { ...this.#parts, source: this.#source, vectorTools: this.#vectorTools }, state);
  }

  /** Makes and drops indexes as the definitions say, and begins them anew if any key may have changed. */
  follow(): void {
    const { keyspace, control, clock } = this.#parts;
    const stored = control.definitions.all;
    if (!this.handover.isCurrent) this.#takeOver();
    this.#turn++;
    this.#isShort = control.memory.process.exceeds('goalBytes');
    this.#isFull = this.#isShort && control.memory.process.exceeds('criticalBytes');
    const isOutdated = keyspace.changedKeys.takeAll();
    if (clock.uptimeMs() > this.#tidyAtMs) {
      this.#tidyAtMs = Infinity;
      removeUnusedFiles(this.#parts, this.#kept.flatMap(({ graphs }) => graphs));
    }
    if (stored === this.#stored && !isOutdated && this.#definitions.length === this.#kept.length) return;
    const definitions = indexesIn(stored);
    const before = new Map(this.#kept.map((kept) => [kept.index.definition.id, kept]));
    this.#kept = definitions.flatMap((definition) => {
      const old = before.get(definition.id);
      if (old === undefined || isOutdated) return this.#make(definition, old === undefined && definition.options.includes('SKIPINITIALSCAN'));
      before.delete(definition.id);
      old.index.adopt(definition);
      return old;
    });
    for (const { index, graphs } of before.values()) {
      for (const graph of graphs) graph.close();
      index.isKept = false;
      this.#dropped.push({ index, freeing: index.free() });
    }
    this.hasState = true;
    this.#stored = stored;
    this.#definitions = definitions;
    this.#tidyAtMs = clock.uptimeMs() + unusedFilesMs;
  }

  /** Lets other workers go on with the indexes, unless some work is half done. */
  leave(): void {
    const kept = this.#kept;
    if (!this.hasState || this.isUpdating || this.#dropped.length > 0) return;
    if (kept.some(({ index, graphs }) => index.hasLeftovers || graphs.some(({ isAtFile }) => isAtFile))) return;
    const states = kept.map(({ index, graphs, scan }) => ({ index: index.state, graphs: graphs.map(({ state }) => state), scan }));
    this.hasState = !this.handover.leave(kept.map(({ index }) => index.definition), states);
  }

  /** Goes on with the key that is being indexed. Returns false if there is none. */
  resume(): boolean {
    if (this.#update === undefined) return false;
    if (this.#update.next().done === true) this.#update = undefined;
    return true;
  }

  /** Applies the oldest changed key, of the preferred index if there is one. Returns false if there is none, or it waits for a search that has just begun. */
  applyChange(): boolean {
    if (this.resume()) return true;
    const { arena, changedKeys } = this.#parts.keyspace;
    const awaited = this.#awaited;
    const previous = awaited?.passed ?? 0;
    const record = changedKeys.behind(previous);
    if (record === 0) return false;
    const key = { slot: changedKeys.slotOf(record), bytes: arena.u8, offset: keyOffsetOf(arena.i32, record), length: keyLengthOf(arena.i32, record) };
    if (awaited?.index.covers(key) === false) {
      awaited.passed = record;
      return true;
    }
    const indexes = this.#kept.map(({ index }) => index).filter((index) => index.covers(key));
    if (indexes.some((index) => this.#isHeld(index))) return false;
    this.#begin(this.#isFull ? this.#leaveToScans(indexes, key) : indexes, key, changedKeys.orderOf(record));
    // The key is noted again if it changes while it is being indexed.
    const { usedBytes } = arena;
    changedKeys.removeBehind(previous);
    this.#appliedBytes += usedBytes - arena.usedBytes;
    for (const kept of this.#kept) if (kept.passed === record) kept.passed = previous;
    return true;
  }

  /** Takes out a key or a field that has expired, without waiting until the shard removes it, or what searches no longer see, or else goes on with a scan. Returns false if there is nothing to do. */
  catchUp(): boolean {
    if (this.resume()) return true;
    for (const { index } of this.#kept) {
      this.#update = index.purge();
      if (this.#update !== undefined) {
        this.#updated = [index];
        return true;
      }
      const document = this.#isHeld(index) ? 0 : index.expiredBy(this.nowMs);
      if (document === 0) continue;
      const { documents } = index;
      const key = { slot: documents.word(document, DocumentWord.slot), bytes: documents.arena.u8, offset: documents.keyOffset(document), length: documents.keyLength(document) };
      return this.#begin([index], key, documents.fact(document, Fact.age));
    }
    for (let i = 0; i < this.#kept.length && !this.#isShort; i++) {
      const { index, scan } = this.#kept[(this.#turn + i) % this.#kept.length]!;
      if (index.scannedShare === 1) continue;
      const key = this.#nextLacking(index, scan);
      return key === undefined || this.#begin([index], key, 0);
    }
    return false;
  }

  /** Does work that no search waits for. Returns false if there is none. To link a vector takes as long as to index dozens of keys, so those come first. */
  tidy(hasKeysToIndex: boolean): boolean {
    if (this.isUpdating) return false;
    if (this.#freeDropped()) return true;
    const work = (kept: Kept): boolean => this.#mayWorkOnGraphs(kept) && kept.graphs.some((graph) => graph.work());
    if (!hasKeysToIndex && !this.#isShort && this.#kept.some(work)) return true;
    this.#compaction.consider(() => this.#kept.map(({ index }) => index));
    return this.#compaction.work((index) => this.#mayMove(index));
  }

  /** Within a step this changes as the memory of the indexes does. */
  get levelBytes(): number {
    return this.#parts.keyspace.arena.usedBytes + this.#appliedBytes;
  }

  /** Whether keys come and go faster than they are applied, so that their list would grow without end. */
  get hasTooManyChanges(): boolean {
    const { keyspace } = this.#parts;
    const excess = keyspace.changedKeys.count - keyspace.keyCount(0) - spareChanges;
    return excess > 0 && excess > this.#kept.reduce((sum, { index }) => sum + index.documentCount, 0);
  }

  /** Whether there are dropped indexes, or graphs with more removed nodes than others. */
  get hasGarbage(): boolean {
    return this.#dropped.length > 0 || this.#kept.some(({ graphs }) => graphs.some((graph) => graph.isMostlyRemoved));
  }

  /** Frees a piece of that. Returns false if no more can be freed in this step. */
  freeGarbage(): boolean {
    if (this.isUpdating) return false;
    if (this.#freeDropped()) return true;
    for (const kept of this.#kept) {
      const graph = kept.graphs.find(({ isMostlyRemoved }) => isMostlyRemoved);
      // A graph's file has to be finished first, and gets one piece of each step.
      if (graph !== undefined && this.#mayWorkOnGraphs(kept) && graph.work() && !graph.isAtFile) return true;
    }
    return false;
  }

  /** Has the indexes that lack an existing key scan anew, and returns the others. */
  #leaveToScans(indexes: readonly ShardIndex[], { slot, bytes, offset, length }: Key): readonly ShardIndex[] {
    if (this.#parts.keyspace.find(0, slot, bytes, offset, length) === 0) return indexes;
    const lacking = indexes.filter((index) => index.find(bytes, offset, length) === 0);
    for (const { index, scan } of this.#kept) {
      if (!lacking.includes(index)) continue;
      index.scannedShare = 0;
      Object.assign(scan, { slot: -1, position: scanEnd, keys: [] });
    }
    return indexes.filter((index) => !lacking.includes(index));
  }

  #freeDropped(): boolean {
    const dropped = this.#dropped.findIndex(({ index }) => index.readers.isEmpty);
    if (dropped >= 0 && this.#dropped[dropped]!.freeing.next().done === true) this.#dropped.splice(dropped, 1);
    return dropped >= 0;
  }

  #mayWorkOnGraphs({ index, graphs }: Kept): boolean {
    return index.readers.isEmpty && index.scannedShare === 1 && graphs.length > 0 && this.#hasRoom();
  }

  /** Searches and the work on a graph's file hold addresses. */
  #mayMove(index: ShardIndex): boolean {
    const { graphs } = this.#kept.find((kept) => kept.index === index)!;
    return index.readers.isEmpty && !index.hasLeftovers && !graphs.some(({ isAtFile }) => isAtFile) && this.#hasRoom();
  }

  #keptNamed(name: string): Kept | undefined {
    return this.#kept.find(({ index }) => index.definition.name === name);
  }

  #isHeld({ readers }: ShardIndex): boolean {
    return !readers.isEmpty && this.#parts.clock.uptimeMs() < readers.lastBeganMs + patienceMs;
  }

  #begin(indexes: readonly ShardIndex[], key: Key, age: number): true {
    this.#updated = indexes;
    this.#updatedSlot = key.slot;
    this.#update = indexes.length === 1 ? indexes[0]!.update(detached(key), this.nowMs, age) : updateAll(indexes, detached(key), this.nowMs, age);
    this.resume();
    return true;
  }

  /** Returns no index if the arena is full. It is tried again in the next step. */
  #make(definition: IndexDefinition, skipsScan: boolean): Kept[] {
    if (!this.#hasRoom()) return [];
    const kept = this.#keep(definition);
    if (skipsScan) kept.index.scannedShare = 1;
    return [kept];
  }

  /** Goes on from where another worker has left the indexes. */
  #takeOver(): void {
    for (const { index } of this.#kept) index.isKept = false;
    this.#kept = this.handover.take().map(([definition, state]) => this.#keep(definition, state));
    this.#stored = undefined;
  }

  #keep(definition: IndexDefinition, state?: KeptState): Kept {
    const index = this.newIndex(definition, state?.index);
    const graphs = index.columns.flatMap(({ vectors }) => (vectors !== undefined && vectors.field.algorithm !== 'FLAT' ? vectors : []))
      .map((vectors, i) => new GraphKeeper(vectors, this.#parts, state?.graphs[i]));
    return { index, graphs, scan: state?.scan ?? { slot: -1, position: scanEnd, keys: [] }, passed: 0 };
  }

  #hasRoom(): boolean {
    const { arena } = this.#parts.keyspace;
    return arena.hasRoom(spareBytes);
  }

  /** Goes on with a scan, and may return a key. One that changes meanwhile is applied like any other, so those that the index has are passed over. */
  #nextLacking(index: ShardIndex, scan: Scan): Key | undefined {
    const { keyspace } = this.#parts;
    if (scan.keys.length > 0) {
      const bytes = Buffer.from(scan.keys.shift()!, 'latin1');
      return index.find(bytes, 0, bytes.length) === 0 ? { slot: scan.slot, bytes, offset: 0, length: bytes.length } : undefined;
    }
    if (scan.position >= scanEnd) {
      scan.slot = keyspace.nextUsedSlot(0, scan.slot + 1);
      scan.position = 0;
      index.scannedShare = scan.slot < 0 ? 1 : scan.slot / slotCount;
      if (scan.slot < 0) return undefined;
    }
    const [entries, { arena }] = [this.#entries, keyspace];
    entries.clear();
    scan.position = keyspace.scanSlot(0, scan.slot, scan.position, entries);
    for (let i = 0; i < entries.length; i++) {
      const key = { slot: scan.slot, bytes: arena.u8, offset: keyOffset(arena, entries.at(i)), length: keyLength(arena, entries.at(i)) };
      if (index.covers(key)) scan.keys.push(latin1(key.bytes, key.offset, key.length));
    }
    return undefined;
  }
}

function* updateAll(indexes: readonly ShardIndex[], key: Key, nowMs: number, age: number): Steps {
  for (const index of indexes) yield* index.update(key, nowMs, age);
}

function detached({ slot, bytes, offset, length }: Key): Key {
  return { slot, bytes: copyOf(bytes, offset, offset + length), offset: 0, length };
}
