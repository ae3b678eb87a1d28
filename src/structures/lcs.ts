/**
 * Finds the longest common subsequence of two byte strings for LCS.
 *
 * If there are several, the result is the same as in Redis: walking from the ends, equal bytes are taken; otherwise the first
 * string is shortened only if that leaves strictly more. For this, one bit for each cell of Redis's table is enough: "row i grows
 * at column j". Whole rows of these bits follow from the row above by addition (Hyyrö, "Bit-parallel LCS-length computation
 * revisited", 2004). So the table takes a thirtieth of the memory in Redis, and a fraction of the time. The limit is still
 * applied to the size in Redis.
 *
 * A row consists of words with 30 bits. A set bit means that the row does not grow there:
 *
 *   rows[i * wordCount + w], bit k   column w * 30 + k of b against the first i bytes of a
 */
export interface LcsRequest {
  /** Whether the subsequence and its ranges are wanted, and not only its length. */
  readonly walk: boolean;
  /** Ranges shorter than this are left out. */
  readonly minMatchLength: number;
  /** The limit for the table that Redis would make, which has 4 bytes for each cell (proto-max-bulk-len). */
  readonly tableBytesMax: number;
}

/** A run of equal bytes: a[aStart..aEnd] is b[bStart..bEnd]. Both ends belong to it. */
export interface LcsRange {
  readonly aStart: number;
  readonly aEnd: number;
  readonly bStart: number;
  readonly bEnd: number;
  readonly length: number;
}

export type LcsResult =
  | { readonly kind: 'found'; readonly length: number; readonly bytes: Uint8Array; readonly ranges: readonly LcsRange[] }
  | { readonly kind: 'string-too-long' }
  | { readonly kind: 'table-too-large' }
  | { readonly kind: 'out-of-memory' };

interface Rows {
  readonly words: Int32Array;
  readonly wordCount: number;
  /** The index at which the last row begins. */
  readonly lastRow: number;
}

const STRING_LENGTH_END = 0xffff_fffe;
const CELL_BYTES = 4;
const WORD_BITS = 30;
const WORD_MASK = 2 ** WORD_BITS - 1;
/** The memory of small tables, since to allocate it would take longer than to fill them. */
const keptRows = new Int32Array(4096);
const keptColumns = new Int32Array(4096);
/** For each byte value, the index of its row in the result of `columnsByByte`. Values that `a` lacks share row 0. */
const columnsAt = new Int32Array(256);
const noBytes = new Uint8Array(0);

/**
 * Finds the subsequence. `bytes` and `ranges` of the result are empty without `walk`. Ranges are listed from the end of the
 * strings to the start, as in Redis. Takes O(a.length × b.length) time and, with `walk`, a bit of memory for each cell.
 */
export function lcs(a: Uint8Array, b: Uint8Array, request: LcsRequest): LcsResult {
  if (a.length >= STRING_LENGTH_END || b.length >= STRING_LENGTH_END) return { kind: 'string-too-long' };
  if ((a.length + 1) * (b.length + 1) * CELL_BYTES > request.tableBytesMax) return { kind: 'table-too-large' };
  try {
    const rows = growRows(a, b, request.walk);
    const length = countGrowth(rows, b.length);
    if (!request.walk) return { kind: 'found', length, bytes: noBytes, ranges: [] };
    return walkBack(a, b, rows, length, request.minMatchLength);
  } catch (error) {
    if (error instanceof RangeError) return { kind: 'out-of-memory' };
    throw error;
  }
}

/** Computes all rows. Without `keepAll` only the last one is kept. */
function growRows(a: Uint8Array, b: Uint8Array, keepAll: boolean): Rows {
  const wordCount = Math.ceil(b.length / WORD_BITS);
  const columns = columnsByByte(a, b, wordCount);
  const stride = keepAll ? wordCount : 0;
  const lastRow = a.length * stride;
  const words = lastRow + wordCount <= keptRows.length ? keptRows : new Int32Array(lastRow + wordCount);
  for (let w = 0; w < wordCount; w++) words[w] = WORD_MASK;
  for (let i = 0, from = 0; i < a.length; i++, from += stride) {
    // A row follows from the one above and the columns that have the row's byte.
    const at = columnsAt[a[i]!]!;
    for (let w = 0, carry = 0; w < wordCount; w++) {
      const above = words[from + w]!;
      const matched = above & columns[at + w]!;
      const sum = (above + matched + carry) | 0;
      carry = sum >>> WORD_BITS;
      words[from + stride + w] = (sum & WORD_MASK) | (above ^ matched);
    }
  }
  return { words, wordCount, lastRow };
}

/** Returns the columns of `b` that have a byte value, as a row of bits, for each value that occurs in `a`. */
function columnsByByte(a: Uint8Array, b: Uint8Array, wordCount: number): Int32Array {
  let end = wordCount;
  columnsAt.fill(0);
  for (let i = 0; i < a.length; i++) {
    if (columnsAt[a[i]!] !== 0) continue;
    columnsAt[a[i]!] = end;
    end += wordCount;
  }
  const columns = end <= keptColumns.length ? keptColumns.fill(0, 0, end) : new Int32Array(end);
  for (let w = 0, column = 0; w < wordCount; w++) {
    for (let bit = 0; bit < WORD_BITS && column < b.length; bit++, column++) {
      columns[columnsAt[b[column]!]! + w]! |= 1 << bit;
    }
  }
  return columns;
}

function countGrowth(rows: Rows, columnCount: number): number {
  let growth = 0;
  for (let column = 0; column < columnCount; column++) if (growsAt(rows, rows.lastRow, column)) growth++;
  return growth;
}

function growsAt(rows: Rows, rowStart: number, column: number): boolean {
  return ((rows.words[rowStart + Math.floor(column / WORD_BITS)]! >>> (column % WORD_BITS)) & 1) === 0;
}

function walkBack(
  a: Uint8Array,
  b: Uint8Array,
  rows: Rows,
  length: number,
  minMatchLength: number,
): LcsResult {
  const bytes = new Uint8Array(length);
  const ranges: LcsRange[] = [];
  let left = length;
  let i = a.length;
  let j = b.length;
  while (i > 0 && j > 0) {
    if (a[i - 1] !== b[j - 1]) {
      if (growsAt(rows, i * rows.wordCount, j - 1)) i--;
      else j--;
      continue;
    }
    const [aEnd, bEnd] = [i - 1, j - 1];
    while (i > 0 && j > 0 && a[i - 1] === b[j - 1]) {
      bytes[--left] = a[--i]!;
      j--;
    }
    const run = aEnd - i + 1;
    if (run >= minMatchLength) ranges.push({ aStart: i, aEnd, bStart: j, bEnd, length: run });
  }
  return { kind: 'found', length, bytes, ranges };
}
