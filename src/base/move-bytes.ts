/**
 * Moves bytes within a shared memory, eight at a time. `copyWithin` takes as long as this does for some hundred bytes
 * before it begins, and then goes byte by byte unless both ranges are aligned alike to eight bytes.
 */
const ALIKE_MOST_BYTES = 512;

export interface ViewedBytes {
  readonly u8: Uint8Array;
  readonly view: DataView;
}

/** The ranges may overlap. */
export function moveBytes({ u8, view }: ViewedBytes, to: number, from: number, length: number): void {
  if (to === from) return;
  if (length < 8) {
    if (to < from) for (let i = 0; i < length; i++) u8[to + i] = u8[from + i]!;
    else for (let i = length - 1; i >= 0; i--) u8[to + i] = u8[from + i]!;
  } else if (length > ALIKE_MOST_BYTES && ((to - from) & 7) === 0) {
    u8.copyWithin(to, from, from + length);
  } else if (to < from) {
    const last = view.getBigInt64(from + length - 8, true);
    for (let at = 0; at < length - 8; at += 8) view.setBigInt64(to + at, view.getBigInt64(from + at, true), true);
    view.setBigInt64(to + length - 8, last, true);
  } else {
    const first = view.getBigInt64(from, true);
    for (let at = length - 8; at > 0; at -= 8) view.setBigInt64(to + at, view.getBigInt64(from + at, true), true);
    view.setBigInt64(to, first, true);
  }
}
