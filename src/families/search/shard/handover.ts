/**
 * What a worker leaves in a shard's arena so that another can go on with the indexes: their addresses and counts, and the definitions that they
 * were made for.
 *
 *   root words     how often a worker has taken the indexes over; the blocks with the definitions (or 0) and the states
 *   block          word 0 the length; from byte 8 on a JSON array with an element for each index
 */
import { type Arena, Purpose } from '../../../memory/arena.ts';
import { rootWord } from '../../../memory/root-words.ts';
import type { IndexDefinition } from '../schema.ts';

const RootWord = {
  turn: rootWord('indexTurn'),
  definitions: rootWord('indexDefinitions'),
  states: rootWord('indexStates'),
} as const;
const headBytes = 8;

export class Handover<State> {
  readonly #arena: Arena;
  #turn = -1;
  #definitions: readonly IndexDefinition[] = [];

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Whether no other worker has had the indexes since `take`. This can be asked without the lock. */
  get isCurrent(): boolean {
    return this.#turn === this.#arena.i32[this.#arena.rootIndex + RootWord.turn];
  }

  take(): [IndexDefinition, State][] {
    const { i32, rootIndex } = this.#arena;
    this.#turn = i32[rootIndex + RootWord.turn] = (i32[rootIndex + RootWord.turn]! + 1) & 0x7fff_ffff;
    this.#definitions = this.#read<IndexDefinition>(RootWord.definitions);
    return this.#read<State>(RootWord.states).map((state, i) => [this.#definitions[i]!, state]);
  }

  /** Returns false if the arena is full. The indexes then have to stay with this worker. */
  leave(definitions: readonly IndexDefinition[], states: readonly State[]): boolean {
    const areSame = definitions.length === this.#definitions.length && definitions.every((each, i) => each === this.#definitions[i]);
    if (!areSame && !this.#write(RootWord.definitions, definitions)) return false;
    this.#definitions = definitions;
    return this.#write(RootWord.states, states);
  }

  #read<Element>(word: number): Element[] {
    const { i32, rootIndex } = this.#arena;
    const block = i32[rootIndex + word]!;
    return block === 0 ? [] : JSON.parse(this.#textOf(block).toString()) as Element[];
  }

  #write(word: number, elements: readonly unknown[]): boolean {
    const arena = this.#arena;
    const old = arena.i32[arena.rootIndex + word]!;
    let block = 0;
    if (elements.length > 0) {
      const json = JSON.stringify(elements);
      const length = Buffer.byteLength(json);
      block = old !== 0 && headBytes + length <= arena.capacityBytes(old) ? old : arena.tryAlloc(headBytes + 2 * length, Purpose.index);
      if (block === 0) return false;
      arena.i32[block * 2] = length;
      this.#textOf(block).write(json);
    }
    if (old !== 0 && old !== block) arena.free(old, Purpose.index);
    arena.i32[arena.rootIndex + word] = block;
    return true;
  }

  #textOf(block: number): Buffer {
    const { i32, u8 } = this.#arena;
    return Buffer.from(u8.buffer, block * 8 + headBytes, i32[block * 2]!);
  }
}
