/**
 * Copies bytes eight at a time. The native call takes 35 ns for 64 bytes, and 210 ns for a kilobyte between shared memories that
 * are aligned differently to eight bytes; this takes 11 and 110 ns. When V8 has optimized the code, the BigInts are plain words
 * and nothing is allocated. The copier needs a DataView of either side and keeps those of the last two, so it is only useful for
 * many copies from one large memory to another.
 */
import { copyBytes, FILL_LEAST_BYTES } from './copy-bytes.ts';

const nothing = new Uint8Array(0);
const nothingView = new DataView(nothing.buffer);
const LEAST_BYTES = 8;
const BLOCK_BYTES = 32;
/** If both sides are aligned alike to eight bytes, the native call is faster beyond this length. */
const ALIKE_MOST_BYTES = 400;
/** The views that have been made, since commands of clients and of scripts come from different memories by turns. */
const views = new WeakMap<Uint8Array, DataView>();

export class WordCopier {
  #source: Uint8Array = nothing;
  #target: Uint8Array = nothing;
  #from: DataView = nothingView;
  #to: DataView = nothingView;
  /** The memories of the last call that have no view yet. Only a memory that is used twice in a row gets one. */
  #nextSource: Uint8Array = nothing;
  #nextTarget: Uint8Array = nothing;

  copy(target: Uint8Array, to: number, source: Uint8Array, from: number, length: number): void {
    if (length < LEAST_BYTES) for (let i = 0; i < length; i++) target[to + i] = source[from + i]!;
    else if ((length > ALIKE_MOST_BYTES && isForNative(to + target.byteOffset, from + source.byteOffset, length)) || !this.#knows(source, target)) {
      copyBytes(target, to, source, from, length);
    } else {
      copyWords(this.#to, to, this.#from, from, length);
    }
  }

  #knows(source: Uint8Array, target: Uint8Array): boolean {
    if (source !== this.#source || target !== this.#target) return this.#prepare(source, target);
    if (this.#nextSource !== nothing) this.#nextSource = this.#nextTarget = nothing;
    return true;
  }

  /** Prepares views for memories that are used again. Returns whether both sides have one now. */
  #prepare(source: Uint8Array, target: Uint8Array): boolean {
    const isKnown = (source === this.#source || source === this.#nextSource) && (target === this.#target || target === this.#nextTarget);
    if (isKnown && source !== this.#source) {
      this.#source = source;
      this.#from = viewOf(source);
    }
    if (isKnown && target !== this.#target) {
      this.#target = target;
      this.#to = viewOf(target);
    }
    this.#nextSource = isKnown ? nothing : source;
    this.#nextTarget = isKnown ? nothing : target;
    return isKnown;
  }
}

/** Copies eight bytes or more. */
export function copyWords(target: DataView, to: number, source: DataView, from: number, length: number): void {
  let at = 0;
  for (; at <= length - BLOCK_BYTES; at += BLOCK_BYTES) {
    target.setBigInt64(to + at, source.getBigInt64(from + at, true), true);
    target.setBigInt64(to + at + 8, source.getBigInt64(from + at + 8, true), true);
    target.setBigInt64(to + at + 16, source.getBigInt64(from + at + 16, true), true);
    target.setBigInt64(to + at + 24, source.getBigInt64(from + at + 24, true), true);
  }
  for (; at <= length - 8; at += 8) target.setBigInt64(to + at, source.getBigInt64(from + at, true), true);
  // The last eight bytes are copied as one word. It may overlap the word before, which does no harm.
  if (at < length) target.setBigInt64(to + length - 8, source.getBigInt64(from + length - 8, true), true);
}

function isForNative(to: number, from: number, length: number): boolean {
  return length >= FILL_LEAST_BYTES || ((to ^ from) & 7) === 0;
}

function viewOf(bytes: Uint8Array): DataView {
  let view = views.get(bytes);
  if (view === undefined) views.set(bytes, (view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)));
  return view;
}
