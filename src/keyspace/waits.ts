/**
 * Clients whose commands wait for keys (BLPOP and its kind), in the shard's memory, so that whoever holds the shard can serve
 * them. Those who wait for one key stand in a line, first come first. Lines whose key may have become ready stand in a queue,
 * and so do lines that are empty: whoever serves takes them from there (shard/waiters.ts). A wait keeps the command as it is to
 * be executed then, about that one key. While nobody waits there is no table, and a writer asks for nothing.
 *
 * Waits of one kind, such as those of a stream's group, stand together in their line. If the key has nothing for one,
 * the rest of its kind is skipped. A kind's record is a line in the table, with the complement of its real line as
 * database.
 *
 *   root words    the table (as many chains of lines by key, then as many of waits by client); the first and last line
 *                 of the queue; the numbers of waits, of chains of a kind, of lines, of those with `anyChange`, and of
 *                 waits whose clients also wait in other shards
 *   line          LineWord, then the key
 *   wait          WaitWord, then a pair of offset in the wait and length for each argument, then their bytes
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { compareBytes } from '../base/compare-bytes.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { rootWord } from '../memory/root-words.ts';
import { LineWord, type Name, type NewKind, type NewWait, WaitWord, type WordSource } from './wait-records.ts';

const tableWord = rootWord('waitTable');
const countWord = rootWord('waitCount');
const chainsWord = rootWord('waitChains');
const firstReadyWord = rootWord('waitFirstReady');
const lastReadyWord = rootWord('waitLastReady');
const linesWord = rootWord('waitLines');
const anyChangeLinesWord = rootWord('waitAnyChangeLines');
const spanningWord = rootWord('waitSpanning');
const leastChains = 16;
const queueEnd = -1;

/** Numbers the lines that this thread puts into queues. A suspended script takes the count along to its worker. */
export const readyLines = { count: 0 };

export class Waits {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  get count(): number {
    return this.#arena.i32[this.#arena.rootIndex + countWord]!;
  }

