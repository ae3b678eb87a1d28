/** MurmurHash2 of 32 bits (Austin Appleby, public domain). Blocks are read with the lowest byte first. */
const multiplier = 0x5bd1e995;

/** Returns the hash of `length` bytes from `offset` as an int32. */
export function murmurHash2(bytes: Uint8Array, offset: number, length: number, seed: number): number {
  let hash = seed ^ length;
  const rest = length & 3;
  const tail = offset + length - rest;
  for (let at = offset; at < tail; at += 4) {
    const block = Math.imul(bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24), multiplier);
    hash = Math.imul(hash, multiplier) ^ Math.imul(block ^ (block >>> 24), multiplier);
  }
  for (let i = 0; i < rest; i++) hash ^= bytes[tail + i]! << (i * 8);
  if (rest > 0) hash = Math.imul(hash, multiplier);
  hash = Math.imul(hash ^ (hash >>> 13), multiplier);
  return hash ^ (hash >>> 15);
}
