/**
 * Documents as CBOR (RFC 8949), in the part of it that Redis 8.8 writes. An array of numbers of one type is a tag of RFC 8746 and a
 * byte string, little-endian.
 */
import type { Int64 } from '../../base/int64.ts';
import { expectFormat } from '../../persistence/rdb/bad-format.ts';
import { storedDepthMax } from './document/draft.ts';
import { fitsForm, fromBits, toBits } from './document/numbers.ts';
import { itemBytesOf } from './document/slots.ts';
import type { TextBuffer } from './document/text-buffer.ts';
import { closeArray, closeObject, colon, comma, Form, JsonType, openArray, openObject } from './document/text.ts';
import type { Ref, Values } from './document/values.ts';
import { packedFormOf } from './document/writer.ts';

const Major = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 } as const;
const Simple = { false: 20, true: 21, null: 22, float16: 25, float32: 26, float64: 27 } as const;
/** Additional information from this value on says that 1, 2, 4 or 8 bytes follow. */
const oneByteFollows = 24;
/**
 * Redis packs any array whose numbers fit. A short one that prints the same without packing is read as a plain array, which is smaller
 * here and can be written as text.
 */
const plainCountMax = 64;

interface ElementType {
  readonly bytes: number;
  readonly read: (view: DataView, at: number) => Int64;
  /** The form of the array if its elements are floats. */
  readonly form?: number;
}

const elementTypes = new Map<number, ElementType>([
  [64, { bytes: 1, read: (view, at) => view.getUint8(at) }],
  [72, { bytes: 1, read: (view, at) => view.getInt8(at) }],
  [69, { bytes: 2, read: (view, at) => view.getUint16(at, true) }],
  [77, { bytes: 2, read: (view, at) => view.getInt16(at, true) }],
  [70, { bytes: 4, read: (view, at) => view.getUint32(at, true) }],
  [78, { bytes: 4, read: (view, at) => view.getInt32(at, true) }],
  [71, { bytes: 8, read: (view, at) => view.getBigUint64(at, true) }],
  [79, { bytes: 8, read: (view, at) => view.getBigInt64(at, true) }],
  [84, { bytes: 2, read: (view, at) => view.getFloat16(at, true), form: Form.float16 }],
  [85, { bytes: 4, read: (view, at) => view.getFloat32(at, true), form: Form.float32 }],
  [86, { bytes: 8, read: (view, at) => view.getFloat64(at, true), form: Form.doubles }],
  [65536, { bytes: 2, read: (view, at) => fromBits(Form.bfloat16, view.getUint16(at, true)), form: Form.bfloat16 }],
]);
const tagsByForm = new Map([...elementTypes].map(([tag, { form }]) => [form, tag]));
const scratch = new DataView(new ArrayBuffer(8));
const scratchBytes = new Uint8Array(scratch.buffer);

export function writeCbor(out: TextBuffer, values: Values, ref: Ref): void {
  const type = values.type(ref);
  switch (type) {
    case JsonType.null: return writeHead(out, Major.simple, Simple.null);
    case JsonType.boolean: return writeHead(out, Major.simple, values.boolean(ref) ? Simple.true : Simple.false);
    case JsonType.string: return writeText(out, values.string(ref));
    case JsonType.integer: {
      const value = BigInt(values.integer(ref));
      return value < 0n ? writeHead(out, Major.negative, -1n - value) : writeHead(out, Major.unsigned, value);
    }
    case JsonType.number:
      out.byte((Major.simple << 5) | Simple.float64);
      scratch.setFloat64(0, values.double(ref));
      return out.copy(scratchBytes, 0, 8);
    default:
  }
  if (packedFormOf(values, ref) !== 0) return writeFloats(out, values, ref);
  writeHead(out, type === JsonType.object ? Major.map : Major.array, values.count(ref));
  for (let index = 0, child = values.next(ref, 0, 0); child !== 0; child = values.next(ref, ++index, child)) {
    if (type === JsonType.object) writeText(out, values.name());
    writeCbor(out, values, child);
  }
}

