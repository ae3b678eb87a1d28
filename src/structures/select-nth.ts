/**
 * Returns the number that would be at index `nth` if the first `length` were sorted, and reorders them. It takes linear
 * time on average for numbers in random order (C. A. R. Hoare, "Find", 1961).
 */
export function selectNth(numbers: Float64Array, length: number, nth: number): number {
  let first = 0;
  let last = length - 1;
  while (first < last) {
    const pivot = numbers[nth]!;
    let low = first;
    let high = last;
    while (low <= high) {
      while (numbers[low]! < pivot) low++;
      while (numbers[high]! > pivot) high--;
      if (low > high) break;
      const lower = numbers[high]!;
      numbers[high--] = numbers[low]!;
      numbers[low++] = lower;
    }
    if (high < nth) first = low;
    if (nth < low) last = high;
  }
  return numbers[nth]!;
}
