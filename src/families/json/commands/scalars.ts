/** The commands that change numbers, booleans and strings. */
import { type Int64, toInt64 } from '../../../base/int64.ts';
import type { Call } from '../../../commands/call/call.ts';
import { stringTooLong } from '../../../protocol/errors.ts';
import type { Handler } from '../../family-code.ts';
import type { Editor } from '../document/editor.ts';
import { readDouble, readInteger } from '../document/numbers.ts';
import { TextBuffer } from '../document/text-buffer.ts';
import { closeArray, comma, JsonType, openArray, typeOfText, unescapedLength } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { isNumeric } from '../document/writer.ts';
import * as errors from '../errors.ts';
import { JsonError } from '../errors.ts';
import { type Change, changeMatches, existing, log, logged, replyResults } from './change.ts';
import { draft, out, parseArgument, pathAt } from './target.ts';

interface Arithmetic {
  readonly ofDoubles: (a: number, b: number) => number;
  /** Returns undefined for a result that is no integer, or is too large to be computed. */
  readonly ofIntegers: (a: bigint, b: bigint) => bigint | undefined;
}

/** What a number has become. */
type Outcome = { readonly isInteger: true; readonly value: Int64 } | { readonly isInteger: false; readonly value: number };

/** The longest text of a number. */
const numberBytesMax = 24;
/** The longest text to which a string may grow. V8 has no longer strings. */
const stringBytesMax = 2 ** 29 - 24;
const int64Bits = 64n;
const scalar = new TextBuffer();
const toggleCommand = { ...logged('json.toggle'), noMatch: errors.noBoolean };
const strappendCommand = { ...logged('json.strappend'), noMatch: errors.noString };

export const numincrby = arithmeticHandler('json.numincrby', { ofDoubles: (a, b) => a + b, ofIntegers: (a, b) => a + b });
export const nummultby = arithmeticHandler('json.nummultby', { ofDoubles: (a, b) => a * b, ofIntegers: (a, b) => a * b });
export const numpowby = arithmeticHandler('json.numpowby', {
  ofDoubles: (a, b) => a ** b,
  ofIntegers: (a, b) => (b < 0n || (b > int64Bits && a * a > 1n) ? undefined : a ** (b > int64Bits ? int64Bits + b % 2n : b)),
});

const inversion: Change<boolean> = {
  accepts: (type) => type === JsonType.boolean,
  addedBytes: 1,
  apply(editor, values) {
    const value = !values.boolean(editor.ref);
    scalar.latin1(String(value));
    replaceByScalar(editor);
    return value;
  },
};

export function toggle(call: Call): void {
  const entry = existing(call);
  const path = pathAt(call, 2);
  replyResults(call, toggleCommand, path, changeMatches(call, entry, path, inversion), (value) =>
    (path.isLegacy ? call.reply.bulkLatin1(String(value)) : call.reply.integer(Number(value))));
}

export function strappend(call: Call): void {
  const entry = existing(call);
  const hasPath = call.argc > 3;
  const path = pathAt(call, hasPath ? 2 : call.argc);
  const results = changeMatches(call, entry, path, {
    accepts: (type) => type === JsonType.string,
    check(values, ref) {
      if (draft.length === 0) parseArgument(call, hasPath ? 3 : 2);
      if (typeOfText(draft.bytes, 0) !== JsonType.string) throw new JsonError(errors.wrongValueType('string'));
      if (values.textEnd(ref) - values.textAt(ref) + draft.length > stringBytesMax) throw new JsonError(stringTooLong);
    },
    addedBytes: call.length(hasPath ? 3 : 2),
    apply(editor, values) {
      const length = values.stringBytes(editor.ref) + unescapedLength(draft.bytes, 1, draft.length - 1);
      editor.appendToString(draft.bytes, 1, draft.length - 1);
      return length;
    },
  });
  replyResults(call, strappendCommand, path, results, (length) => call.reply.integer(length));
}

function arithmeticHandler(name: string, arithmetic: Arithmetic): Handler {
  const command = logged(name);
  return (call) => {
    const entry = existing(call);
    const path = pathAt(call, 2);
    const results = changeMatches(call, entry, path, {
      accepts: isNumeric,
      check(values, ref) {
        if (draft.length === 0) parseArgument(call, 3);
        const outcome = compute(arithmetic, values, ref);
        if (typeof outcome === 'string') throw new JsonError(outcome);
      },
      addedBytes: numberBytesMax,
      apply(editor, values) {
        const outcome = compute(arithmetic, values, editor.ref);
        // Only a number that the path selects twice can fail here.
        if (typeof outcome === 'string') return undefined;
        writeOutcome(scalar, outcome);
        replaceByScalar(editor);
        return outcome;
      },
    });
    const last = results.findLast((result) => result !== undefined);
    if (last !== undefined) log(call, command, path);
    if (call.reply.resp === 3) return replyTyped(call, results);
    if (!path.isLegacy) writeOutcomes(results);
    else if (last === undefined) throw new JsonError(errors.noNumber);
    else writeOutcome(out, last);
    return call.reply.bulk(out.bytes, 0, out.length);
  };
}

/** Applies the draft's number to a value. Returns an error text if that is not possible. Two int64 give an integer, all else a double. */
function compute({ ofDoubles, ofIntegers }: Arithmetic, values: Values, ref: Ref): Outcome | string {
  const operandType = typeOfText(draft.bytes, 0);
  if (!isNumeric(operandType)) return errors.badNumber;
  const a = values.type(ref) === JsonType.integer ? toInt64(BigInt(values.integer(ref))) : undefined;
  const b = operandType === JsonType.integer ? toInt64(BigInt(readInteger(draft.bytes, 0))) : undefined;
  if (a === undefined || b === undefined) {
    const value = ofDoubles(values.double(ref), readDouble(draft.bytes, 0));
    return Number.isFinite(value) ? { isInteger: false, value } : errors.notFinite;
  }
  const exact = ofIntegers(BigInt(a), BigInt(b));
  const value = exact === undefined ? undefined : toInt64(exact);
  return value === undefined ? errors.overflow : { isInteger: true, value };
}

function replaceByScalar(editor: Editor): void {
  scalar.terminate();
  try {
    editor.replace(scalar.bytes, 0, scalar.length);
  } finally {
    scalar.clear();
  }
}

function writeOutcome(text: TextBuffer, outcome: Outcome): void {
  if (outcome.isInteger) text.integer(outcome.value);
  else text.double(outcome.value);
}

function writeOutcomes(outcomes: readonly (Outcome | undefined)[]): void {
  out.byte(openArray);
  for (const outcome of outcomes) {
    if (out.length > 1) out.byte(comma);
    if (outcome === undefined) out.latin1('null');
    else writeOutcome(out, outcome);
  }
  out.byte(closeArray);
}

function replyTyped({ reply }: Call, outcomes: readonly (Outcome | undefined)[]): void {
  reply.array(outcomes.length);
  for (const outcome of outcomes) {
    if (outcome === undefined) reply.nil();
    else if (outcome.isInteger) reply.integer64(BigInt(outcome.value));
    else reply.double(outcome.value);
  }
}
