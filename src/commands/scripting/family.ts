/** What all commands about scripts and functions have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow, shardRow } = familyOf('scripting', ['scripting']);
