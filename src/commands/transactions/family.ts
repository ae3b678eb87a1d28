/** What all commands about transactions have in common. */
import { familyOf } from '../table/family.ts';

export const { anyDoorRow, shardRow } = familyOf('transactions', ['transaction']);
