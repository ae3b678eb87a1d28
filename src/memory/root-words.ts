/**
 * The table of an arena's root words (layout.ts), in which a shard keeps its state outside of blocks. Each row has one
 * owner, which gets its position from `rootWord` and describes its contents. The positions are never stored.
 *
 * Sixteen words share a cache line, so words that every command reads are kept close together.
 */
import { assert } from '../base/assert.ts';

/** A row has the first word, the number of Int32 words, and `float64` if these are read in pairs. */
type Row = readonly [first: number, count: number, type?: 'float64'];

export const rootWordTable = {
  databases: [0, 1],
  unlinkedEntries: [1, 1],
  unlinkedDatabases: [2, 1],
  unlinkedPending: [3, 1],
  unlinkedFreed: [4, 1],
  watchTable: [5, 1],
  watchCount: [6, 1],
  watchChains: [7, 1],
  waitTable: [8, 1],
  waitCount: [9, 1],
  waitChains: [10, 1],
  waitFirstReady: [11, 1],
  waitLastReady: [12, 1],
  waitLines: [13, 1],
  waitAnyChangeLines: [14, 1],
  searchedVectorSet: [15, 1],
  removedVectors: [16, 1],
  waitSpanning: [17, 1],
  unlinkedRetained: [18, 1],
  unlinkedUncounted: [19, 1],
  changedKeysTable: [20, 4],
  changedKeysFirst: [24, 1],
  changedKeysLast: [25, 1],
  changedKeysAll: [26, 1],
  changedKeysTicket: [27, 1],
  indexTurn: [28, 1],
  indexDefinitions: [29, 1],
  indexStates: [30, 1],
  unlinkedPaid: [31, 1],
  labelTree: [32, 2],
  compressedCount: [64, 1],
  compressedLargeCount: [65, 1],
  compressedFigures: [66, 12, 'float64'],
  compressedHugeCount: [78, 1],
  packedSerial: [88, 1],
  packedGranules: [89, 1],
  packedSavedGranules: [90, 1],
  keyMoverPlace: [96, 8, 'float64'],
  compactionState: [104, 10, 'float64'],
  candidatesHasRules: [128, 1],
  candidatesGeneration: [129, 1],
  candidatesDatabaseEnd: [130, 1],
  candidatesWalkDb: [131, 1],
  candidatesWalkSlot: [132, 1],
  candidatesWalkPosition: [133, 1],
  candidatesAsideSlot: [134, 1],
  candidatesHasFound: [135, 1],
  candidatesChangesUntilSweep: [136, 1],
  candidatesSums: [144, 18],
  sweepPosition: [192, 6, 'float64'],
  idleCompressionState: [198, 14, 'float64'],
  prefixEnd: [256, 1],
  prefixSpelled: [257, 1],
  prefixPlace: [258, 1],
  prefixRows: [272, 3072],
  prefixPlaces: [3344, 512],
} as const satisfies Record<string, Row>;

/**
 * Returns the first word of a row, counted from `arena.rootIndex`. Owners call it once, when their module loads.
 * `count` is the number of words that the owner uses, so one that outgrows its row fails at once.
 */
export function rootWord(name: keyof typeof rootWordTable, count = 1): number {
  const [first, rowCount] = rootWordTable[name];
  assert(count === rowCount, `the row ${name} has as many root words as its owner uses`);
  return first;
}
