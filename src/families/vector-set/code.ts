/** The code of vector sets. */
import type { FamilyCode } from '../family-code.ts';
import { StoredVectorSets } from './store/codec.ts';
import { vrem, vsetattr } from './change.ts';
import { vrandmember } from './random.ts';
import { vrange } from './range.ts';
import { vcard, vdim, vemb, vgetattr, vinfo, vismember, weighVector } from './read.ts';
import { vadd } from './vadd.ts';
import { weighSearch } from './search-weight.ts';
import { vlinks } from './vlinks.ts';
import { vsim } from './vsim.ts';

export const code: FamilyCode = {
  handlers: {
    vadd, vcard, vdim, vemb, vgetattr, vinfo, vismember, vlinks, vrandmember, vrange, vrem, vsetattr, vsim,
  },
  weights: { vadd: weighSearch, vemb: weighVector, vrem: weighSearch, vsim: weighSearch },
  kinds: { vectorset: (keyspace) => new StoredVectorSets(keyspace) },
};
