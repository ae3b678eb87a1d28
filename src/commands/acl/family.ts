/** What all commands about users and their rights have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, containerRow, doorRow, helpRow } = familyOf('server', []);
