/** Sets `count` words to 0. For a few words this takes a tenth of the time of `fill`, which is a native call. */
export function zeroWords(i32: Int32Array, first: number, count: number): void {
  for (let i = 0; i < count; i++) i32[first + i] = 0;
}
