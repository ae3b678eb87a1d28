/** Keeps and orders the inputs of SINTER, ZUNION and their likes. For few inputs it allocates nothing. */

interface Sized {
  readonly size: number;
}

const fewMax = 16;

export class KeptInputs<Input> {
  readonly #make: () => Input;
  readonly #byCount = Array.from({ length: fewMax + 1 }, (): Input[] | undefined => undefined);

  constructor(make: () => Input) {
    this.#make = make;
  }

  /** Returns `count` inputs for the caller to fill in. They are good until the next call. */
  take(count: number): Input[] {
    if (count > fewMax) return Array.from({ length: count }, this.#make);
    return (this.#byCount[count] ??= Array.from({ length: count }, this.#make));
  }
}

/** Sorts the inputs from `first` on by size, ascending for 1 and descending for -1. The sort is stable. */
export function sortBySize(inputs: Sized[], first: number, direction: 1 | -1): void {
  if (inputs.length > fewMax) return sortMany(inputs, first, direction);
  for (let next = first + 1; next < inputs.length; next++) {
    const input = inputs[next]!;
    let at = next;
    for (; at > first && (inputs[at - 1]!.size - input.size) * direction > 0; at--) inputs[at] = inputs[at - 1]!;
    inputs[at] = input;
  }
}

export function totalSize(inputs: readonly Sized[]): number {
  let total = 0;
  for (let i = 0; i < inputs.length; i++) total += inputs[i]!.size;
  return total;
}

function sortMany(inputs: Sized[], first: number, direction: 1 | -1): void {
  for (const input of inputs.splice(first).toSorted((a, b) => (a.size - b.size) * direction)) inputs.push(input);
}
