/** Returns the array if it has `length` elements or more. Else it returns a copy whose length is the next power of two. */
export function withRoom<Elements extends Uint8Array | Int32Array | Float64Array>(array: Elements, length: number): Elements {
  if (length <= array.length) return array;
  const longer = new (array.constructor as new (count: number) => Elements)(2 ** Math.ceil(Math.log2(length)));
  longer.set(array);
  return longer;
}
