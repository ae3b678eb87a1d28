/** The code of path hashes. */
import type { FamilyCode } from '../family-code.ts';
import { StoredPathHashes } from './codec.ts';
import { phprefixes } from './prefixes.ts';
import { phget, phgetall, phmget, phpathcount, phpathexists } from './read.ts';
import { phdel, phpathdel } from './remove.ts';
import { phpathscan, phscan } from './scan.ts';
import { phmset, phset } from './write.ts';

export const code: FamilyCode = {
  handlers: {
    phdel, phget, phgetall, phmget, phmset, phpathcount, phpathdel, phpathexists, phpathscan, phprefixes, phscan, phset,
  },
  kinds: { pathhash: (keyspace) => new StoredPathHashes(keyspace) },
};
