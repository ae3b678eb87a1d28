/**
 * Looks at the keys of commands before they are executed, on a shard that has values on disk. Values that the system has in its page cache keep
 * nobody waiting. Commands may turn out to need more than the keys that they name, as scripts do; such values are read in place.
 */
import { contextDb, firstCommandOf, runWord } from '../channel/records.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import type { ReadRequest } from '../cold/read-queue.ts';
import type { Call } from '../commands/call/call.ts';
import { readColdPlace } from '../keyspace/entry.ts';
import { keysOf } from '../commands/call/call-keys.ts';
import { needsDisk } from './cold-work.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Part } from './shard-queue.ts';

export class ColdKeys {
  readonly #call: Call;
  readonly #shard: ShardParts;
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  readonly #read: ReadRequest = { file: 0, offset: 0, length: 0, number: 0 };

  constructor(call: Call, shard: ShardParts) {
    this.#call = call;
    this.#shard = shard;
  }

  /** Notes whether the values of the next commands have been asked for before, so that to read them counts as no wait. */
  expect(isPrefetched: boolean): void {
    const held = this.#call.heldKeyspaces();
    for (let i = 0; i < held.length; i++) held[i]!.cold!.isAskedFor = isPrefetched;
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
    const call = this.#call;
    const { control, keyspaces, index } = this.#shard;
    const keyspace = keyspaces[index]!;
    const slot = call.slotOf(key);
    const entry = slot % keyspaces.length === index ? keyspace.find(call.db, slot, call.bytes, call.offset(key), call.length(key)) : 0;
    if (!needsDisk(control, keyspace, entry)) return;
    keyspace.cold!.locate(readColdPlace(keyspace.arena, entry, this.#place), this.#read);
    this.#read.number = call.connection;
    Atomics.add(control.pendingReads, call.connection, 1);
    // What the queue has no room for is read in place.
    if (!keyspace.cold!.ahead.ask(this.#read)) Atomics.sub(control.pendingReads, call.connection, 1);
  }
}
