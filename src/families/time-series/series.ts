/**
 * A time series in the arena. The label index refers to its head.
 *
 *   granule 0-1   the chunks (chunks.ts)
 *           2     its own key, its source's key (texts.ts)
 *           3     its labels as names and values by turns, its first rule (rule.ts)
 *           4     its duplicate policy
 *           5-7   the retention in milliseconds, and the two limits of IGNORE
 */
import { type Arena, Purpose } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import type { Sample } from './chunk.ts';
import { Chunks } from './chunks.ts';
import { Rule, type RuleTerms } from './rule.ts';
import { freeTexts, loadTexts, storeTexts } from './texts.ts';

const Word = { key: 4, source: 5, labels: 6, rules: 7, policy: 8 } as const;
const Field = { retention: 5, ignoredTime: 6, ignoredValue: 7 } as const;
const headBytes = 64;
const firstChunkPosition = 2 ** 30;
const textWords = [Word.key, Word.source, Word.labels];

/** The numbers of RDB files. With `none`, which only old files have, the directive decides. */
export const Policy = { none: 0, block: 1, last: 2, first: 3, min: 4, max: 5, sum: 6 } as const;

export interface Settings {
  retention: number;
  chunkBytes: number;
  isPlain: boolean;
  policy: number;
  ignoredTime: number;
  ignoredValue: number;
}

/** A view of the series at `head`. Whatever stores a text or a rule throws ArenaFullError, and has then changed nothing. */
export class Series extends Chunks implements Settings {
  static create(arena: Arena, entry: number): Series {
    const head = arena.alloc(headBytes, Purpose.structure);
    arena.u8.fill(0, head * 8, head * 8 + headBytes);
    return new Series(arena, head, entry);
  }

  get key(): string {
    return this.#texts(Word.key)[0]!;
  }

  set key(key: string) {
    this.#setTexts(Word.key, [key]);
  }

  /** The key whose rule wrote into this series last. Whether that rule still exists is for links.ts to find out. */
  get source(): string | undefined {
    return this.#texts(Word.source)[0];
  }

  set source(key: string | undefined) {
    this.#setTexts(Word.source, key === undefined ? [] : [key]);
  }

  /** Only LabelIndex sets them. */
  get labels(): string[] {
    return this.#texts(Word.labels);
  }

  set labels(labels: readonly string[]) {
    this.#setTexts(Word.labels, labels);
  }

  /** Whether it has neither labels nor a part in a rule, so that it is only ever reached by its own key. */
  get isOnItsOwn(): boolean {
    return (this.#word(Word.labels) | this.#word(Word.source) | this.firstRule) === 0;
  }

  get policy(): number {
    return this.#word(Word.policy);
  }

  set policy(policy: number) {
    this.arena.i32[this.head * 2 + Word.policy] = policy;
  }

  get retention(): number {
    return this.arena.f64[this.head + Field.retention]!;
  }

  set retention(ms: number) {
    this.arena.f64[this.head + Field.retention] = ms;
  }

  get ignoredTime(): number {
    return this.arena.f64[this.head + Field.ignoredTime]!;
  }

  set ignoredTime(ms: number) {
    this.arena.f64[this.head + Field.ignoredTime] = ms;
  }

  get ignoredValue(): number {
    return this.arena.f64[this.head + Field.ignoredValue]!;
  }

  set ignoredValue(difference: number) {
    this.arena.f64[this.head + Field.ignoredValue] = difference;
  }

  /** The earliest time within the retention. Older samples stay until their whole chunk is older, and are not shown. */
  get keptFrom(): number {
    const { retention } = this;
    return retention === 0 ? 0 : Math.max(0, this.lastTime - retention);
  }

  get firstRule(): number {
    return this.#word(Word.rules);
  }

  get rules(): Rule[] {
    const rules: Rule[] = [];
    for (let address = this.firstRule; address !== 0; address = rules.at(-1)!.next) rules.push(new Rule(this.arena, address));
    return rules;
  }

  /** The keys that it names as its source or as destinations. */
  get linkedKeys(): string[] {
    return [this.source ?? [], this.rules.map(({ destination }) => destination)].flat();
  }

  get usedBytes(): number {
    const blocks = [this.head, ...textWords.map((word) => this.#word(word)).filter((block) => block !== 0)];
    return blocks.reduce((bytes, block) => bytes + this.arena.capacityBytes(block), this.bytesOfChunks) +
      this.rules.reduce((bytes, rule) => bytes + rule.usedBytes, 0);
  }

  /** Whether a sample is so close to the newest that IGNORE drops it, where the policy is LAST. */
  ignores(sample: Sample): boolean {
    const { lastTime } = this;
    return lastTime >= 0 && sample.time >= lastTime && sample.time - lastTime <= this.ignoredTime && Math.abs(sample.value - this.lastValue) <= this.ignoredValue;
  }

  /** Adds a sample behind all others. With each new chunk, those that are older than the retention go. */
  addNewest(sample: Sample): void {
    if (this.append(sample)) this.removeChunks(0, this.search(this.keptFrom));
  }

  /** Adds a rule behind `last`, which is the last one if there are any. */
  addRule(terms: RuleTerms, last = this.rules.at(-1)): Rule {
    this.open();
    const rule = Rule.create(this.arena, terms);
    try {
      rule.destination = terms.destination;
    } catch (error) {
      rule.free();
      throw error;
    }
    this.#linkBehind(last, rule.address);
    return rule;
  }

  removeRule(rule: Rule): void {
    this.open();
    this.#linkBehind(this.rules.find(({ next }) => next === rule.address), rule.next);
    rule.free();
  }

  /** The positions are the ranks of the rules, and from `firstChunkPosition` on the chunks. */
  moveSome(mover: BlockMover, position: number): number {
    if (position >= firstChunkPosition) {
      return firstChunkPosition + this.moveChunk(mover, position - firstChunkPosition);
    }
    if (position === 0) for (const word of textWords) mover.moveAt(this.head * 2 + word);
    return Rule.move(this.arena, mover, this.head * 2 + Word.rules, position) ? position + 1 : firstChunkPosition;
  }

  free(): void {
    this.removeChunks(0, this.chunkCount);
    for (const rule of this.rules) rule.free();
    for (const word of textWords) freeTexts(this.arena, this.#word(word));
    this.arena.free(this.head, Purpose.structure);
  }

  #linkBehind(rule: Rule | undefined, next: number): void {
    this.arena.i32[rule === undefined ? this.head * 2 + Word.rules : rule.address * 2] = next;
  }

  #word(word: number): number {
    return this.arena.i32[this.head * 2 + word]!;
  }

  #texts(word: number): string[] {
    return loadTexts(this.arena, this.#word(word));
  }

  #setTexts(word: number, texts: readonly string[]): void {
    this.open();
    const block = storeTexts(this.arena, texts);
    freeTexts(this.arena, this.#word(word));
    this.arena.i32[this.head * 2 + word] = block;
  }
}
