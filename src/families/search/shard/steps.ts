/** Work that yields every few microseconds, so that the scheduler can interrupt it. */
export type Steps<Result = void> = Generator<void, Result, void>;

const sortedAtOnce = 2048;

/** Calls `each` with the numbers below `count`, and yields after every `stride` of them. */
export function* inSteps(count: number, stride: number, each: (i: number) => void): Steps {
  for (let i = 0; i < count; i++) {
    if (i > 0 && i % stride === 0) yield;
    each(i);
  }
}

/** Sorts in ascending order. */
export function* sortInSteps(numbers: Int32Array): Steps {
  if (numbers.length <= sortedAtOnce) {
    numbers.sort();
    return;
  }
  const middle = numbers.length >> 1;
  const left = numbers.slice(0, middle);
  for (const half of [left, numbers.subarray(middle)]) {
    yield* sortInSteps(half);
    yield;
  }
  let [l, r] = [0, middle];
  yield* inSteps(numbers.length, sortedAtOnce, (i) => { numbers[i] = r === numbers.length || (l < middle && left[l]! <= numbers[r]!) ? left[l++]! : numbers[r++]!; });
}
