/** What a call has found out about its keys, so that weighing and executing a command find each key once. */
import { assert, assertsAll } from '../../base/assert.ts';
import { keySlot } from '../../base/crc16.ts';
import { knownArgumentsMax } from '../../keyspace/keys-ahead.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Arguments } from './asked-elements.ts';

interface KeyCall extends Arguments {
  readonly db: number;
  foundArgument: number;
  lookUp(keyspace: Keyspace, slot: number, i: number): number;
}

class KeyArgument {
  /** 0 while nothing is known. */
  argument = 0;
  slot = 0;
  /** The key's entry in this database, or 0, as long as its shard's tables have this version. */
  entry = 0;
  db = 0;
  tableVersion = -1;
}

export class KeyArguments {
  /** By argument. Those up to `call.foundArgument` count, and the last one serves all arguments from there on. */
  readonly #keys = [new KeyArgument()];

  /** Returns what is known of key argument `i`. The caller gives its slot if it has that. */
  of(call: KeyCall, i: number, slot = -1): KeyArgument {
    const keys = this.#keys;
    const at = Math.min(i, knownArgumentsMax);
    while (call.foundArgument < at) (keys[++call.foundArgument] ??= new KeyArgument()).argument = 0;
    const key = keys[at]!;
    if (key.argument === i) return key;
    key.argument = i;
    key.slot = slot >= 0 ? slot : keySlot(call.bytes, call.offset(i), call.length(i));
    key.tableVersion = -1;
    return key;
  }

  /** Returns the entry of key argument `i`, expired or not, or 0. */
  find(call: KeyCall, keyspace: Keyspace, slot: number, i: number): number {
    const key = this.of(call, i, slot);
    const { version } = keyspace.table;
    if (key.tableVersion === version && key.db === call.db) {
      if (assertsAll) assert(key.entry === call.lookUp(keyspace, slot, i), 'an entry lasts until a table changes');
      return key.entry;
    }
    key.tableVersion = version;
    key.db = call.db;
    return (key.entry = call.lookUp(keyspace, slot, i));
  }
}
