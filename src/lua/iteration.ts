/** Walks for `for … in`: through tables and lists without calls, through everything else by its iterator function. */
import { tableArgument } from './arguments.ts';
import { callable } from './operators.ts';
import { LuaTable } from './table.ts';
import { spread, type LuaFunction, type LuaResult, type LuaValue } from './value.ts';
import { LuaError, placeAt } from './lua-error.ts';

/** The function that `pairs` gives to walk with. */
export const next: LuaFunction = function next(table, key) {
  const walked = tableArgument(table, 1, 'next', arguments.length);
  const following = walked.next(key);
  if (following === null) throw new LuaError("invalid key to 'next'", placeAt(1));
  return following === undefined ? undefined : [following, walked.get(following)];
};

/** The function that `ipairs` gives to walk with. */
export const nextItem: LuaFunction = function nextItem(table, place) {
  const following = (place as number) + 1;
  const value = (table as LuaTable).get(following);
  return value === undefined ? undefined : [following, value];
};

export interface Iteration {
  /** What has to be called for the next value, if anything. */
  readonly call: LuaFunction | undefined;
  key: LuaValue;
  value: LuaValue;
  /** Steps to the next value. Returns false at the end. */
  advance(): boolean;
  /** Returns variable `i`, from the third on. */
  more(i: number): LuaValue;
}

/** Begins to walk. `values` are what stands behind `in`. */
export function iterate([call, state, start]: readonly LuaValue[]): Iteration {
  if (call === next && state instanceof LuaTable && start === undefined) return new TableWalk(state);
  if (call === nextItem && start === 0) return new ListWalk(state as LuaTable);
  return new Calls(callable(call, ''), state, start);
}

class TableWalk implements Iteration {
  /** Without a live instance, each full garbage collection would discard the optimized code that uses this class. */
  static readonly kept: TableWalk = new TableWalk(new LuaTable());
  readonly call = undefined;
  key: LuaValue;
  value: LuaValue;
  readonly #table: LuaTable;
  #place = 0;
  #otherKeys: readonly LuaValue[] | undefined;
  #at = 0;

  constructor(table: LuaTable) {
    this.#table = table;
  }

  advance(): boolean {
    const { array } = this.#table;
    while (this.#place < array.length) {
      this.value = array[this.#place++];
      this.key = this.#place;
      if (this.value !== undefined) return true;
    }
    if (this.#otherKeys === undefined) this.#at = this.#table.startOf((this.#otherKeys = this.#table.walkedKeys));
    const keys = this.#otherKeys;
    while (this.#at < keys.length) {
      this.key = keys[this.#at++];
      this.value = this.#table.get(this.key);
      if (this.value !== undefined) return true;
    }
    return false;
  }

  more(): undefined {}
}

class ListWalk implements Iteration {
  /** Without a live instance, each full garbage collection would discard the optimized code that uses this class. */
  static readonly kept: ListWalk = new ListWalk(new LuaTable());
  readonly call = undefined;
  key = 0;
  value: LuaValue;
  readonly #table: LuaTable;

  constructor(table: LuaTable) {
    this.#table = table;
  }

  advance(): boolean {
    this.value = this.#table.get(++this.key);
    return this.value !== undefined;
  }

  more(): undefined {}
}

class Calls implements Iteration {
  key: LuaValue;
  value: LuaValue;
  readonly call: LuaFunction;
  readonly state: LuaValue;
  #results: readonly LuaValue[] = [];

  constructor(call: LuaFunction, state: LuaValue, start: LuaValue) {
    this.call = call;
    this.state = state;
    this.key = start;
  }

  advance(): boolean {
    return this.take(this.call(this.state, this.key));
  }

  take(result: LuaResult): boolean {
    this.#results = spread(result);
    [this.key, this.value] = this.#results;
    return this.key !== undefined;
  }

  more(i: number): LuaValue {
    return this.#results[i];
  }
}

