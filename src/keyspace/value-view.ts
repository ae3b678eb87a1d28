/**
 * Shows a compressed value to those who only read it, in a keyspace of the thread's own that has this one value and no
 * keys. The shard's memory stays as it is, so readers can share its lock. A hash is a listpack there, whatever it was.
 */
import { Arena, Purpose } from '../memory/arena.ts';
import { allowance } from '../memory/growth.ts';
import { KeyHash } from '../structures/key-hash.ts';
import { outsideFlag, typeOfKey, typeShift, ValueType } from './entry.ts';
import { completeBlock, flatBytesMax, flatOffset } from './flat-form.ts';
import { Keyspace } from './keyspace.ts';

const arenaBytes = 2 ** 20;
const [entryBytes, headerWords, headerBytesMax] = [16, 3, 16];

export class ValueView {
  readonly keyspace: Keyspace;
  readonly entry: number = 0;
  readonly #block: number = 0;
  /** The block from each offset on. */
  readonly #targets: readonly Uint8Array[];

  constructor() {
    // A snapshot may need the view in the middle of a write, whose allowance is not for this memory.
    const { pages } = allowance;
    allowance.pages = -1;
    const arena = Arena.create({ initialBytes: arenaBytes, maxBytes: arenaBytes });
    this.keyspace = new Keyspace(arena, new KeyHash(0, 0), { shard: 0, shardCount: 1, databaseCount: 1 });
    this.entry = arena.alloc(entryBytes, Purpose.entry);
    this.#block = arena.alloc(headerBytesMax + flatBytesMax, Purpose.value);
    allowance.pages = pages;
    const start = this.#block * 8;
    this.#targets = Array.from({ length: headerBytesMax }, (_, at) =>
      arena.u8.subarray(start + at, start + at + flatBytesMax),
    );
  }

  /** Takes a value whose flat form has at most `flatBytesMax`. The one before is gone. */
  show(source: Keyspace, entry: number): this {
    const { arena } = this.keyspace;
    source.compressed.readInto(entry, this.#targets[flatOffset(source.arena, entry)]!);
    const encoding = completeBlock(source, entry, arena, this.#block);
    const head = (typeOfKey(source.arena, entry) << typeShift) | (encoding << 24) | outsideFlag;
    arena.i32[this.entry * 2] = head | (headerWords << 16);
    arena.i32[this.entry * 2 + 1] = this.#block;
    return this;
  }
}

let view: ValueView | undefined;

/** Whether a compressed value has a flat form. A family's is kept in RDB format. */
export function hasFlatForm({ arena }: Keyspace, entry: number): boolean {
  return typeOfKey(arena, entry) <= ValueType.hash;
}

export function viewOf(source: Keyspace, entry: number): ValueView {
  return (view ??= new ValueView()).show(source, entry);
}
