/**
 * Looks at the keys of commands before they are executed, on a shard that has values on disk. Values that the system has in its page cache keep
 * nobody waiting. Commands may turn out to need more than the keys that they name, as scripts do; such values are read in place.
 */
import { type Control, Setting } from '../channel/control.ts';
import { contextDb, firstCommandOf, runWord } from '../channel/records.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import type { ReadRequest } from '../cold/read-queue.ts';
import type { Call } from '../commands/call/call.ts';
import { leavesValues } from '../commands/table/command.ts';
import { flagsOf, singleKeyOf } from '../commands/table/table.ts';
import { isCold, readColdPlace } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { keysOf } from './call-keys.ts';
import type { Part } from './shard-queue.ts';

/** It takes as long to bring so many bytes back as to read an element (commands/call/extent.ts). */
const bytesPerElement = 16;

export class ColdKeys {
  readonly #call: Call;
  readonly #keyspace: Keyspace;
  readonly #files: ColdFiles;
  readonly #control: Control;
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  readonly #read: ReadRequest = { file: 0, offset: 0, length: 0, number: 0 };

  constructor(call: Call, keyspace: Keyspace, control: Control) {
    this.#call = call;
    this.#keyspace = keyspace;
    this.#files = keyspace.cold!;
    this.#control = control;
  }

  get hasValues(): boolean {
    return this.#files.valueCount > 0;
  }

  /** Notes whether the values of the next commands have been asked for before, so that to read them counts as no wait. */
  expect(isPrefetched: boolean): void {
    this.#files.isAskedFor = isPrefetched;
  }

  /** Returns what it takes to bring back the value of the command that the call points at, in elements. It is infinite if that may need the disk. */
  weigh(isPrefetched: boolean): number {
    const { id } = this.#call;
    if ((flagsOf[id]! & leavesValues) !== 0) return 0;
    // A command with other keys may need more than it names.
    if (singleKeyOf[id] === 0) return Infinity;
    if (!this.#findCold(singleKeyOf[id]!)) return 0;
    return isPrefetched || this.#isAtHand() ? this.#place.length / bytesPerElement : Infinity;
  }

  /** Has the values read that the commands of a run name and that only the disk has. The run's client waits for them (door/prefetch.ts). */
  fetch({ i32, u8, bytesOffset }: Part, run: number): void {
    const call = this.#call;
    call.db = contextDb(i32[run + runWord.context]!);
    for (let left = i32[run + runWord.commands]!, at = firstCommandOf(i32, run); left > 0; left--) {
      at = call.load(i32, at, u8, bytesOffset + i32[run + runWord.base]!);
      const keys = keysOf(call);
      for (let i = 0; i < keys.length; i++) this.#fetchKey(keys.at(i));
    }
  }

  #fetchKey(key: number): void {
    if (!this.#findCold(key) || this.#isAtHand()) return;
    const { pendingReads } = this.#control;
    const { connection } = this.#call;
    this.#files.locate(this.#place, this.#read);
    this.#read.number = connection;
    Atomics.add(pendingReads, connection, 1);
    // What the queue has no room for is read in place.
    if (!this.#files.ahead.ask(this.#read)) Atomics.sub(pendingReads, connection, 1);
  }

  /** Whether argument `key` is a key of this shard whose value is on disk. Its place is noted. */
  #findCold(key: number): boolean {
    const call = this.#call;
    const { arena, shard, shardCount } = this.#keyspace;
    const slot = call.slotOf(key);
    const entry = slot % shardCount === shard ? this.#keyspace.find(call.db, slot, call.bytes, call.offset(key), call.length(key)) : 0;
    if (entry === 0 || !isCold(arena, entry)) return false;
    readColdPlace(arena, entry, this.#place);
    return true;
  }

  #isAtHand(): boolean {
    return this.#control.settings[Setting.allCold] !== 1 && this.#files.isAtHand(this.#place);
  }
}
