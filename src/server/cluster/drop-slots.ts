/**
 * Deletes the keys of slots that went to another node. The commands for that stand among those of the clients, so that the logs
 * record them and no shard is kept busy for long. While the logs cannot be written, the deletion waits.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { droppedKeysAtOnce } from '../../base/capacities.ts';
import type { Door } from '../../door/door.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import { InternalClient } from '../doors/internal-client.ts';

/** The number of slots that are looked through together; most have few keys. */
const slotsPerStep = 32;
/** The work after which the deletion rests for about as long, since clients come first. */
const workMs = 2;
const refusedMs = 100;

/** Deletes the keys. `mayGoOn` is asked again before each step: a slot may have come back, or the node may be stopping. */
export async function dropSlots(door: Door, slots: readonly number[], mayGoOn: (slot: number) => boolean): Promise<void> {
  let client = newClient(door);
  let restedMs = performance.now();
  try {
    for (let at = 0; at < slots.length;) {
      if (performance.now() - restedMs > workMs) {
        await delay(door.writeRefusal === '' ? workMs : refusedMs);
        restedMs = performance.now();
      }
      const step = slots.slice(at, at + slotsPerStep).filter(mayGoOn);
      const isWritable = door.writeRefusal === '';
      const isDone = step.length === 0 || (isWritable && (await dropSome(client, step, mayGoOn).catch((error: unknown) => {
        // A client whose writes cannot be written to the logs is disconnected.
        if (door.writeRefusal === '') throw error;
        client.close();
        client = newClient(door);
        return false;
      })));
      if (isDone) at += slotsPerStep;
    }
  } finally {
    client.close();
  }
}

function newClient(door: Door): InternalClient {
  return new InternalClient(door, { isReplaying: true });
}

/** Deletes some keys of each slot. Returns true when the slots have no more. */
async function dropSome(
  client: InternalClient, slots: readonly number[], mayGoOn: (slot: number) => boolean,
): Promise<boolean> {
  const questions = slots.map((slot) => encodeRequest('CLUSTER', 'GETKEYSINSLOT', `${slot}`, `${droppedKeysAtOnce}`));
  const found = (await client.executeAll(Buffer.concat(questions))) as Buffer[][];
  // The node may have become a replica meanwhile, whose primary would never learn of the deletion.
  const deletions = found.filter((keys, i) => keys.length > 0 && mayGoOn(slots[i]!))
    .map((keys) => encodeRequest('DEL', ...keys));
  if (deletions.length > 0) await client.executeAll(Buffer.concat(deletions));
  return found.every((keys) => keys.length < droppedKeysAtOnce);
}
