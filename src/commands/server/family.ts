/** What all commands about the server have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow, shardRow } = familyOf('server', []);
