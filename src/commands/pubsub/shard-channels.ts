/** Sharded channels have slots as keys have. The node that owns a slot serves its channels, and so do its replicas. */
import { keySlot } from '../../base/crc16.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorNode } from '../call/node.ts';
import type { RequestArguments } from '../table/command.ts';

/** The slot of a channel whose name is Latin-1. */
export function channelSlot(name: string): number {
  return keySlot(Buffer.from(name, 'latin1'), 0, name.length);
}

/** Returns why sharded channels, the arguments from 1 up to `last`, are not served here; undefined if they are. */
export function refusalOfShardChannels(client: Client, { door, config }: AnyDoorNode, request: RequestArguments, last = request.argc - 1): string | undefined {
  if (!config.values['cluster-enabled'] || last < 1) return undefined;
  const slot = channelSlot(request.text(1));
  let isCrossed = false;
  for (let i = 2; i <= last; i++) isCrossed ||= channelSlot(request.text(i)) !== slot;
  return door.refusalOfChannels(client, slot, isCrossed);
}
