/** The types of keys: what TYPE answers, and what people call them. */

export const typeNames = new Map([
  ['string', 'string'], ['list', 'list'], ['hash', 'hash'], ['set', 'set'], ['zset', 'sorted set'], ['stream', 'stream'], ['array', 'array'],
  ['pathhash', 'path hash'], ['vectorset', 'vector set'], ['ReJSON-RL', 'JSON'], ['TSDB-TYPE', 'time series'], ['MBbloom--', 'Bloom filter'],
  ['MBbloomCF', 'Cuckoo filter'], ['CMSk-TYPE', 'count-min sketch'], ['TopK-TYPE', 'top-k'], ['TDIS-TYPE', 't-digest'], ['gcra', 'GCRA'],
]);

/** @param {string} type */
export function typeName(type) {
  return typeNames.get(type) ?? type;
}
