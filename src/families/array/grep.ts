/** ARGREP: the elements of an array whose text is, holds or fits what is given. */
import { backReferences, emptyExpression, expressionTooLong, invalidExpression, limitNotPositive, searchTooCostly, tooManyPredicates } from './errors.ts';
import { lowerCase, wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Budget } from '../../structures/automaton.ts';
import { Glob } from '../../structures/glob.ts';
import { ExpressionError, RegularExpression } from '../../structures/regular-expression.ts';
import { findBytes } from '../../structures/text-search.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { CommandOptions } from '../../commands/call/options.ts';
import { acceptsPattern } from '../../commands/call/scan-arguments.ts';
import { readIndex } from './elements.ts';
import { beginWalk, nextOfWalk, replyPair, replyWalkIndex } from './read.ts';
import { arrayType, arraysOf } from './type.ts';

const predicatesMax = 250;
const expressionBytesMax = 2048;
/** A search has so many steps (automaton.ts), and more for each element and byte that it looks at, which is enough for some simple predicates. */
const [leastSteps, stepsPerElement, stepsPerByte] = [2 ** 25, 32, 8];
/** The bytes of a glob that count as a step for each byte of an element. */
const [globBytesPerStep, globStepsMax] = [128, 8];
/** A text is compared at each place of a short element. Without regard to case, a short text is so in any element. */
const [shortElementBytes, shortTextBytes] = [32, 8];
const stepsPerSearch = 8;
const [start, end] = [new WideIndex(), new WideIndex()];
const [minus, plus] = [wordBytes('-'), wordBytes('+')];

type Test = (bytes: Uint8Array, offset: number, length: number, budget: Budget) => boolean;

/** A predicate that is not accepted. The message is the error reply. */
class Rejection extends Error {}

/** What a call asks for. */
class Search {
  /** Makes the tests, once it is known whether case counts. */
  readonly makers: ((ignoresCase: boolean) => Test)[] = [];
  wantsAll = false;
  withValues = false;
  ignoresCase = false;
  limit = Infinity;
}

const options = new CommandOptions<Search>()
  .on('exact', 1, (search, call, i) => take(search, call, (ignoresCase) => equals(textOf(call, i), ignoresCase)))
  .on('match', 1, (search, call, i) => take(search, call, (ignoresCase) => contains(textOf(call, i), ignoresCase)))
  .on('glob', 1, (search, call, i) => (acceptsPattern(call, i) ? take(search, call, (ignoresCase) => {
    const glob = new Glob().of(textOf(call, i), 0, call.length(i), ignoresCase);
    const steps = Math.min(globStepsMax, Math.ceil(call.length(i) / globBytesPerStep));
    return (bytes, offset, length, budget) => (budget.stepsLeft -= length * steps) >= 0 && glob.matches(bytes, offset, length);
  }) : undefined))
  .on('re', 1, (search, call, i) => {
    if (call.length(i) > expressionBytesMax) call.fail(expressionTooLong);
    take(search, call, (ignoresCase) => {
      if (call.length(i) === 0) throw new Rejection(emptyExpression);
      const expression = new RegularExpression(textOf(call, i), ignoresCase);
      if (expression.hasBackReference) throw new Rejection(backReferences);
      return (bytes, offset, length, budget) => expression.matches(bytes, offset, length, budget);
    });
  })
  .on('limit', 1, (search, call, i) => {
    search.limit = call.int(i);
    if (Number.isNaN(search.limit)) call.fail(errors.notInteger);
    else if (search.limit <= 0) call.fail(limitNotPositive);
  })
  .on('withvalues', 0, (search) => { search.withValues = true; })
  .on('nocase', 0, (search) => { search.ignoresCase = true; })
  .on('and', 0, (search) => { search.wantsAll = true; })
  .on('or', 0, (search) => { search.wantsAll = false; });

export function argrep(call: Call): void {
  if (!readBound(call, 2, start) || !readBound(call, 3, end)) return;
  const search = new Search();
  if (!options.read(call, 4, search)) return;
  if (search.makers.length === 0) return call.fail(errors.syntax);
  const tests = testsOf(call, search);
  if (tests === undefined) return;
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (entry !== 0 && call.is(2, plus)) arraysOf(call.keyspaceOf(1)).seekLast(entry, start);
  if (entry !== 0 && call.is(3, plus)) arraysOf(call.keyspaceOf(1)).seekLast(entry, end);
  answer(call, entry, search, tests);
}

/** Returns the tests of a search, or undefined after an error reply. */
function testsOf(call: Call, { makers, ignoresCase }: Search): readonly Test[] | undefined {
  try {
    return makers.map((make) => make(ignoresCase));
  } catch (error) {
    if (error instanceof Rejection) call.fail(error.message);
    else if (error instanceof ExpressionError) call.fail(invalidExpression(error.message));
    else throw error;
    return undefined;
  }
}

function answer(call: Call, entry: number, { wantsAll, withValues, limit }: Search, tests: readonly Test[]): void {
  const { arena: { u8 } } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  const handle = call.reply.arrayDeferred();
  const budget = { stepsLeft: leastSteps };
  let count = 0;
  for (let word = beginWalk(call, entry, start, end); word !== 0 && count < limit; word = nextOfWalk()) {
    const offset = arrays.elementOffset(word);
    const length = arrays.elementLength(word);
    budget.stepsLeft += stepsPerElement + length * stepsPerByte;
    let isMatch = wantsAll;
    for (let i = 0; i < tests.length && isMatch === wantsAll; i++) isMatch = tests[i]!(u8, offset, length, budget);
    if (budget.stepsLeft < 0) {
      call.reply.dropDeferred(handle);
      return call.fail(searchTooCostly);
    }
    if (!isMatch) continue;
    if (withValues) replyPair(call, word);
    else replyWalkIndex(call);
    count++;
  }
  call.reply.closeArray(handle, count);
}

/** `-` stands for index 0, and `+` for that of the last element, which is looked up later. */
function readBound(call: Call, i: number, bound: WideIndex): boolean {
  if (!call.is(i, minus) && !call.is(i, plus)) return readIndex(call, i, bound);
  bound.setNumber(0);
  return true;
}

function take(search: Search, call: Call, make: (ignoresCase: boolean) => Test): void {
  if (search.makers.length === predicatesMax) call.fail(tooManyPredicates);
  search.makers.push(make);
}

function textOf(call: Call, i: number): Uint8Array {
  return call.bytes.subarray(call.offset(i), call.offset(i) + call.length(i));
}

function equals(text: Uint8Array, ignoresCase: boolean): Test {
  return (bytes, offset, length) => length === text.length && isAt(text, bytes, offset, ignoresCase);
}

function contains(text: Uint8Array, ignoresCase: boolean): Test {
  return (bytes, offset, length, budget) => {
    if ((budget.stepsLeft -= stepsPerSearch + (ignoresCase ? length : length >> 3)) < 0) return false;
    if (length > shortElementBytes) {
      if (!ignoresCase) return Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).includes(text);
      const element = { bytes, from: offset, to: offset + length };
      if (text.length > shortTextBytes) return findBytes(text, element, lowerCase) >= 0;
    }
    for (let at = 0; at <= length - text.length; at++) if (isAt(text, bytes, offset + at, ignoresCase)) return true;
    return false;
  };
}

function isAt(text: Uint8Array, bytes: Uint8Array, offset: number, ignoresCase: boolean): boolean {
  for (let i = 0; i < text.length; i++) {
    const a = text[i]!;
    const b = bytes[offset + i]!;
    if (a !== b && !(ignoresCase && lowerCase(a) === lowerCase(b))) return false;
  }
  return true;
}
