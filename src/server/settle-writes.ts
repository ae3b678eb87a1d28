/** Brings the counts of keys up to date with the writes before them. */
import type { Door } from '../door/door.ts';
import { runInternally } from './doors/internal-client.ts';

/**
 * Holds back writes to the slots and waits until earlier ones are in the key counts. Resolves with the function that lets
 * writes go on.
 */
export async function settleWrites(door: Door, slots: readonly number[]): Promise<() => void> {
  const release = door.locks.lockWrites(slots);
  try {
    if (slots.length === 1) await runInternally(door, 'CLUSTER', 'GETKEYSINSLOT', `${slots[0]}`, '0');
    else await runInternally(door, 'DBSIZE');
  } catch (error) {
    release();
    throw error;
  }
  door.locks.closeToWaiters(slots);
  return release;
}
