/** MurmurHash64A in 64-bit words for longer inputs, which are copied into WebAssembly's memory in windows. */
import { MurmurHash64A } from '../../base/murmur-hash64a.ts';
import { storeBytes } from '../../base/store-bytes.ts';
import { loadWasm, type WasmProgram } from '../../memory/wasm-program.ts';

const multiplier = '0xc6a4a7935bd1e995';
const shortBytesMax = 32;
const windowBytes = 16 * 1024;
/** The hash stands behind the window, and before that its seed. */
const hashAt = windowBytes + 8;

const times = (value: string): string => `(i64.mul ${value} ${multiplier})`;
const folded = (local: string): string => `(i64.xor ${local} (i64.shr_u ${local} 47))`;

/** Takes in the `bytes` bytes of the window, which begin at byte `from` of an input of `length`. */
const code = `
func update (from i32 bytes i32 length i32) (at i64 stop i64 hash i64 block i64)
  (local.set stop (i64.extend_i32_u bytes))
  (local.set hash (i64.load ${hashAt}))
  (i32.eqz from) if (local.set hash (i64.xor hash ${times('(i64.extend_i32_u length)')})) end
  block:done loop:blocks
    (br_if done (i64.gt_u (i64.add at 8) stop))
    (local.set block ${times('(i64.load at)')})
    (local.set hash ${times(`(i64.xor hash ${times(folded('block'))})`)})
    (local.set at (i64.add at 8))
    br blocks
  end end
  (i64.lt_u at stop) if
    (local.set block (i64.and (i64.load at) (i64.sub (i64.shl 1 (i64.shl (i64.sub stop at) 3)) 1)))
    (local.set hash ${times('(i64.xor hash block)')})
  end
  (i32.eqz (i32.sub length (i32.add from bytes))) if
    (local.set hash ${times(folded('hash'))})
    (local.set hash ${folded('hash')})
  end
  (i64.store ${hashAt} hash)
end
`;

let program: WasmProgram<{ update(from: number, bytes: number, length: number): void }> | undefined;

export class WideMurmurHash64A extends MurmurHash64A {
  override hash(bytes: Uint8Array, offset: number, length: number): void {
    if (length <= shortBytesMax) return super.hash(bytes, offset, length);
    const { functions, u8, i32 } = (program ??= loadWasm(code, hashAt + 8));
    i32[hashAt / 4] = this.seedLo;
    i32[hashAt / 4 + 1] = this.seedHi;
    for (let from = 0; from < length; from += windowBytes) {
      const taken = Math.min(windowBytes, length - from);
      storeBytes(u8, 0, bytes, offset + from, taken);
      functions.update(from, taken, length);
    }
    this.lo = i32[hashAt / 4]!;
    this.hi = i32[hashAt / 4 + 1]!;
  }
}
