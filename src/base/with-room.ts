/** Returns the array if it has `length` elements or more. Else it returns a copy with that many, and at least twice as many as before. */
export function withRoom<Elements extends Uint8Array | Int32Array | Float64Array>(array: Elements, length: number): Elements {
  if (length <= array.length) return array;
  const longer = new (array.constructor as new (count: number) => Elements)(Math.max(length, array.length * 2));
  longer.set(array);
  return longer;
}
