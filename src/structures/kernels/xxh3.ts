/**
 * Computes XXH3 with 64 bits and seed 0, after the xxHash specification (doc/xxhash_spec.md of Cyan4973/xxHash). It is
 * the digest of DIGEST, IFDEQ and IFDNE. The input is copied into the memory of WebAssembly code, a window at a time.
 */
import { storeBytes } from '../../base/store-bytes.ts';
import { loadWasm, type WasmProgram } from '../../memory/wasm-program.ts';

const prime32 = [0x9e3779b1, 0x85ebca77, 0xc2b2ae3d] as const;
const prime64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
] as const;
const primeMx = [0x165667919e3779f9n, 0x9fb21c651e98df25n] as const;
const firstLanes = [prime32[2], prime64[0], prime64[1], prime64[2], prime64[3], prime32[1], prime64[4], prime32[0]];
const secretHex =
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f' +
  'cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c' +
  '3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
  'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364' +
  'eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e' +
  '2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e';
const shortBytesMax = 240;
const stripeBytes = 64;
const blockBytes = 1024;
const windowBytes = 16 * blockBytes;

// The memory has the window of the input, the secret, the eight accumulators of a long input, and the digest.
const secretAt = windowBytes;
const lanesAt = secretAt + 192;
const digestAt = lanesAt + 64;

const low = (value: string): string => `(i64.and ${value} 0xffffffff)`;
const high = (value: string): string => `(i64.shr_u ${value} 32)`;
const xorShifted = (local: string, bits: number): string => `(i64.xor ${local} (i64.shr_u ${local} ${bits}))`;
const secretPair = (at: number): string => `(i64.xor (i64.load ${secretAt + at}) (i64.load ${secretAt + at + 8}))`;
const eachLane = (step: (lane: number) => string): string => firstLanes.map((_, lane) => step(lane)).join('\n');

const shortCode = `
; The xor of the two halves of a product of 128 bits.
func fold (a i64 b i64) (first i64 second i64) -> i64
  (local.set first (i64.add (i64.mul ${high('a')} ${low('b')}) ${high(`(i64.mul ${low('a')} ${low('b')})`)}))
  (local.set second (i64.add (i64.mul ${low('a')} ${high('b')}) ${low('first')}))
  (i64.xor (i64.mul a b) (i64.add (i64.mul ${high('a')} ${high('b')}) (i64.add ${high('first')} ${high('second')})))
end

; Mixes 16 bytes of the memory with 16 bytes of the secret.
func mix (at i64 key i64) () -> i64
  (call fold
    (i64.xor (i64.load at) (i64.load+${secretAt} key))
    (i64.xor (i64.load+8 at) (i64.load+${secretAt + 8} key)))
end

func avalanche (sum i64) () -> i64
  (local.set sum (i64.mul ${xorShifted('sum', 37)} ${primeMx[0]}))
  ${xorShifted('sum', 32)}
end

func upTo3 (length i64) (sum i64) -> i64
  (local.set sum ${secretPair(56)})
  (i64.ne length 0) if
    (i64.or (i64.load8_u (i64.sub length 1)) (i64.shl length 8))
    (i64.or (i64.shl (i64.load8_u 0) 16) (i64.shl (i64.load8_u (i64.shr_u length 1)) 24))
    i64.or (i64.xor (i64.load32_u ${secretAt}) (i64.load32_u ${secretAt + 4})) i64.xor local.set sum
  end
  (local.set sum (i64.mul ${xorShifted('sum', 33)} ${prime64[1]}))
  (local.set sum (i64.mul ${xorShifted('sum', 29)} ${prime64[2]}))
  ${xorShifted('sum', 32)}
end

func upTo8 (length i64) (sum i64) -> i64
  (local.set sum (i64.xor ${secretPair(8)} (i64.or (i64.load32_u (i64.sub length 4)) (i64.shl (i64.load32_u 0) 32))))
  (local.set sum (i64.mul (i64.xor sum (i64.xor (i64.rotl sum 49) (i64.rotl sum 24))) ${primeMx[1]}))
  (local.set sum (i64.mul (i64.xor sum (i64.add (i64.shr_u sum 35) length)) ${primeMx[1]}))
  ${xorShifted('sum', 28)}
end

func upTo16 (length i64) (first i64 last i64 swapped i64) -> i64
  (local.set first (i64.xor ${secretPair(24)} (i64.load 0)))
  (local.set last (i64.xor ${secretPair(40)} (i64.load (i64.sub length 8))))
  ${eachLane((byte) => `(local.set swapped (i64.or (i64.shl swapped 8) (i64.and (i64.shr_u first ${byte * 8}) 255)))`)}
  (call avalanche (i64.add (i64.add length swapped) (i64.add last (call fold first last))))
end

func upTo128 (length i64) (sum i64 at i64) -> i64
  (local.set sum (i64.mul length ${prime64[0]}))
  loop:pairs
    (local.set sum (i64.add sum (call mix at (i64.shl at 1))))
    (local.set sum (i64.add sum (call mix (i64.sub (i64.sub length at) 16) (i64.add (i64.shl at 1) 16))))
    (br_if pairs (i64.lt_u (i64.shl (local.tee at (i64.add at 16)) 1) length))
  end
  (call avalanche sum)
end

func upTo240 (length i64) (sum i64 at i64) -> i64
  (local.set sum (i64.mul length ${prime64[0]}))
  loop:chunks
    (local.set sum (i64.add sum (call mix at (select at (i64.sub at 125) (i64.lt_u at 128)))))
    (i64.eq at 112) if (local.set sum (call avalanche sum)) end
    (br_if chunks (i64.le_u (i64.add (local.tee at (i64.add at 16)) 16) length))
  end
  (call avalanche (i64.add sum (call mix (i64.sub length 16) 119)))
end

func hashShort (bytes i32) (length i64)
  (local.set length (i64.extend_i32_u bytes))
  ${[3, 8, 16, 128, 240]
    .map((most) => `(i64.le_u length ${most}) if (i64.store ${digestAt} (call upTo${most} length)) return end`)
    .join('\n')}
end`;