  /** The number of keys that somebody waits for. */
  get lineCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + linesWord]!;
  }

  /** The number of keys of which somebody has to know if they are gone. */
  get anyChangeLineCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + anyChangeLinesWord]!;
  }

  /** The number of waits whose clients also wait in other shards. Any thread may ask. */
  get spanningCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + spanningWord]!;
  }

  /** Whether a line is in the queue. */
  get hasReady(): boolean {
    return this.#arena.i32[this.#arena.rootIndex + firstReadyWord]! !== 0;
  }

  /** Puts a client at the end of the line of a key, which is argument `key` of `wait.from`. Throws ArenaFullError. */
  add(db: number, hash: number, key: number, wait: NewWait): void {
    this.#makeRoom();
    const { words, from } = wait;
    const line = this.find(db, hash, from.bytes, from.offset(key), from.length(key)) || this.#openLine(db, hash, from, key);
    const newest = this.#arena.i32[line * 2 + LineWord.newest]!;
    // A command may name a key twice.
    if (
      newest !== 0 &&
      this.word(newest, WaitWord.client) === wait.client &&
      this.word(newest, WaitWord.claim) === wait.claim
    )
      return;
    let bytes = 0;
    for (const word of words) bytes += typeof word === 'number' ? from.length(word) : word.length;
    const added = this.#arena.tryAlloc((WaitWord.args + words.length * 2) * 4 + bytes, Purpose.index);
    if (added === 0) {
      this.markReady(line);
      this.#arena.alloc(bytes, Purpose.index);
    }
    this.#write(added, wait);
    this.#insert(line, added, wait.kind === undefined ? 0 : this.#kindIn(line, wait.kind));
    this.#linkToClient(added);
    this.#arena.i32[this.#arena.rootIndex + countWord]! += 1;
    this.#arena.i32[this.#arena.rootIndex + spanningWord]! += Number(wait.spans);
  }

  /** Returns the line of a key, or 0. */
  find(db: number, hash: number, key: Uint8Array, offset: number, length: number): number {
    const { i32, u8, rootIndex } = this.#arena;
    if (i32[rootIndex + chainsWord] === 0) return 0;
    for (let line = i32[this.#chainOfKey(hash)]!; line !== 0; line = i32[line * 2 + LineWord.next]!) {
      const at = line * 2;
      if (i32[at + LineWord.hash] === hash && i32[at + LineWord.db] === db &&
        compareBytes(u8, this.keyOffset(line), i32[at + LineWord.keyBytes]!, key, offset, length) === 0) return line;
    }
    return 0;
  }

  // The queue.

  markReady(line: number): void {
    const { i32, rootIndex } = this.#arena;
    if (i32[line * 2 + LineWord.nextReady] !== 0) return;
    i32[line * 2 + LineWord.nextReady] = queueEnd;
    i32[line * 2 + LineWord.readyNumber] = readyLines.count = (readyLines.count + 1) | 0;
    const last = i32[rootIndex + lastReadyWord]!;
    i32[last === 0 ? rootIndex + firstReadyWord : last * 2 + LineWord.nextReady] = line;
    i32[rootIndex + lastReadyWord] = line;
  }

  /** Whether the first line of the queue has become ready before that of another shard. Neither queue is empty. */
  isReadyBefore(other: Waits): boolean {
    return ((this.#firstReadyNumber() - other.#firstReadyNumber()) | 0) < 0;
  }

  #firstReadyNumber(): number {
    const { i32, rootIndex } = this.#arena;
    return i32[i32[rootIndex + firstReadyWord]! * 2 + LineWord.readyNumber]!;
  }

  /** Returns the waits of a client whose lines are in the queue. */
  readyWaitsOf(client: number): number[] {
    return this.hasReady ? this.#waitsOf(client).filter((wait) => this.#arena.i32[this.word(wait, WaitWord.line) * 2 + LineWord.nextReady] !== 0) : [];
  }

  markAllReady(): void {
    for (const line of this.#chained(0, LineWord.next)) if (this.databaseOf(line) >= 0) this.markReady(line);
  }

  /** Takes the first line out of the queue, and returns 0 if there is none. The caller closes a line that is empty. */
  takeReady(): number {
    const { i32, rootIndex } = this.#arena;
    const line = i32[rootIndex + firstReadyWord]!;
    if (line === 0) return 0;
    const next = i32[line * 2 + LineWord.nextReady]!;
    i32[line * 2 + LineWord.nextReady] = 0;
    i32[rootIndex + firstReadyWord] = next === queueEnd ? 0 : next;
    if (next === queueEnd) i32[rootIndex + lastReadyWord] = 0;
    return line;
  }

  /** Gives back a line that is empty and not in the queue, and the table with the last. */
  close(line: number): void {
    const { i32, rootIndex } = this.#arena;
    this.#freeRecord(line);
    i32[rootIndex + linesWord]! -= 1;
    if (this.count > 0 || this.hasReady) return;
    this.#arena.free(i32[rootIndex + tableWord]!, Purpose.index);
    i32[rootIndex + tableWord] = 0;
    i32[rootIndex + chainsWord] = 0;
  }

  // A line, and who stands in it.

  databaseOf(line: number): number {
    return this.#arena.i32[line * 2 + LineWord.db]!;
  }

  /** The offset of the line's key in the arena's bytes. */
  keyOffset(line: number): number {
    return (line * 2 + LineWord.key) * 4;
  }

  keyBytes(line: number): number {
    return this.#arena.i32[line * 2 + LineWord.keyBytes]!;
  }

  /** Whether somebody has to know of changes that leave no such key. */
  wantsAnyChange(line: number): boolean {
    return this.#arena.i32[line * 2 + LineWord.anyChange]! !== 0;
  }

  first(line: number): number {
    return this.#arena.i32[line * 2 + LineWord.first]!;
  }

  /** Returns the next wait in the line that is not of the same kind, or 0. */
  nextOfOtherKind(wait: number): number {
    const kind = this.word(wait, WaitWord.kind);
    return this.word(kind === 0 ? wait : this.#arena.i32[kind * 2 + LineWord.last]!, WaitWord.next);
  }

  /** Returns one of the words of a wait, which WaitWord names. */
  word(wait: number, word: number): number {
    return this.#arena.i32[wait * 2 + word]!;
  }

  /** Returns the bytes of a wait. The offsets of its arguments count from there: those in the arena need over 32 bits. */
  bytesOf(wait: number): Uint8Array {
    return this.#arena.u8.subarray(wait * 8, wait * 8 + this.#arena.capacityBytes(wait));
  }

  /** Copies those bytes to `target` or a longer array, and returns that. Executing on a new view takes microseconds. */
  copyTo(target: Uint8Array, wait: number): Uint8Array {
    const length = this.#arena.capacityBytes(wait);
    const bytes = length <= target.length ? target : new Uint8Array(length);
    copyBytes(bytes, 0, this.#arena.u8, wait * 8, length);
    return bytes;
  }

  setCalled(wait: number): void {
    this.#arena.i32[wait * 2 + WaitWord.called] = 1;
  }

  /**
   * Ends the waits of a client whose claims `isOver` tells to be over. The lines of all its waits are put into the queue: others
   * may be next there.
   */
  settle(client: number, isOver: (claim: number) => boolean): void {
    const { i32 } = this.#arena;
    for (const wait of this.#waitsOf(client)) {
      this.markReady(i32[wait * 2 + WaitWord.line]!);
      i32[wait * 2 + WaitWord.called] = 0;
      if (isOver(i32[wait * 2 + WaitWord.claim]!)) this.remove(wait);
    }
  }

  /** Ends all waits of a client. */
  release(client: number): void {
    for (const wait of this.#waitsOf(client)) this.remove(wait);
  }

  /** The same for a thread that serves nobody here. Lines that become empty are closed, unless somebody has to see to the queue anyway. */
  releaseAndClose(client: number): void {
    const wasReady = this.hasReady;
    this.release(client);
    if (!wasReady) while (this.hasReady) this.close(this.takeReady());
  }

  remove(wait: number): void {
    const { i32, rootIndex } = this.#arena;
    const at = wait * 2;
    const line = i32[at + WaitWord.line]!;
    const [previous, next] = [i32[at + WaitWord.previous]!, i32[at + WaitWord.next]!];
    i32[previous === 0 ? line * 2 + LineWord.first : previous * 2 + WaitWord.next] = next;
    i32[next === 0 ? line * 2 + LineWord.last : next * 2 + WaitWord.previous] = previous;
    if (i32[line * 2 + LineWord.newest] === wait) i32[line * 2 + LineWord.newest] = 0;
    const kind = i32[at + WaitWord.kind]!;
    if (kind !== 0 && i32[kind * 2 + LineWord.last] === wait) {
      if (previous !== 0 && this.word(previous, WaitWord.kind) === kind) i32[kind * 2 + LineWord.last] = previous;
      else this.#freeRecord(kind);
    }
    this.#countAnyChange(line, -i32[at + WaitWord.anyChange]!);
    let from = this.#chainOfClient(i32[at + WaitWord.client]!);
    while (i32[from] !== wait) from = i32[from]! * 2 + WaitWord.nextOfClient;
    i32[from] = i32[at + WaitWord.nextOfClient]!;
    i32[rootIndex + spanningWord]! -= i32[at + WaitWord.spans]!;
    this.#arena.free(wait, Purpose.index);
    i32[rootIndex + countWord]! -= 1;
    if (this.first(line) === 0) this.markReady(line);
  }

  #openLine(db: number, hash: number, from: WordSource, key: number): number {
    const length = from.length(key);
    const line = this.#arena.alloc(LineWord.key * 4 + length, Purpose.index);
    this.#arena.i32[this.#arena.rootIndex + linesWord]! += 1;
    return this.#addRecord(line, db, hash, { bytes: from.bytes, offset: from.offset(key), length });
  }

  /** Returns the record of the kind that a new wait joins. It is 0 if the wait has to stand alone. */
  #kindIn(line: number, kind: NewKind): number {
    const { i32 } = this.#arena;
    const hash = kind.hash ^ i32[line * 2 + LineWord.hash]!;
    const known = this.find(~line, hash, kind.bytes, kind.offset, kind.length);
    if (known !== 0)
      return kind.keepsOrder && i32[known * 2 + LineWord.last] !== i32[line * 2 + LineWord.last] ? 0 : known;
    const record = this.#arena.tryAlloc(LineWord.key * 4 + kind.length, Purpose.index);
    return record === 0 ? 0 : this.#addRecord(record, ~line, hash, kind);
  }

  #addRecord(line: number, db: number, hash: number, { bytes, offset, length }: Name): number {
    const { i32, u8 } = this.#arena;
    i32.fill(0, line * 2, line * 2 + LineWord.key);
    i32[line * 2 + LineWord.hash] = hash;
    i32[line * 2 + LineWord.db] = db;
    i32[line * 2 + LineWord.keyBytes] = length;
    copyBytes(u8, this.keyOffset(line), bytes, offset, length);
    this.#linkToKey(line);
    return line;
  }

  #freeRecord(line: number): void {
    const { i32 } = this.#arena;
    let from = this.#chainOfKey(i32[line * 2 + LineWord.hash]!);
    while (i32[from] !== line) from = i32[from]! * 2 + LineWord.next;
    i32[from] = i32[line * 2 + LineWord.next]!;
    this.#arena.free(line, Purpose.index);
  }

  #write(wait: number, { client, claim, run, context, type, target, anyChange, rank, spans, id, words, from }: NewWait): void {
    const { i32, u8 } = this.#arena;
    const at = wait * 2;
    i32[at + WaitWord.client] = client;
    i32[at + WaitWord.claim] = claim;
    i32[at + WaitWord.run] = run;
    i32[at + WaitWord.context] = context;
    i32[at + WaitWord.type] = type;
    i32[at + WaitWord.target] = target;
    i32[at + WaitWord.anyChange] = anyChange ? 1 : 0;
    i32[at + WaitWord.called] = 0;
    i32[at + WaitWord.rank] = rank;
    i32[at + WaitWord.spans] = spans ? 1 : 0;
    i32[at + WaitWord.id] = id;
    i32[at + WaitWord.argc] = words.length;
    let offset = (WaitWord.args + words.length * 2) * 4;
    for (let i = 0; i < words.length; i++) {
      const word = words[i]!;
      const length = typeof word === 'number' ? from.length(word) : word.length;
      i32[at + WaitWord.args + i * 2] = offset;
      i32[at + WaitWord.args + i * 2 + 1] = length;
      if (typeof word === 'number') copyBytes(u8, wait * 8 + offset, from.bytes, from.offset(word), length);
      else copyBytes(u8, wait * 8 + offset, word, 0, length);
      offset += length;
    }
  }

  /** Puts a wait behind the last of its kind, or else at the end of the line. */
  #insert(line: number, wait: number, kind: number): void {
    const { i32 } = this.#arena;
    const last = (kind !== 0 && i32[kind * 2 + LineWord.last]!) || i32[line * 2 + LineWord.last]!;
    const next = last === 0 ? 0 : this.word(last, WaitWord.next);
    i32[wait * 2 + WaitWord.kind] = kind;
    i32[wait * 2 + WaitWord.line] = line;
    i32[wait * 2 + WaitWord.previous] = last;
    i32[wait * 2 + WaitWord.next] = next;
    i32[last === 0 ? line * 2 + LineWord.first : last * 2 + WaitWord.next] = wait;
    i32[next === 0 ? line * 2 + LineWord.last : next * 2 + WaitWord.previous] = wait;
    i32[line * 2 + LineWord.newest] = wait;
    if (kind !== 0) i32[kind * 2 + LineWord.last] = wait;
    this.#countAnyChange(line, i32[wait * 2 + WaitWord.anyChange]!);
  }

  #countAnyChange(line: number, change: number): void {
    const { i32, rootIndex } = this.#arena;
    const before = i32[line * 2 + LineWord.anyChange]!;
    i32[line * 2 + LineWord.anyChange] = before + change;
    i32[rootIndex + anyChangeLinesWord]! += Math.sign(before + change) - Math.sign(before);
  }

  // The table.

  #linkToKey(line: number): void {
    this.#link(line, LineWord.next, this.#chainOfKey(this.#arena.i32[line * 2 + LineWord.hash]!));
  }

  #linkToClient(wait: number): void {
    this.#link(wait, WaitWord.nextOfClient, this.#chainOfClient(this.word(wait, WaitWord.client)));
  }

  #link(block: number, nextWord: number, chain: number): void {
    const { i32 } = this.#arena;
    i32[block * 2 + nextWord] = i32[chain]!;
    i32[chain] = block;
  }

  /** Returns the Int32 index of the first link of a chain. */
  #chainOfKey(hash: number): number {
    const { i32, rootIndex } = this.#arena;
    return i32[rootIndex + tableWord]! * 2 + (hash & (i32[rootIndex + chainsWord]! - 1));
  }

  #chainOfClient(client: number): number {
    const { i32, rootIndex } = this.#arena;
    const chains = i32[rootIndex + chainsWord]!;
    return i32[rootIndex + tableWord]! * 2 + chains + (client & (chains - 1));
  }

  #waitsOf(client: number): number[] {
    const found: number[] = [];
    if (this.count === 0) return found;
    const { i32 } = this.#arena;
    for (let wait = i32[this.#chainOfClient(client)]!; wait !== 0; wait = i32[wait * 2 + WaitWord.nextOfClient]!) {
      if (i32[wait * 2 + WaitWord.client] === client) found.push(wait);
    }
    return found;
  }

  /** Returns all that is in the chains from number `first` on, as many as there are of a kind. */
  #chained(first: number, nextWord: number): number[] {
    const { i32, rootIndex } = this.#arena;
    const found: number[] = [];
    const chains = i32[rootIndex + chainsWord]!;
    for (let chain = 0, at = i32[rootIndex + tableWord]! * 2 + first; chain < chains; chain++, at++) {
      for (let block = i32[at]!; block !== 0; block = i32[block * 2 + nextWord]!) found.push(block);
    }
    return found;
  }

  /** Doubles the chains when there are as many waits. */
  #makeRoom(): void {
    const { rootIndex } = this.#arena;
    const before = this.#arena.i32[rootIndex + chainsWord]!;
    if (before > 0 && this.count < before) return;
    const chains = Math.max(leastChains, before * 2);
    const table = this.#arena.alloc(chains * 8, Purpose.index);
    const lines = this.#chained(0, LineWord.next);
    const waits = this.#chained(before, WaitWord.nextOfClient);
    const { i32 } = this.#arena;
    if (before > 0) this.#arena.free(i32[rootIndex + tableWord]!, Purpose.index);
    i32.fill(0, table * 2, table * 2 + chains * 2);
    i32[rootIndex + tableWord] = table;
    i32[rootIndex + chainsWord] = chains;
    // Each chain keeps its order: what was linked last comes first.
    for (const line of lines.toReversed()) this.#linkToKey(line);
    for (const wait of waits.toReversed()) this.#linkToClient(wait);
  }
}
