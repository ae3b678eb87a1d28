/** What all commands about the cluster have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow, shardRow } = familyOf('cluster', []);
