/** The shards and slots in which the keys of the command in hand live. One object serves all commands, and is refilled without allocating. */
import { keySlot } from '../../base/crc16.ts';
import { empty } from '../../base/empty.ts';
import { findKeys, KeyList } from '../../commands/table/keys.ts';
import { knownArgumentsMax } from '../../keyspace/keys-ahead.ts';
import type { Request } from '../../protocol/request.ts';

export class KeyHomes {
  readonly keys = new KeyList();
  /** The shards that have keys, each once, that of the first key first. */
  readonly shards: number[] = [];
  /** The first key's slot; 0 without keys. */
  slot = 0;
  /** Whether there are keys of other slots. */
  isCrossed = false;
  readonly #slots = new Int32Array(knownArgumentsMax);
  /** The index of each shard in `shards`, if it is there. */
  readonly #indexOf = new Uint8Array(256);

  find(request: Request, shardCount: number): void {
    const { keys } = this;
    this.clear();
    findKeys(request, keys);
    const slots = (request.keySlots ??= this.#slots);
    for (let i = 0; i < keys.length; i++) {
      const key = keys.at(i);
      const slot = keySlot(request.bytes, request.offset(key), request.length(key));
      if (key < knownArgumentsMax) slots[key] = slot;
      if (i === 0) this.slot = slot;
      else if (slot !== this.slot) this.isCrossed = true;
      this.add(shardCount === 1 ? 0 : slot % shardCount);
    }
  }

  clear(): void {
    this.slot = 0;
    this.isCrossed = false;
    this.keys.length = 0;
    empty(this.shards);
  }

  add(shard: number): void {
    const at = this.#indexOf[shard]!;
    if (at >= this.shards.length || this.shards[at] !== shard) this.#indexOf[shard] = this.shards.push(shard) - 1;
  }

  addAll(shards: readonly number[]): void {
    for (let i = 0; i < shards.length; i++) this.add(shards[i]!);
  }

  /** Adds a shard as the one that executes the command. */
  putFirst(shard: number): void {
    const { shards } = this;
    this.add(shard);
    const at = this.#indexOf[shard]!;
    shards[at] = shards[0]!;
    shards[0] = shard;
    this.#indexOf[shards[at]!] = at;
    this.#indexOf[shard] = 0;
  }

  takeOne(shard: number): void {
    empty(this.shards);
    this.add(shard);
  }

  /** Takes all shards, always in the same order: the first executes, and has compiled what it executes often. */
  takeAll(shardCount: number): void {
    empty(this.shards);
    for (let shard = 0; shard < shardCount; shard++) this.add(shard);
  }
}