/** Turns CBOR into JSON text, in which packed arrays open with their form. That still has to be parsed, which finds all else that is wrong. */
export class CborReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #out: TextBuffer;
  #at = 0;

  constructor(bytes: Uint8Array, out: TextBuffer) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#out = out;
  }

  /** Throws BadFormatError. */
  readAll(): void {
    this.#value(0);
    expectFormat(this.#at === this.#bytes.length, 'a document is one item of CBOR');
  }

  #value(depth: number): void {
    const head = this.#bytes[this.#take(1)]!;
    const major = head >> 5;
    if (major === Major.simple) return this.#simple(head & 31);
    const argument = this.#argument(head & 31);
    switch (major) {
      case Major.unsigned: return this.#out.integer(argument);
      case Major.negative: return this.#out.integer(-1n - BigInt(argument));
      case Major.text: return this.#out.string(this.#bytes, this.#take(Number(argument)), this.#at);
      case Major.tag: return this.#numbers(elementTypes.get(Number(argument)));
      default:
        expectFormat(major !== Major.bytes && depth < storedDepthMax, 'a document has only values of JSON, and is not too deep');
        return this.#container(major === Major.map, Number(argument), depth + 1);
    }
  }

  #container(isObject: boolean, count: number, depth: number): void {
    const out = this.#out;
    out.byte(isObject ? openObject : openArray);
    for (let i = 0; i < count; i++) {
      if (i > 0) out.byte(comma);
      this.#value(depth);
      if (!isObject) continue;
      out.byte(colon);
      this.#value(depth);
    }
    out.byte(isObject ? closeObject : closeArray);
  }

  #simple(info: number): void {
    const view = this.#view;
    switch (info) {
      case Simple.float16: return this.#out.double(view.getFloat16(this.#take(2)));
      case Simple.float32: return this.#out.double(view.getFloat32(this.#take(4)));
      case Simple.float64: return this.#out.double(view.getFloat64(this.#take(8)));
      default:
        expectFormat(info >= Simple.false && info <= Simple.null, 'a simple value is one of JSON');
        return this.#out.latin1(info === Simple.null ? 'null' : String(info === Simple.true));
    }
  }

  #numbers(type: ElementType | undefined): void {
    const head = this.#bytes[this.#take(1)]!;
    expectFormat(type !== undefined && head >> 5 === Major.bytes, 'a tag is that of an array of numbers');
    const length = Number(this.#argument(head & 31));
    const start = this.#take(length);
    expectFormat(length % type.bytes === 0, 'an array has whole numbers');
    const out = this.#out;
    const { form } = type;
    const opener = out.length;
    let isPlain = length / type.bytes <= plainCountMax;
    out.byte(openArray);
    for (let at = start; at < this.#at; at += type.bytes) {
      const value = type.read(this.#view, at);
      if (at > start) out.byte(comma);
      if (form === undefined) out.integer(value);
      else out.double(Number(value));
      isPlain &&= form === undefined || form === Form.doubles || fitsForm(form, Number(value));
    }
    out.byte(closeArray);
    if (!isPlain && form !== undefined && form !== Form.doubles) out.bytes[opener] = form;
  }

  #argument(info: number): Int64 {
    const view = this.#view;
    switch (info) {
      case oneByteFollows: return view.getUint8(this.#take(1));
      case oneByteFollows + 1: return view.getUint16(this.#take(2));
      case oneByteFollows + 2: return view.getUint32(this.#take(4));
      case oneByteFollows + 3: return view.getBigUint64(this.#take(8));
      default:
        expectFormat(info < oneByteFollows, 'an item of CBOR has a definite length');
        return info;
    }
  }

  /** Passes `length` bytes and returns where they begin. */
  #take(length: number): number {
    expectFormat(length <= this.#bytes.length - this.#at, 'an item of CBOR is complete');
    this.#at += length;
    return this.#at - length;
  }
}

function writeHead(out: TextBuffer, major: number, argument: Int64): void {
  if (argument < oneByteFollows) return out.byte((major << 5) | Number(argument));
  const sizeExponent = [2 ** 8, 2 ** 16, 2 ** 32, Infinity].findIndex((limit) => argument < limit);
  out.byte((major << 5) | (oneByteFollows + sizeExponent));
  scratch.setBigUint64(0, BigInt(argument));
  return out.copy(scratchBytes, 8 - 2 ** sizeExponent, 8);
}

function writeText(out: TextBuffer, text: string): void {
  writeHead(out, Major.text, text.length);
  out.latin1(text);
}

function writeFloats(out: TextBuffer, values: Values, array: Ref): void {
  const form = packedFormOf(values, array);
  const count = values.count(array);
  writeHead(out, Major.tag, tagsByForm.get(form)!);
  writeHead(out, Major.bytes, count * itemBytesOf(form));
  for (let index = 0; index < count; index++) {
    scratch.setInt32(0, toBits(form, values.double(values.child(array, index))), true);
    out.copy(scratchBytes, 0, itemBytesOf(form));
  }
}
