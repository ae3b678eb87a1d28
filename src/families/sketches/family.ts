/** The sketches of Redis's module `bf`: Bloom and Cuckoo filters, count-min and top-k sketches, and t-digests. */
import type { Family } from '../family.ts';
import { bloomRows, countMinRows, cuckooRows, tDigestRows, topKRows } from './rows.ts';

export const sketches: Family = {
  name: 'sketches',
  module: { name: 'bf', version: 80800, files: ['redisbloom', 'rebloom'] },
  types: [
    { name: 'MBbloom--', versions: { written: 4, oldest: 0, newest: 4 } },
    { name: 'MBbloomCF', versions: { written: 4, oldest: 3, newest: 4 } },
    { name: 'CMSk-TYPE', versions: { written: 0, oldest: 0, newest: 1 } },
    { name: 'TopK-TYPE', versions: { written: 0, oldest: 0, newest: 0 } },
    { name: 'TDIS-TYPE', versions: { written: 0, oldest: 0, newest: 0 } },
  ],
  commands: [
    { aclCategory: 'bloom', group: 'bf', rows: bloomRows },
    { aclCategory: 'cuckoo', group: 'cf', rows: cuckooRows },
    { aclCategory: 'cms', group: 'cms', rows: countMinRows },
    { aclCategory: 'topk', group: 'topk', rows: topKRows },
    { aclCategory: 'tdigest', group: 'tdigest', rows: tDigestRows },
  ],
  directives: [
    { name: 'bf-error-rate', kind: 'real', usual: 0.01, min: 1e-100, max: 1, onlyTunes: true },
    { name: 'bf-initial-size', kind: 'integer', usual: 100, min: 1, max: 2 ** 30, onlyTunes: true },
    { name: 'bf-expansion-factor', kind: 'integer', usual: 2, min: 0, max: 32_768, onlyTunes: true },
    { name: 'cf-initial-size', kind: 'integer', usual: 1024, min: 2, max: 2 ** 30, onlyTunes: true },
    { name: 'cf-bucket-size', kind: 'integer', usual: 2, min: 1, max: 255, onlyTunes: true },
    { name: 'cf-max-iterations', kind: 'integer', usual: 20, min: 1, max: 65_535, onlyTunes: true },
    { name: 'cf-expansion-factor', kind: 'integer', usual: 1, min: 0, max: 32_768, onlyTunes: true },
    { name: 'cf-max-expansions', kind: 'integer', usual: 32, min: 1, max: 65_536, onlyTunes: true },
  ],
};
