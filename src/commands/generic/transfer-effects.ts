/**
 * The effects of RENAME, MOVE and COPY. Whoever has both keys gets the command itself. Any other reader gets the value under its new key, and
 * a DEL of the old one: a change feed, whose walk may not have come to the source, and the AOFs of two shards, which are loaded side by side.
 */
import { type Destination, type Effects, emitByDestination } from '../../effects/effects.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import { familyTypeOf } from '../../keyspace/family-types.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Call } from '../call/call.ts';
import { emitValue } from '../emit-entry.ts';
import { noteChange } from '../log-change.ts';

/**
 * An AOF has a value below this size in place of a command over two slots. With another number of shards those may be on two of them, and
 * the load has to stop both for each such command.
 */
const [smallBytes, smallBlocks] = [16 * 1024, 256];

/** A value's way from key argument 1 to key argument `target` of `db`. */
export interface Transfer {
  name: 'RENAME' | 'MOVE' | 'COPY';
  target: number;
  db: number;
}

const inHand: Transfer = { name: 'COPY', target: 0, db: 0 };

/** The result is good until the next call. */
export function transferOf(name: Transfer['name'], target: number, db: number): Transfer {
  inHand.name = name;
  inHand.target = target;
  inHand.db = db;
  return inHand;
}

export class TransferEffects {
  readonly #call: Call;
  readonly #transfer: Transfer;
  readonly #takesCommand: Record<Destination, boolean>;

  /** Has to be made before anything changes. `occupant` is the entry under the new key, or 0. */
  constructor(call: Call, transfer: Transfer, source: number, occupant: number) {
    const { name, target } = transfer;
    const from = call.keyspaceOf(1);
    // A replica keeps a key whose time is over, and a replay of MOVE would not replace it.
    const isRepeatable = name !== 'MOVE' || occupant === 0;
    // Most modules of Redis cannot copy their values.
    const isKnown = name !== 'COPY' || familyTypeOf(typeOf(from.arena, source)) === undefined;
    const isNear = call.slotOf(1) === call.slotOf(target) || (from === call.keyspaceOf(target) && !isSmall(from, source));
    this.#call = call;
    this.#transfer = transfer;
    this.#takesCommand = { replicas: isRepeatable && isKnown, file: isRepeatable && isNear, feed: false };
  }

  /** Leaves the effects of the change of the new key, whose entry is `placed`. */
  emitArrival(placed: number): void {
    const { target, db } = this.#transfer;
    emitByDestination(this.#call.effects, (effects, destination) => {
      if (this.#takesCommand[destination]) this.#emitCommand(effects);
      else emitValue(effects, db, this.#call.keyspaceOf(target), placed);
    });
  }

  emitRemoval(): void {
    const call = this.#call;
    noteChange(call, 1, KeyEvent.none);
    emitByDestination(call.effects, (effects, destination) => {
      if (!this.#takesCommand[destination]) this.#begin(effects, 'DEL', 1);
    });
  }

  #emitCommand(effects: Effects): void {
    const call = this.#call;
    const { name, db } = this.#transfer;
    const options = name !== 'COPY' ? [] : db === call.db ? ['REPLACE'] : ['DB', `${db}`, 'REPLACE'];
    this.#begin(effects, name, 2 + options.length);
    if (name === 'MOVE') effects.integer(db);
    else effects.bytes(call.bytes, call.offset(2), call.length(2));
    for (const option of options) effects.text(option);
  }

  #begin(effects: Effects, name: string, argc: number): void {
    const call = this.#call;
    effects.command(call.db, name, argc);
    effects.bytes(call.bytes, call.offset(1), call.length(1));
  }
}

export function isSmall(keyspace: Keyspace, entry: number): boolean {
  const hasFewBlocks = typeOf(keyspace.arena, entry) === ValueType.string || keyspace.kindOf(entry).blockCount(entry) < smallBlocks;
  return hasFewBlocks && keyspace.entryBytes(entry) < smallBytes;
}
