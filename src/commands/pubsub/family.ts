/** What all commands about channels have in common. */
import type { KeySpec } from '../table/command.ts';
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow } = familyOf('pubsub', ['pubsub']);

/** Channels from the first argument on, up to `lastKey` behind it, which have a slot without being keys. */
export function channelKeys(lastKey: number): readonly KeySpec[] {
  return [{ begin: { index: 1 }, find: { lastKey, step: 1, limit: 0 }, flags: ['not_key'] }];
}
