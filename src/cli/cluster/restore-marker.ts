/** The key that a cluster has from the beginning of `tessera cluster restore` to its end. Its value is the checksum of the backup. */
import { slotOfKey } from '../../base/slot-of-key.ts';

export const restoreMarker = 'tessera:restore-in-progress';
export const restoreMarkerSlot = slotOfKey(Buffer.from(restoreMarker));
