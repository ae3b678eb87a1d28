/**
 * The values that a path has selected, in their order. Each has a place, and a place knows its parent and its index in that. So the
 * value is found again when changes to other values have moved it. The arrays are kept from one command to the next.
 */
import type { Ref } from '../document/values.ts';
import { JsonError, pathTooCostly } from '../errors.ts';

export const rootPlace = 0;
/** Bounds the heap that a command takes, at 32 bytes a place. */
const placesMax = 2 ** 23;
const keptPlacesMax = 2 ** 14;

export class Matches {
  count = 0;
  placeCount = 0;
  #places: number[] = [];
  #refs: Ref[] = [];
  #parents: number[] = [];
  #indexes: number[] = [];

  clear(): void {
    this.count = this.placeCount = 0;
    if (this.#refs.length + this.#places.length > keptPlacesMax) [this.#places, this.#refs, this.#parents, this.#indexes] = [[], [], [], []];
  }

  addPlace(parent: number, index: number, ref: Ref): number {
    const place = this.placeCount++;
    if (place === placesMax) throw new JsonError(pathTooCostly);
    this.#refs[place] = ref;
    this.#parents[place] = parent;
    this.#indexes[place] = index;
    return place;
  }

  add(place: number): void {
    this.#places[this.count++] = place;
  }

  place(match: number): number {
    return this.#places[match]!;
  }

  /** Returns the value of a match. It is good until the document changes. */
  ref(match: number): Ref {
    return this.#refs[this.#places[match]!]!;
  }

  refAt(place: number): Ref {
    return this.#refs[place]!;
  }

  parentOf(place: number): number {
    return this.#parents[place]!;
  }

  indexOf(place: number): number {
    return this.#indexes[place]!;
  }

  /** Returns the number of containers around a place. */
  depthOf(place: number): number {
    let depth = 0;
    for (let at = place; at !== rootPlace; at = this.#parents[at]!) depth++;
    return depth;
  }

  /** Whether one of the containers around a place is among `refs`. */
  hasAncestor(place: number, refs: ReadonlyMap<Ref, unknown>): boolean {
    return place !== rootPlace && (refs.has(this.refAt(this.parentOf(place))) || this.hasAncestor(this.parentOf(place), refs));
  }

  /** Returns the numbers of the matches in an order in which no change moves a later one: the deepest come first. */
  deepestFirst(): readonly number[] {
    if (this.count === 1) return onlyMatch;
    const depths = Array.from({ length: this.count }, (_, match) => this.depthOf(this.place(match)));
    return depths.map((_, match) => match).toSorted((a, b) => depths[b]! - depths[a]!);
  }
}

const onlyMatch = [0];
