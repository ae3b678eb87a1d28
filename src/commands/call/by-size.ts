/** Orders the inputs of SINTER, ZUNION and their likes. Most calls have two, for which a sort would be dear. */

interface Sized {
  readonly size: number;
}

/** Returns the inputs by their sizes, ascending for 1 and descending for -1. Those of one size keep their order. */
export function bySize<Input extends Sized>(inputs: readonly Input[], direction: 1 | -1): readonly Input[] {
  if (inputs.length > 2) return inputs.toSorted((a, b) => (a.size - b.size) * direction);
  return inputs.length < 2 || (inputs[0]!.size - inputs[1]!.size) * direction <= 0 ? inputs : [inputs[1]!, inputs[0]!];
}
