/**
 * The WebAssembly code of piece-packer.ts, which compresses strings in the format of LZF (described in lzf.ts).
 *
 * A hash table holds the low 16 bits of the address at which four bytes were last seen. Each match is verified, so the
 * entries of earlier strings do no harm. Bytes are read and copied in whole words, also beyond their end.
 */
import { copyWords } from '../../memory/wasm-program.ts';
import { distanceMax, literalsMax, matchMax } from './lzf.ts';
import { Piece, pieceHeaderBytes } from './piece-writer.ts';

/** Compression has to save at least this much, as in Redis. */
export const savedLeastBytes = 4;
export const compressedMark = 0xc3;

// The memory has the table, the number of bytes that were read, the input, one compressed string, and the output.
export const tableBytes: number = 2 * distanceMax;
export const readBytesAt: number = tableBytes;
export const windowBytes: number = 256 * 1024;
/** Compression adds a byte in 32 at worst. */
const roomBytes = windowBytes + windowBytes / 16;
export const inputAt: number = readBytesAt + 64;
export const compressedAt: number = inputAt + roomBytes;
export const outputAt: number = compressedAt + roomBytes;
export const memoryBytes: number = outputAt + roomBytes;

export interface PackingFunctions {
  /** Compresses the input as one string. Returns the length of what is at `compressedAt`. */
  compressInput(length: number): number;
  /** Packs the input up to a piece that is incomplete or of a long string. Returns the length of the output. */
  pack(length: number, compresses: number): number;
}

const lesser = (a: string, b: string | number): string => `(select ${a} ${b} (i64.lt_u ${a} ${b}))`;
const advance = (name: string, by: string | number): string => `(local.set ${name} (i64.add ${name} ${by}))`;
const entryOf = (four: string): string => `(i64.and (i64.shr_u (i64.mul ${four} 0x9e3779b1) 18) ${tableBytes - 2})`;
const remember = (at: string): string => `(i64.store16 ${entryOf(`(i64.load32_u ${at})`)} ${at})`;

/** Writes the bytes from `literal` up to `stop` as literals. */
const putLiterals = (stop: string): string => `
  (i64.lt_u literal ${stop}) if loop:literals
    (local.set count ${lesser(`(i64.sub ${stop} literal)`, literalsMax)})
    (i64.store8 to (i64.sub count 1))
    ${copyWords(literalsMax, 'to', 1, 'literal', 0)}
    ${advance('to', '(i64.add count 1)')}
    (br_if literals (i64.lt_u (local.tee literal (i64.add literal count)) ${stop}))
  end end`;

export const packingCode: string = `
; Returns the length of the compressed string. "distance" is less 1, as it is stored.
func compress (from i64 stop i64)
    (at i64 to i64 literal i64 word i64 entry i64 distance i64 before i64 count i64 most i64) -> i64
  (local.set at (local.tee literal from))
  (local.set to ${compressedAt})
  block:done loop:search
    (br_if done (i64.gt_u (i64.add at 4) stop))
    (local.set entry ${entryOf('(local.tee word (i64.load32_u at))')})
    (local.set distance (i64.and (i64.sub (i64.sub at 1) (i64.load16_u entry)) ${distanceMax - 1}))
    (local.set before (i64.sub (i64.sub at 1) distance))
    (i64.store16 entry at)
    (i32.or (i64.ne (i64.load32_u before) word) (i64.lt_u before from)) if
      ; Where nothing has matched for long, up to 15 bytes are skipped.
      ${advance('at', '(i64.add 1 (i64.and (i64.shr_u (i64.sub at literal) 7) 15))')}
      br search
    end
    ${putLiterals('at')}

    (local.set most ${lesser('(i64.sub stop at)', matchMax)})
    (local.set count 4)
    loop:extend
      (local.set word (i64.xor (i64.load (i64.add at count)) (i64.load (i64.add before count))))
      ${advance('count', '(i64.shr_u (i64.ctz word) 3)')}
      (i64.eqz word) if (br_if extend (i64.lt_u count most)) end
    end
    (local.set count ${lesser('count', 'most')})

    ; The second byte stays only in a long reference.
    (i64.store8 to (i64.or (i64.shl (i64.sub ${lesser('count', 9)} 2) 5) (i64.shr_u distance 8)))
    (i64.store8+1 to (i64.sub count 9))
    ${advance('to', '(i64.extend_i32_u (i64.ge_u count 9))')}
    (i64.store8+1 to distance)
    ${advance('to', 2)}

    (local.set at (local.tee literal (i64.add at count)))
    ${remember('(i64.sub at 1)')}
    br search
  end end
  ${putLiterals('stop')}
  (i64.sub to ${compressedAt})
end

func compressInput (length i32) () -> i32
  (i32.wrap_i64 (call compress ${inputAt} (i64.add ${inputAt} (i64.extend_i32_u length))))
end

; Writes a length below 2^24 (rdb-writer.ts), and returns the address behind it.
func putCount (to i64 count i64) () -> i64
  (i64.lt_u count 64) if
    (i64.store8 to count)
    (return (i64.add to 1))
  end
  (i64.lt_u count 16384) if
    (i64.store8 to (i64.or 0x40 (i64.shr_u count 8)))
    (i64.store8+1 to count)
    (return (i64.add to 2))
  end
  (i64.store16 to 0x80)
  (i64.store8+2 to (i64.shr_u count 16))
  (i64.store8+3 to (i64.shr_u count 8))
  (i64.store8+4 to count)
  (i64.add to 5)
end

func putBytes (to i64 from i64 count i64) (stop i64) -> i64
  (local.set stop (i64.add to count))
  loop:copy
    ${copyWords(32, 'to', 0, 'from', 0)}
    ${advance('from', 32)}
    (br_if copy (i64.lt_u (local.tee to (i64.add to 32)) stop))
  end
  stop
end

func putString (to i64 from i64 count i64 compresses i32) (packed i64) -> i64
  compresses if
    (local.set packed (call compress from (i64.add from count)))
    (i64.le_u (i64.add packed ${savedLeastBytes}) count) if
      (i64.store8 to ${compressedMark})
      (local.set to (call putCount (call putCount (i64.add to 1) packed) count))
      (return (call putBytes to ${compressedAt} packed))
    end
  end
  (call putBytes (call putCount to count) from count)
end

func pack (length i32 compresses i32) (at i64 stop i64 to i64 kind i64 from i64 count i64) -> i32
  (local.set stop (i64.add (local.tee at ${inputAt}) (i64.extend_i32_u length)))
  (local.set to ${outputAt})
  block:done loop:pieces
    (local.set kind (i64.shr_u (i64.load32_u at) 30))
    (local.set count (i64.and (i64.load32_u at) 0x3fffffff))
    (local.set from (i64.add at ${pieceHeaderBytes}))
    (br_if done (i64.gt_u (i64.add from count) stop))
    (i64.eq kind ${Piece.raw}) if
      (local.set to (call putBytes to from count))
    else
      (br_if done (i64.ne kind ${Piece.string}))
      (local.set to (call putString to from count compresses))
    end
    (local.set at (i64.add from count))
    br pieces
  end end
  (i64.store32 ${readBytesAt} (i64.sub at ${inputAt}))
  (i32.wrap_i64 (i64.sub to ${outputAt}))
end`;
