/**
 * DataViews of byte arrays, by which code reads four or eight bytes at once from any position. A byte of a Uint8Array
 * takes as many instructions as such a word.
 *
 * A view takes some 300 ns to make, and is kept as long as its array. So this is for memory that is used again and
 * again, as a door's input, a chunk of output and a shard's memory are.
 */
const views = new WeakMap<Uint8Array, DataView>();
const nothing = new Uint8Array(0);
const nothingView = new DataView(nothing.buffer);

export function viewOf(bytes: Uint8Array): DataView {
  let view = views.get(bytes);
  if (view === undefined) views.set(bytes, (view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)));
  return view;
}

/** Finds views, and that of the same array as before in a few instructions. */
export class ViewCache {
  #bytes: Uint8Array = nothing;
  #view: DataView = nothingView;
  /** The last array for which `ofRepeated` has had no view. */
  #candidate: Uint8Array = nothing;

  of(bytes: Uint8Array): DataView {
    return bytes === this.#bytes ? this.#view : this.#take(bytes, viewOf(bytes));
  }

  /** Returns undefined for an array without a view, unless it was also the last such array. */
  ofRepeated(bytes: Uint8Array): DataView | undefined {
    if (bytes === this.#bytes) return this.#view;
    const known = views.get(bytes);
    const isWorthIt = known !== undefined || bytes === this.#candidate;
    this.#candidate = isWorthIt ? nothing : bytes;
    return isWorthIt ? this.#take(bytes, known ?? viewOf(bytes)) : undefined;
  }

  #take(bytes: Uint8Array, view: DataView): DataView {
    this.#bytes = bytes;
    return (this.#view = view);
  }
}

/** For the bytes of commands, which are parsed, and whose keys are then hashed and compared. */
export const requestViews = new ViewCache();
