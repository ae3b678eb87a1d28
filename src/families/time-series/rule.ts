/**
 * A compaction rule in the arena, on the list of its source.
 *
 *   granule 0     the next rule, the destination's key (texts.ts)
 *           1     the destination's slot, the index of the aggregator
 *           2-4   the duration and alignment of buckets, the start of the open one or -1
 *           5-    the state of the open bucket (aggregate.ts)
 */
import { type Arena, Purpose } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import { Aggregate, bucketStart, stateLength } from './aggregate.ts';
import { type Aggregator, aggregators } from './family.ts';
import { freeTexts, loadTexts, slotOfKey, storeTexts } from './texts.ts';

const Word = { next: 0, destination: 1, slot: 2, aggregator: 3 } as const;
const Field = { duration: 2, alignment: 3, openStart: 4, state: 5 } as const;
const ruleBytes = (Field.state + stateLength) * 8;
export const noBucket = -1;

export interface RuleTerms {
  readonly destination: string;
  readonly aggregator: Aggregator;
  readonly duration: number;
  readonly alignment: number;
}

/** A view of the rule at `address`. */
export class Rule implements RuleTerms {
  address: number;
  readonly #arena: Arena;
  #aggregate: Aggregate | undefined;

  constructor(arena: Arena, address: number) {
    this.#arena = arena;
    this.address = address;
  }

  /** Makes a rule on no list, without a destination yet. Throws ArenaFullError. */
  static create(arena: Arena, { aggregator, duration, alignment }: RuleTerms): Rule {
    const rule = new Rule(arena, arena.alloc(ruleBytes, Purpose.structure));
    const { address } = rule;
    arena.u8.fill(0, address * 8, address * 8 + ruleBytes);
    arena.i32[address * 2 + Word.aggregator] = aggregators.indexOf(aggregator);
    arena.f64.set([duration, alignment, noBucket], address + Field.duration);
    rule.open.reset();
    return rule;
  }

  /** Offers a rule of the list that begins in the word at an Int32 index. Returns false if the list is shorter. */
  static move({ i32 }: Arena, mover: BlockMover, first: number, rank: number): boolean {
    let link = first;
    for (let left = rank; left > 0 && i32[link] !== 0; left--) link = i32[link]! * 2 + Word.next;
    const rule = mover.moveAt(link);
    if (rule !== 0) mover.moveAt(rule * 2 + Word.destination);
    return rule !== 0;
  }

  get next(): number {
    return this.#arena.i32[this.address * 2 + Word.next]!;
  }

  get destination(): string {
    return loadTexts(this.#arena, this.#destinationBlock())[0]!;
  }

  /** Throws ArenaFullError. */
  set destination(key: string) {
    const block = storeTexts(this.#arena, [key]);
    freeTexts(this.#arena, this.#destinationBlock());
    this.#arena.i32.set([block, slotOfKey(key)], this.address * 2 + Word.destination);
  }

  get slot(): number {
    return this.#arena.i32[this.address * 2 + Word.slot]!;
  }

  get aggregator(): Aggregator {
    return aggregators[this.#arena.i32[this.address * 2 + Word.aggregator]!]!;
  }

  get duration(): number {
    return this.#arena.f64[this.address + Field.duration]!;
  }

  get alignment(): number {
    return this.#arena.f64[this.address + Field.alignment]!;
  }

  get openStart(): number {
    return this.#arena.f64[this.address + Field.openStart]!;
  }

  set openStart(time: number) {
    this.#arena.f64[this.address + Field.openStart] = time;
  }

  /** The aggregate of the open bucket. It is good until the next `alloc`. */
  get open(): Aggregate {
    const aggregate = (this.#aggregate ??= new Aggregate('sum'));
    aggregate.aggregator = this.aggregator;
    aggregate.state = this.#arena.f64;
    aggregate.at = this.address + Field.state;
    return aggregate;
  }

  get usedBytes(): number {
    return this.#arena.capacityBytes(this.address) + this.#arena.capacityBytes(this.#destinationBlock());
  }

  /** Returns the start of the bucket that holds a time, which is never negative. */
  startOf(time: number): number {
    return Math.max(0, bucketStart(time, this.duration, this.alignment));
  }

  /** Returns the first time behind the bucket that holds a time. */
  endOf(time: number): number {
    return bucketStart(time, this.duration, this.alignment) + this.duration;
  }

  free(): void {
    freeTexts(this.#arena, this.#destinationBlock());
    this.#arena.free(this.address, Purpose.structure);
  }

  #destinationBlock(): number {
    return this.#arena.i32[this.address * 2 + Word.destination]!;
  }
}
