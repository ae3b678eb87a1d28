/**
 * Decompression of LZF (Marc Lehmann's LibLZF), which Redis uses in RDB files. A control byte below 32
 * is followed by that many literal bytes and one more; a larger one refers back: its top three bits are
 * the length less 2 (7: the next byte is added), its lower five the top of a 13-bit distance less 1.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { copyWords, loadWasm, type WasmProgram, wordBytes } from '../../memory/wasm-program.ts';
import { expectFormat } from './bad-format.ts';

export const literalsMax = 32;
export const distanceMax = 8192;
export const matchMax = 264;

// The program's memory has the number of bytes that it has read, and windows of the input and of the output.
const windowBytes = 30 * 1024;
/** The last item may end behind a window, and bytes are copied 16 at a time. */
const slackBytes = 512;
const inputAt = 64;
const outputAt = inputAt + windowBytes + slackBytes;

const code = `
; Expands the items that begin within "length" bytes, behind "kept" bytes of earlier output, until the window is full.
; Returns the length of all output, or -1 at a reference to something before it.
func expand (length i32 kept i32) (at i64 stop i64 to i64 control i64 count i64 from i64 next i64) -> i32
  (local.set stop (i64.extend_i32_u length))
  (local.set to (i64.extend_i32_u kept))
  block:done loop:items
    (br_if done (i64.ge_u at stop))
    (br_if done (i64.ge_u to ${windowBytes}))
    (local.set control (i64.load8_u+${inputAt} at))
    (i64.lt_u control ${literalsMax}) if
      ${copyWords(literalsMax, 'to', outputAt, 'at', inputAt + 1)}
      (local.set to (i64.add to (i64.add control 1)))
      (local.set at (i64.add at (i64.add control 2)))
      br items
    end
    (i64.eq (local.tee count (i64.shr_u control 5)) 7) if
      (local.set count (i64.add 7 (i64.load8_u+${inputAt} (local.tee at (i64.add at 1)))))
    end
    (local.set from (i64.or (i64.shl (i64.and control 31) 8) (i64.load8_u+${inputAt + 1} at)))
    (i64.ge_u from to) if (return (i32.const -1)) end
    (local.set from (i64.sub (i64.sub to from) 1))
    (local.set at (i64.add at 2))
    (local.set next (i64.add to (i64.add count 2)))
    loop:copy
      ${copyWords(16, 'to', outputAt, 'from', outputAt)}
      (i64.lt_u (i64.sub to from) ${wordBytes}) if
        ; Only one period of the pattern was there to be copied. Now there are two.
        (local.set to (i64.add to (i64.sub to from)))
      else
        (local.set to (i64.add to 16))
        (local.set from (i64.add from 16))
      end
      (br_if copy (i64.lt_u to next))
    end
    (local.set to next)
    br items
  end end
  (i64.store32 0 at)
  (i32.wrap_i64 to)
end`;

let program: WasmProgram<{ expand(length: number, kept: number): number }> | undefined;

/** Compressed bytes, of which `need` brings the next ones into `bytes`, from `pos` on. */
export interface LzfInput {
  readonly bytes: Uint8Array;
  pos: number;
  need(count: number): void;
}

/** Decompresses the next `length` bytes of `input` into the first `outBytes` bytes of `out`. Throws BadFormatError. */
export function decompressLzfInto(out: Uint8Array, outBytes: number, input: LzfInput, length: number): void {
  const { functions, u8, i32 } = (program ??= loadWasm(code, outputAt + windowBytes + slackBytes));
  let to = 0;
  for (let left = length; left > 0; left -= i32[0]!) {
    const keptBytes = Math.min(to, distanceMax);
    const inputBytes = Math.min(left, windowBytes + literalsMax);
    input.need(inputBytes);
    copyBytes(u8, outputAt, out, to - keptBytes, keptBytes);
    copyBytes(u8, inputAt, input.bytes, input.pos, inputBytes);
    const count = functions.expand(Math.min(left, windowBytes), keptBytes) - keptBytes;
    expectFormat(count > 0, 'a compressed reference is within bounds');
    expectFormat(i32[0]! <= left && to + count <= outBytes, 'compressed bytes are within bounds');
    input.pos += i32[0]!;
    copyBytes(out, to, u8, outputAt + keptBytes, count);
    to += count;
  }
  expectFormat(to === outBytes, 'compressed bytes have the length that was announced');
}