const longCode = `
func begin () ()
  ${eachLane((lane) => `(i64.store ${lanesAt + lane * 8} ${firstLanes[lane]})`)}
end

; Adds the stripes from "at" to "stop". Each word is added to the neighbouring lane, and its product to its own.
func accumulate (at i64 stop i64 key i64) (word i64 ${eachLane((lane) => `lane${lane} i64`)})
  (i64.ge_u at stop) if return end
  ${eachLane((lane) => `(local.set lane${lane} (i64.load ${lanesAt + lane * 8}))`)}
  loop:stripes
    ${eachLane(
      (lane) => `(local.set lane${lane ^ 1} (i64.add lane${lane ^ 1} (local.tee word (i64.load+${lane * 8} at))))
      (local.set word (i64.xor word (i64.load+${secretAt + lane * 8} key)))
      (local.set lane${lane} (i64.add lane${lane} (i64.mul ${low('word')} ${high('word')})))`,
    )}
    (local.set key (i64.add key 8))
    (br_if stripes (i64.lt_u (local.tee at (i64.add at ${stripeBytes})) stop))
  end
  ${eachLane((lane) => `(i64.store ${lanesAt + lane * 8} lane${lane})`)}
end

func addBlocks (bytes i32) (at i64 word i64)
  loop:blocks
    (call accumulate at (i64.add at ${blockBytes}) 0)
    ${eachLane(
      (lane) => `(local.set word (i64.load ${lanesAt + lane * 8}))
      (local.set word (i64.xor ${xorShifted('word', 47)} (i64.load ${secretAt + 128 + lane * 8})))
      (i64.store ${lanesAt + lane * 8} (i64.mul word ${prime32[0]}))`,
    )}
    (br_if blocks (i64.lt_u (local.tee at (i64.add at ${blockBytes})) (i64.extend_i32_u bytes)))
  end
end

; The window has the input's last stripe, and behind that the whole stripes that precede the last byte in its block.
func finish (bytes i32 length i32) ()
  (call accumulate ${stripeBytes} (i64.add ${stripeBytes} (i64.extend_i32_u bytes)) 0)
  (call accumulate 0 ${stripeBytes} 121)
  ${digestAt} (i64.mul (i64.extend_i32_u length) ${prime64[0]})
  ${[0, 16, 32, 48].map((at) => `(call mix ${lanesAt + at} ${11 + at}) i64.add`).join('\n')}
  call avalanche i64.store
end`;

interface Functions {
  hashShort(length: number): void;
  begin(): void;
  addBlocks(bytes: number): void;
  finish(bytes: number, length: number): void;
}

const hexDigits = Uint8Array.from(Buffer.from('0123456789abcdef'));
const digits = new Uint8Array(16);
let program: WasmProgram<Functions> | undefined;

/** Returns the digest of `length` bytes from `offset` in 16 lower-case hex digits, valid until the next call. */
export function xxh3(bytes: Uint8Array, offset: number, length: number): Uint8Array {
  const { functions, u8 } = (program ??= load());
  if (length > shortBytesMax) {
    hashLong(program, bytes, offset, length);
  } else {
    storeBytes(u8, 0, bytes, offset, length);
    functions.hashShort(length);
  }
  for (let i = 0; i < 8; i++) {
    digits[2 * i] = hexDigits[u8[digestAt + 7 - i]! >> 4]!;
    digits[2 * i + 1] = hexDigits[u8[digestAt + 7 - i]! & 15]!;
  }
  return digits;
}

function load(): WasmProgram<Functions> {
  const loaded = loadWasm<Functions>(shortCode + longCode, digestAt + 8);
  loaded.u8.set(Buffer.from(secretHex, 'hex'), secretAt);
  return loaded;
}

function hashLong({ functions, u8 }: WasmProgram<Functions>, bytes: Uint8Array, offset: number, length: number): void {
  const lastBlock = (length - 1) & -blockBytes;
  functions.begin();
  for (let from = 0; from < lastBlock; from += windowBytes) {
    const taken = Math.min(windowBytes, lastBlock - from);
    storeBytes(u8, 0, bytes, offset + from, taken);
    functions.addBlocks(taken);
  }
  const restBytes = (length - 1 - lastBlock) & -stripeBytes;
  storeBytes(u8, 0, bytes, offset + length - stripeBytes, stripeBytes);
  storeBytes(u8, stripeBytes, bytes, offset + lastBlock, restBytes);
  functions.finish(restBytes, length);
}
