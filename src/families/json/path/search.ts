/**
 * Finds the values that a path selects. Paths can ask for work that grows much faster than their document, as `$..*..*..*` does, so a
 * search counts its steps and ends with an error at a limit.
 */
import type { Budget } from '../../../structures/automaton.ts';
import { JsonType } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { JsonError, pathTooCostly } from '../errors.ts';
import { Filter } from './filter.ts';
import { Matches, rootPlace } from './matches.ts';
import type { Path, Query, Segment, Selector } from './query.ts';

type Slice = Extract<Selector, { kind: 'slice' }>;

/** A step of a search takes as long as so many of a regular expression. */
const budgetStepsPerStep = 8;

export class Search {
  readonly matches = new Matches();
  readonly values: Values;
  /** Whether the rules of RFC 9535 count where Redis has others. */
  isStandard = false;
  /** The steps that this path has left, and those that all paths of the command and their regular expressions have. */
  stepsLeft = 0;
  budget: Budget = { stepsLeft: 0 };
  readonly #filter: Filter;

  constructor(values: Values) {
    this.values = values;
    this.#filter = new Filter(this);
  }

  /** Fills `matches`. Throws JsonError. */
  run(path: Path, root: Ref): Matches {
    const { matches } = this;
    matches.clear();
    this.isStandard = path.isStandard;
    this.#visit(path.segments, 0, matches.addPlace(rootPlace, 0, root));
    return matches;
  }

  /** Returns what a filter's query selects, and leaves `matches` as they are. */
  select(query: Query, current: Ref): Ref[] {
    const { matches } = this;
    const { count, placeCount } = matches;
    this.#visit(query.segments, 0, matches.addPlace(rootPlace, 0, query.isAbsolute ? matches.refAt(rootPlace) : current));
    const refs: Ref[] = [];
    for (let match = count; match < matches.count; match++) refs.push(matches.ref(match));
    matches.count = count;
    matches.placeCount = placeCount;
    return refs;
  }

  spend(steps: number): void {
    this.stepsLeft -= steps;
    this.budget.stepsLeft -= steps * budgetStepsPerStep;
    if (this.stepsLeft < 0 || this.budget.stepsLeft < 0) throw new JsonError(pathTooCostly);
  }

  /** Applies the segments from `at` on to the value of a place. */
  #visit(segments: readonly Segment[], at: number, place: number): void {
    if (at === segments.length) {
      this.matches.add(place);
      return;
    }
    const { values } = this;
    const ref = this.matches.refAt(place);
    const type = values.type(ref);
    if (type < JsonType.array) return;
    const { selectors, isRecursive } = segments[at]!;
    for (let i = 0; i < selectors.length; i++) {
      const selector = selectors[i]!;
      this.spend(1);
      if (selector.kind === 'all' || selector.kind === 'filter') this.#visitChildren(segments, at + 1, place, selector);
      else if (type === JsonType.array) this.#visitElements(segments, at + 1, place, selector);
      else if (selector.kind === 'name') this.#visitChild(segments, at + 1, place, values.member(ref, selector.name), values.index);
    }
    if (isRecursive) this.#visitChildren(segments, at, place, undefined);
  }

  #visitChildren(segments: readonly Segment[], at: number, place: number, selector: Selector | undefined): void {
    const { values } = this;
    const container = this.matches.refAt(place);
    const test = selector?.kind === 'filter' ? selector.test : undefined;
    for (let index = 0, child = values.next(container, 0, 0); child !== 0; child = values.next(container, ++index, child)) {
      if (test === undefined || this.#filter.passes(test, child)) this.#visitChild(segments, at, place, child, index);
    }
  }

  #visitElements(segments: readonly Segment[], at: number, place: number, selector: Selector): void {
    const { values } = this;
    const array = this.matches.refAt(place);
    if (selector.kind === 'slice') {
      this.#visitSlice(segments, at, place, selector);
    } else if (selector.kind === 'index') {
      const fromStart = selector.index < 0 ? selector.index + values.count(array) : selector.index;
      // Redis takes the first element for an index that lies before it.
      const index = this.isStandard ? fromStart : Math.max(0, fromStart);
      if (index >= 0) this.#visitChild(segments, at, place, values.child(array, index), index);
    }
  }

  #visitSlice(segments: readonly Segment[], at: number, place: number, { start, end, step }: Slice): void {
    const array = this.matches.refAt(place);
    const count = this.values.count(array);
    const [least, most] = step > 0 ? [0, count] : [-1, count - 1];
    const bounded = (index: number): number => Math.max(least, Math.min(most, index < 0 ? index + count : index));
    const stop = end === undefined ? (step > 0 ? most : least) : bounded(end);
    for (let index = start === undefined ? (step > 0 ? least : most) : bounded(start); (stop - index) * step > 0; index += step) {
      this.#visitChild(segments, at, place, this.values.child(array, index), index);
    }
  }

  #visitChild(segments: readonly Segment[], at: number, parent: number, child: Ref, index: number): void {
    if (child === 0) return;
    this.spend(1);
    const { matches } = this;
    const { count, placeCount } = matches;
    this.#visit(segments, at, matches.addPlace(parent, index, child));
    if (matches.count === count) matches.placeCount = placeCount;
  }
}
