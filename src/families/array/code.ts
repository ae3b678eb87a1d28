/** The code of arrays. */
import type { FamilyCode } from '../family-code.ts';
import { StoredArrays } from './codec.ts';
import { arop } from './aggregate.ts';
import { argrep } from './grep.ts';
import { arcount, arget, argetrange, arinfo, arlen, armget, arscan } from './read.ts';
import { arinsert, arlastitems, arnext, arring, arseek } from './ring.ts';
import { weights } from './weights.ts';
import { ardel, ardelrange, armset, arset } from './write.ts';

export const code: FamilyCode = {
  handlers: {
    arcount, ardel, ardelrange, arget, argetrange, argrep, arinfo, arinsert, arlastitems, arlen, armget, armset, arnext, arop, arring,
    arscan, arseek, arset,
  },
  weights,
  kinds: { array: ({ arena }) => new StoredArrays(arena) },
};
