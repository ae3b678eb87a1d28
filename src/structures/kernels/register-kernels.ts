/**
 * WebAssembly for the 16,384 registers of a dense HyperLogLog, which has 6 bits for each. Inputs are copied into its
 * memory. Four registers are three bytes when they are packed, and a word of 32 bits when they have a byte each.
 */
import { copyBytes, copyUnshared } from '../../base/copy-bytes.ts';
import { hasSimd, loadWasm, type WasmProgram } from '../../memory/wasm-program.ts';

const registerCount = 16_384;
const packedBytes = (registerCount * 6) / 8;
const valueCount = 64;
/** Counts take turns between so many histograms, so that none has to wait for the one before. */
const histogramCount = 8;

// The memory has a byte for each register, the packed registers, room for a vector, and the histograms.
const packedAt = registerCount;
const spareAt = packedAt + packedBytes;
const histogramsAt = spareAt + 16;
const histogramBytes = valueCount * 4;

/** A function that does `step` for each `count` registers, which are at `at`, and packed at `packed`. */
const overRegisters = (name: string, count: number, locals: string, step: string, before = ''): string => `
func ${name} () (at i64 packed i64 ${locals})
  ${before}
  (local.set packed ${packedAt})
  loop:next
    ${step}
    (local.set packed (i64.add packed ${(count * 6) / 8}))
    (br_if next (i64.lt_u (local.tee at (i64.add at ${count})) ${registerCount}))
  end
end`;

/** The same for 16 registers, with constant vectors. They pass through memory, or V8 would build them in each round. */
function overVectors(name: string, constants: Readonly<Record<string, string>>, step: string): string {
  const locals = ['word', ...Object.keys(constants)].map((local) => `${local} v128`);
  const before = Object.entries(constants).map(
    ([local, bytes]) => `(v128.store ${spareAt} (v128.const ${bytes})) (local.set ${local} (v128.load ${spareAt}))`,
  );
  return overRegisters(name, 16, locals.join(' '), step, before.join('\n'));
}

/** Keeps the bits of `word` that one mask has, and shifts others to where a second mask has bits. */
const regroup = (kept: string, shift: string, bits: number, moved: string): string =>
  `(local.set word (v128.or (v128.and word ${kept}) (v128.and (i32x4.${shift} word (i32.const ${bits})) ${moved})))`;
const lowMasks = { lowPair: '255,15,0,0', lowOne: '63,0' };

const simdCode = [
  overVectors(
    'merge',
    { ...lowMasks, highPair: '0,0,255,15', highOne: '0,63', order: '0,1,2,2,3,4,5,5,6,7,8,8,9,10,11,11' },
    `
    (local.set word (i8x16.swizzle (v128.load packed) order))
    ${regroup('lowPair', 'shl', 4, 'highPair')}
    ${regroup('lowOne', 'shl', 2, 'highOne')}
    (v128.store at (i8x16.max_u word (v128.load at)))`,
  ),
  overVectors(
    'pack',
    { ...lowMasks, highPair: '0,240,255,0', highOne: '192,15', order: '0,1,2,4,5,6,8,9,10,12,13,14' },
    `
    (local.set word (v128.load at))
    ${regroup('lowOne', 'shr_u', 2, 'highOne')}
    ${regroup('lowPair', 'shr_u', 4, 'highPair')}
    (v128.store packed (i8x16.swizzle word order))`,
  ),
];

const eachOfFour = (step: (i: number) => string): string => [0, 1, 2, 3].map(step).join('\n');

const scalarCode = [
  overRegisters(
    'merge',
    4,
    'next i64 old i64',
    eachOfFour(
      (i) => `
    (local.set next (i64.and (i64.shr_u (i64.load32_u packed) ${i * 6}) ${valueCount - 1}))
    (local.set old (i64.load8_u+${i} at))
    (i64.store8+${i} at (select next old (i64.gt_u next old)))`,
    ),
  ),
  overRegisters(
    'pack',
    4,
    '',
    `
    (i64.store32 packed 0 ${eachOfFour((i) => `(i64.shl (i64.load8_u+${i} at) ${i * 6}) i64.or`)})`,
  ),
];

/** Counts the eight registers of `word`, which are `bits` apart. */
function countEach(bits: number): string {
  return Array.from({ length: histogramCount }, (_, i) => {
    const histogram = histogramsAt + i * histogramBytes;
    return `(local.set cell (i64.shl (i64.and (i64.shr_u word ${i * bits}) ${valueCount - 1}) 2))
      (i64.store32+${histogram} cell (i64.add (i64.load32_u+${histogram} cell) 1))`;
  }).join('\n');
}

const countingCode = [
  overRegisters('countPacked', 8, 'word i64 cell i64', `(local.set word (i64.load packed)) ${countEach(6)}`),
  // Registers that are 0 are mostly not counted.
  overRegisters(
    'countBytes',
    8,
    'word i64 cell i64',
    `(i64.ne (local.tee word (i64.load at)) 0) if ${countEach(8)} end`,
  ),
];

type Program = WasmProgram<Record<'merge' | 'pack' | 'countPacked' | 'countBytes', () => void>>;
let program: Program | undefined;

/** Gives this thread the kernels, in one of their two forms. */
export function loadRegisterKernels(usesSimd: boolean): Program {
  const code = [...(usesSimd ? simdCode : scalarCode), ...countingCode].join('');
  return (program = loadWasm(code, histogramsAt + histogramCount * histogramBytes));
}

function load(): Program {
  return program ?? loadRegisterKernels(hasSimd);
}

/** Raises each of `registers`, which have a byte each, to the one that is packed from `offset` on. */
export function mergePacked(registers: Uint8Array, bytes: Uint8Array, offset: number): void {
  const { functions, u8 } = load();
  u8.set(registers);
  copyBytes(u8, packedAt, bytes, offset, packedBytes);
  functions.merge();
  copyUnshared(registers, 0, u8, 0, registerCount);
}

export function pack(registers: Uint8Array, bytes: Uint8Array, offset: number): void {
  const { functions, u8 } = load();
  u8.set(registers);
  functions.pack();
  copyUnshared(bytes, offset, u8, packedAt, packedBytes);
}

/** Fills `histogram` with how many of the registers that are packed from `offset` on have each value. */
export function countPacked(histogram: Int32Array, bytes: Uint8Array, offset: number): void {
  const { functions, u8 } = load();
  copyBytes(u8, packedAt, bytes, offset, packedBytes);
  functions.countPacked();
  takeCounts(histogram);
}

export function countRegisters(histogram: Int32Array, registers: Uint8Array): void {
  const { functions, u8 } = load();
  u8.set(registers);
  functions.countBytes();
  takeCounts(histogram);
}

/** Sums the histograms up, and leaves them empty. The registers that have no other value are 0. */
function takeCounts(histogram: Int32Array): void {
  const { i32 } = load();
  const first = histogramsAt / 4;
  let zeros = registerCount;
  for (let value = 1; value < valueCount; value++) {
    let count = 0;
    for (let i = 0; i < histogramCount; i++) count += i32[first + i * valueCount + value]!;
    histogram[value] = count;
    zeros -= count;
  }
  histogram[0] = zeros;
  i32.fill(0, first, first + histogramCount * valueCount);
}
