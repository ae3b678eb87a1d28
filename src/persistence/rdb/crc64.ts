/**
 * The CRC-64 that ends DUMP payloads and RDB files: the Jones polynomial 0xad93d23594c935a9, reflected, starting
 * from 0, without a final xor (as in Redis; the check value of "123456789" is e9c6d914c4b8d9ca). The 64 bits are kept
 * as two int32 words, low and high.
 *
 * Sixteen bytes are taken in together: table k tells what a byte makes of the checksum when k more bytes follow it.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { loadWasm, type WasmProgram } from '../../memory/wasm-program.ts';

const reflectedPolynomial = '0x95ac9329ac4bc9b5';
const stepBytes = 16;
const tableBytes = 256 * 8;

// The program's memory has the tables, the checksum, and a window of the input.
const sumAt = stepBytes * tableBytes;
const inputAt = sumAt + 64;
const windowBytes = 16 * 1024;

/** The entry of a table for the lowest byte of `value`. V8 checks the bounds faster if a load has no offset. */
const entry = (table: number, value: string): string =>
  `(i64.load (i64.add ${table * tableBytes} (i64.shl (i64.and ${value} 255) 3)))`;

/** What the eight bytes of `word` make of the checksum when `following` more bytes follow. */
const sumOfWord = (following: number): string =>
  Array.from({ length: 8 }, (_, i) => entry(following + 7 - i, `(i64.shr_u word ${8 * i})`)).reduce(
    (sum, next) => `(i64.xor ${sum} ${next})`,
  );

const code = `
func fillTables () (at i64 sum i64 bit i64)
  loop:first
    (local.set sum (i64.shr_u at 3))
    (local.set bit 0)
    loop:bits
      (local.set sum (i64.xor (i64.shr_u sum 1) (i64.mul (i64.and sum 1) ${reflectedPolynomial})))
      (br_if bits (i64.lt_u (local.tee bit (i64.add bit 1)) 8))
    end
    (i64.store at sum)
    (br_if first (i64.lt_u (local.tee at (i64.add at 8)) ${tableBytes}))
  end
  loop:others
    (local.set sum (i64.load (i64.sub at ${tableBytes})))
    (i64.store at (i64.xor (i64.shr_u sum 8) ${entry(0, 'sum')}))
    (br_if others (i64.lt_u (local.tee at (i64.add at 8)) ${sumAt}))
  end
end

func update (length i32) (at i64 stop i64 sum i64 word i64)
  (local.set stop (i64.extend_i32_u length))
  (local.set sum (i64.load ${sumAt}))
  loop:steps
    (i64.le_u (i64.add at ${stepBytes}) stop) if
      (local.set word (i64.load+${inputAt + 8} at))
      ${sumOfWord(0)}
      (local.set word (i64.xor (i64.load+${inputAt} at) sum))
      ${sumOfWord(8)}
      i64.xor local.set sum
      (local.set at (i64.add at ${stepBytes}))
      br steps
    end
  end
  loop:bytes
    (i64.lt_u at stop) if
      (local.set sum (i64.xor (i64.shr_u sum 8) ${entry(0, `(i64.xor sum (i64.load8_u+${inputAt} at))`)}))
      (local.set at (i64.add at 1))
      br bytes
    end
  end
  (i64.store ${sumAt} sum)
end`;

type Program = WasmProgram<{ fillTables(): void; update(length: number): void }>;

let program: Program | undefined;

export class Crc64 {
  low = 0;
  high = 0;

  update(bytes: Uint8Array, offset: number, length: number): this {
    const { functions, u8, i32 } = (program ??= load());
    i32[sumAt / 4] = this.low;
    i32[sumAt / 4 + 1] = this.high;
    for (let done = 0; done < length; done += windowBytes) {
      const count = Math.min(windowBytes, length - done);
      copyBytes(u8, inputAt, bytes, offset + done, count);
      functions.update(count);
    }
    this.low = i32[sumAt / 4]!;
    this.high = i32[sumAt / 4 + 1]!;
    return this;
  }
}

function load(): Program {
  const loaded: Program = loadWasm(code, inputAt + windowBytes);
  loaded.functions.fillTables();
  return loaded;
}
