/** The code of the sketches, which is loaded at their first use. */
import type { FamilyCode } from '../family-code.ts';
import { BloomKind } from './bloom/bloom-codec.ts';
import { bloomHandlers } from './bloom/bloom-handlers.ts';
import { CountMinKind } from './count-min/count-min-codec.ts';
import { countMinHandlers } from './count-min/count-min-handlers.ts';
import { CuckooKind } from './cuckoo/cuckoo-codec.ts';
import { cuckooHandlers } from './cuckoo/cuckoo-handlers.ts';
import { TDigestKind } from './t-digest/t-digest-codec.ts';
import { tDigestHandlers } from './t-digest/t-digest-handlers.ts';
import { TopKKind } from './top-k/top-k-codec.ts';
import { topKHandlers } from './top-k/top-k-handlers.ts';
import { weights } from './weights.ts';

export const code: FamilyCode = {
  handlers: { ...bloomHandlers, ...cuckooHandlers, ...countMinHandlers, ...topKHandlers, ...tDigestHandlers },
  weights,
  kinds: {
    'MBbloom--': ({ arena }) => new BloomKind(arena),
    MBbloomCF: ({ arena }) => new CuckooKind(arena),
    'CMSk-TYPE': ({ arena }) => new CountMinKind(arena),
    'TopK-TYPE': ({ arena }) => new TopKKind(arena),
    'TDIS-TYPE': ({ arena }) => new TDigestKind(arena),
  },
};
