/**
 * Finds the beginning that a key shares with many others (structures/key-prefixes.ts).
 *
 * Nothing is assumed of how keys are named. A thread remembers some of the keys that it has seen, which come in the
 * order of their hashes. What a key shares with two of these is common, and becomes a prefix of its shard.
 */
import type { Arena } from '../memory/arena.ts';
import {
  addPrefix,
  findPrefix,
  isPrefixed,
  prefixBytesMax,
  prefixBytesMin,
  prefixCount,
  prefixedKeyBytesMax,
  prefixLength,
} from '../structures/key-prefixes.ts';
import { keyLength, keyOffset } from './entry.ts';

/** One in so many keys is compared with so many earlier ones. */
const [keysPerSample, sampleCount] = [16, 32];

const samples = Array.from({ length: sampleCount }, () => new Uint8Array(prefixedKeyBytesMax));
const sampleLengths = new Uint8Array(sampleCount);
let seenCount = 0;

/** Returns the prefix that an entry without one could have, or -1. */
export function prefixFor(arena: Arena, entry: number): number {
  if (isPrefixed(arena.i32[entry * 2]!)) return -1;
  const offset = keyOffset(arena, entry);
  const length = keyLength(arena, entry);
  if (length < prefixBytesMin || length > prefixedKeyBytesMax) return -1;
  const prefix = findPrefix(arena, offset, length);
  seenCount = (seenCount + 1) % (keysPerSample * sampleCount);
  if (seenCount % keysPerSample !== 0) return prefix;
  const sharedBytes = Math.min(prefixBytesMax, sample(arena.u8, offset, length));
  const knownBytes = prefix < 0 ? 0 : prefixLength(arena, prefix);
  if (sharedBytes < knownBytes + prefixBytesMin) return prefix;
  // Half of the room is kept for keys that have no prefix at all yet.
  addPrefix(arena, offset, sharedBytes, prefix < 0 ? prefixCount : prefixCount / 2);
  return findPrefix(arena, offset, length);
}

/** Remembers a key, and returns how many bytes it shares with two others. */
function sample(u8: Uint8Array, offset: number, length: number): number {
  let [longest, second] = [0, 0];
  for (let i = 0; i < sampleCount; i++) {
    const [other, end] = [samples[i]!, Math.min(length, sampleLengths[i]!)];
    let shared = 0;
    while (shared < end && other[shared] === u8[offset + shared]) shared++;
    if (shared === length && shared === sampleLengths[i]) return 0;
    second = Math.max(second, Math.min(longest, shared));
    longest = Math.max(longest, shared);
  }
  samples[seenCount / keysPerSample]!.set(u8.subarray(offset, offset + length));
  sampleLengths[seenCount / keysPerSample] = length;
  return second;
}
