/**
 * What a command says about a write: what has happened to which key, and behind that the effects, commands that make the same
 * change again. An effect concerns that one key and is deterministic: it names times and elements, where the command asked for a
 * duration or a random choice. Some are relative, as APPEND and INCRBY are, so each must be executed once and in order. The
 * shard's file consists of them. A change may have several effects, or none: LPOP of a list's last element is an `lpop` with
 * the effect LPOP, then a `del`. Only RENAME, MOVE and COPY have effects on two keys (commands/generic/transfer-effects.ts).
 */
import type { ChangedKey } from './changed-key.ts';
import type { KeyEvent } from './key-events.ts';

/** Who takes effects: replicas have all keys, a file has those of one shard, and a change feed may lack any other key than the changed one. */
export type Destination = 'replicas' | 'file' | 'feed';
export type EmitFor = (effects: Effects, destination: Destination) => void;

export interface Effects {
  /** False while nobody reads them: every call below does nothing. */
  readonly enabled: boolean;
  /** Something has happened to a key. The effects up to the next change make it again. */
  change(event: KeyEvent, key: ChangedKey): void;
  /** Whole databases have been emptied or exchanged, which the effects up to the next change make again. */
  changeDatabases(areEmptied: boolean): void;
  /** Functions have changed, which belong to no key. Only where somebody reads along. */
  changeFunctions?(): void;
  /** Calls `emit` for each destination of the present change, which may get different effects. See `emitByDestination`. */
  byDestination?(emit: EmitFor): void;
  /** Begins the effect `name` with `argc` arguments after the name, one call for each of which follows. `name` is a constant. */
  command(db: number, name: string, argc: number): void;
  /** The next argument is these bytes. */
  bytes(source: Uint8Array, offset: number, length: number): void;
  /** The next argument is a safe integer in decimal. */
  integer(n: number): void;
  /** The next argument is a short ASCII string. */
  text(s: string): void;
  /** The effects until `endTransaction` are replayed all or none. Transactions do not nest. */
  beginTransaction(): void;
  endTransaction(): void;
}

/** Effects that do not tell where they go are taken for a change feed, whose effects are right everywhere. */
export function emitByDestination(effects: Effects, emit: EmitFor): void {
  if (!effects.enabled) return;
  if (effects.byDestination === undefined) emit(effects, 'feed');
  else effects.byDestination(emit);
}

/** Stands in where effects go nowhere. */
export const noEffects: Effects = {
  enabled: false,
  change() {},
  changeDatabases() {},
  command() {},
  bytes() {},
  integer() {},
  text() {},
  beginTransaction() {},
  endTransaction() {},
};
