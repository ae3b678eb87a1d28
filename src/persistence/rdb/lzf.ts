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

/** Returns the `outBytes` bytes that `length` bytes from `offset` on stand for. Throws BadFormatError. */
export function decompressLzf(bytes: Uint8Array, offset: number, length: number, outBytes: number): Uint8Array {
  const out = new Uint8Array(outBytes);
  decompressLzfInto(out, outBytes, bytes, offset, offset + length);
  return out;
}

/** Decompresses the bytes from `start` to `end` into the first `outBytes` bytes of `out`. Throws BadFormatError. */
export function decompressLzfInto(
  out: Uint8Array,
  outBytes: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const { functions, u8, i32 } = (program ??= loadWasm(code, outputAt + windowBytes + slackBytes));
  let to = 0;
  for (let at = start; at < end;) {
    const keptBytes = Math.min(to, distanceMax);
    copyBytes(u8, outputAt, out, to - keptBytes, keptBytes);
    copyBytes(u8, inputAt, bytes, at, Math.min(end - at, windowBytes + literalsMax));
    const count = functions.expand(Math.min(end - at, windowBytes), keptBytes) - keptBytes;
    expectFormat(count > 0, 'a compressed reference is within bounds');
    at += i32[0]!;
    expectFormat(at <= end && to + count <= outBytes, 'compressed bytes are within bounds');
    copyBytes(out, to, u8, outputAt + keptBytes, count);
    to += count;
  }
  expectFormat(to === outBytes, 'compressed bytes have the length that was announced');
}
