/** Prints values as JSON, and compares them with text. */
import { readDouble, readInteger, shortest } from './numbers.ts';
import { formWord, isPacked } from './slots.ts';
import type { TextBuffer } from './text-buffer.ts';
import {
  areSame, closeArray, closeObject, colon, comma, JsonType, membersOf, nextItem, openArray, openObject, quote, skipString, skipValue,
  typeOfText,
} from './text.ts';
import type { Ref, Values } from './values.ts';

/** What JSON.GET puts between the parts of a value, with one character for each byte. */
export interface Layout {
  readonly indent: string;
  readonly newline: string;
  readonly space: string;
}

type Sink = Pick<TextBuffer, 'copy' | 'latin1'>;

/** Adds the canonical text of a value. */
export function writeValue(out: TextBuffer, values: Values, ref: Ref): void {
  const at = values.textAt(ref);
  if (at !== 0) out.copy(values.arena.u8, at, values.textEnd(ref));
  else if (values.nodeOf(ref) !== 0) writeNode(out, values, ref);
  else if (values.type(ref) === JsonType.integer) out.integer(values.integer(ref));
  else out.double(values.double(ref));
}

/** Returns the form of an array of packed floats, or 0 for any other value. */
export function packedFormOf(values: Values, ref: Ref): number {
  const node = values.nodeOf(ref);
  const form = node === 0 ? 0 : values.arena.i32[node * 2 + formWord]!;
  return isPacked(form) ? form : 0;
}

/** Adds the canonical text of `text` with white space between its parts. */
export function writeLaidOut(out: TextBuffer, text: TextBuffer, layout: Layout): void {
  // The length is counted first, so that a text beyond the buffer's limit takes neither memory nor much time.
  let length = 0;
  layOut({ copy: (_, at, end) => length += end - at, latin1: (part) => length += part.length }, text, layout);
  out.reserve(length);
  layOut(out, text, layout);
}

/**
 * Whether a value equals the one at `at` of a draft. The order of members does not count. With `isStrict`, no integer equals a
 * double.
 */
export function equalsText(values: Values, ref: Ref, bytes: Uint8Array, at: number, isStrict: boolean): boolean {
  const type = values.type(ref);
  const other = typeOfText(bytes, at);
  if (type !== other) return !isStrict && isNumeric(type) && isNumeric(other) && values.double(ref) === readDouble(bytes, at);
  if (type === JsonType.integer) return values.integer(ref) === readInteger(bytes, at);
  if (type === JsonType.number) return values.double(ref) === readDouble(bytes, at);
  if (type === JsonType.array) return equalsArray(values, ref, bytes, at, isStrict);
  if (type === JsonType.object) return equalsObject(values, ref, bytes, at, isStrict);
  // A text that begins with all of another, which is complete, is the same.
  return areSame(values.arena.u8, values.textAt(ref), bytes, at, values.textEnd(ref) - values.textAt(ref));
}

export function isNumeric(type: JsonType): boolean {
  return type === JsonType.integer || type === JsonType.number;
}

function writeNode(out: TextBuffer, values: Values, ref: Ref): void {
  const isObject = values.type(ref) === JsonType.object;
  const packedForm = packedFormOf(values, ref);
  out.byte(isObject ? openObject : openArray);
  for (let index = 0, child = values.child(ref, 0); child !== 0; child = values.child(ref, ++index)) {
    if (index > 0) out.byte(comma);
    if (isObject) {
      out.byte(quote);
      out.copy(values.arena.u8, values.nameAt, values.nameEnd);
      out.latin1('":');
    }
    if (packedForm === 0) writeValue(out, values, child);
    else out.double(shortest(packedForm, values.double(child)));
  }
  out.byte(isObject ? closeObject : closeArray);
}

function layOut(out: Sink, { bytes, length }: TextBuffer, layout: Layout): void {
  let depth = 0;
  for (let at = 0; at < length;) {
    const byte = bytes[at]!;
    const isOpener = byte === openArray || byte === openObject;
    const isEmpty = isOpener && nextItem(bytes, at) === 0;
    const end = byte === quote ? skipString(bytes, at) : at + (isEmpty ? 2 : 1);
    if (byte === closeArray || byte === closeObject) breakLine(out, layout, --depth);
    out.copy(bytes, at, end);
    if (isOpener && !isEmpty) breakLine(out, layout, ++depth);
    else if (byte === comma) breakLine(out, layout, depth);
    else if (byte === colon) out.latin1(layout.space);
    at = end;
  }
}

function breakLine(out: Sink, { indent, newline }: Layout, depth: number): void {
  out.latin1(newline);
  for (let level = 0; level < depth; level++) out.latin1(indent);
}

function equalsArray(values: Values, array: Ref, bytes: Uint8Array, at: number, isStrict: boolean): boolean {
  let item = nextItem(bytes, at);
  let child = values.next(array, 0, 0);
  for (let index = 1; item !== 0 && child !== 0; index++) {
    if (!equalsText(values, child, bytes, item, isStrict)) return false;
    item = nextItem(bytes, skipValue(bytes, item));
    child = values.next(array, index, child);
  }
  return item === 0 && child === 0;
}

function equalsObject(values: Values, object: Ref, bytes: Uint8Array, at: number, isStrict: boolean): boolean {
  const members = membersOf(bytes, at);
  if (members.size !== values.count(object)) return false;
  for (const [name, value] of members) {
    const child = values.member(object, Buffer.from(name, 'latin1'));
    if (child === 0 || !equalsText(values, child, bytes, value, isStrict)) return false;
  }
  return true;
}
