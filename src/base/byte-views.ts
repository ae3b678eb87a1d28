/**
 * DataViews of byte arrays, by which code reads four or eight bytes at once from any position. A byte of a Uint8Array
 * takes as many instructions as such a word.
 *
 * To keep a view as long as its array takes about a microsecond. So that is for memory that is used again and again, as
 * a door's input, a chunk of output and a shard's memory are.
 */
const views = new WeakMap<Uint8Array, DataView>();
/** A shorter array is taken for a single key, whose view is not kept unless the array comes again. */
const keptBytesMin = 256;
/** A longer array is let go as soon as another has come. */
const formerBytesMax = 2 ** 21;
const nothing = new Uint8Array(0);
const nothingView = new DataView(nothing.buffer);

export function viewOf(bytes: Uint8Array): DataView {
  const known = views.get(bytes);
  if (known !== undefined) return known;
  return bytes.length >= keptBytesMin ? keepView(bytes) : makeView(bytes);
}

function keepView(bytes: Uint8Array): DataView {
  const view = makeView(bytes);
  views.set(bytes, view);
  return view;
}

function makeView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Finds views, and that of the same array as before in a few instructions. */
export class ViewCache {
  #bytes: Uint8Array = nothing;
  #view: DataView = nothingView;
  /** The array before, since a script or a transaction takes turns with the input in which it came. */
  #formerBytes: Uint8Array = nothing;
  #formerView: DataView = nothingView;
  /** The last array for which `ofRepeated` has had no view. */
  #candidate: Uint8Array = nothing;

  of(bytes: Uint8Array): DataView {
    if (bytes === this.#bytes) return this.#view;
    return this.take(bytes, bytes === this.#formerBytes ? this.#formerView : viewOf(bytes));
  }

  /** Returns undefined for any array but the last two. */
  ofRecent(bytes: Uint8Array): DataView | undefined {
    return bytes === this.#bytes ? this.#view : bytes === this.#formerBytes ? this.#formerView : undefined;
  }

  /** Returns undefined for an array without a view, unless it was also the last such array. */
  ofRepeated(bytes: Uint8Array): DataView | undefined {
    if (bytes === this.#bytes) return this.#view;
    if (bytes === this.#formerBytes) return this.take(bytes, this.#formerView);
    const known = views.get(bytes);
    const isWorthIt = known !== undefined || bytes === this.#candidate;
    this.#candidate = isWorthIt ? nothing : bytes;
    return isWorthIt ? this.take(bytes, known ?? keepView(bytes)) : undefined;
  }

  /** Lets the last array be collected. */
  clear(): void {
    this.#bytes = this.#formerBytes = this.#candidate = nothing;
    this.#view = this.#formerView = nothingView;
  }

  /** Makes an array the last one. */
  take(bytes: Uint8Array, view: DataView): DataView {
    if (this.#bytes.length <= formerBytesMax) {
      this.#formerBytes = this.#bytes;
      this.#formerView = this.#view;
    }
    this.#bytes = bytes;
    return (this.#view = view);
  }
}

/** For the bytes of commands, which are parsed, and whose keys are then hashed and compared. */
export const requestViews = new ViewCache();
