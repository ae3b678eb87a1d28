/** The one figure of how full a node is: the memory that cannot be freed, as a share of the nearer limit. */
import { type InfoSource, usedBytesOf } from './info/info-source.ts';

export interface Fullness {
  /** maxmemory, or what the limit of the process leaves for the data, whichever is less; 0 if neither is known. */
  readonly limitBytes: number;
  /** At 1, keys are evicted or writes refused. Eviction loses keys, and so does not count as freeing. */
  readonly share: number;
}

/** For a moment the process may leave no room at all, and such a spike would hide all else in a graph. */
const shareMax = 2;

export function fullnessOf(source: InfoSource): Fullness {
  const { keyspaces, control, freeableBytes = 0 } = source.pool;
  const { maxmemory } = source.config.values;
  const { roomBytes, dataBytesMax } = control.memory.process;
  const ofProcessBytes = roomBytes[0]! || dataBytesMax;
  const limitBytes = Math.min(maxmemory, ofProcessBytes) || maxmemory || ofProcessBytes;
  const uncountedBytes = keyspaces.reduce((sum, { unlinked }) => sum + unlinked.uncountedBytes, 0);
  const heldBytes = Math.max(0, usedBytesOf(source) - uncountedBytes - freeableBytes);
  return { limitBytes, share: limitBytes === 0 ? 0 : Math.min(shareMax, heldBytes / limitBytes) };
}
