/** What all commands about hashes have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, shardRow } = familyOf('hash', ['hash']);
