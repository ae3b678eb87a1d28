/**
 * WebAssembly that reads byte ranges where they lie in an arena: it counts their bits, or combines them with a piece
 * of a result. That piece is in a second memory, which all arenas of a thread share. No byte outside a range is read.
 */
import type { Arena } from '../../memory/arena.ts';
import { assemble } from '../../memory/wasm-assembler.ts';
import { compileWasm, linkWasm, newScratchMemory, type ScratchMemory } from '../../memory/wasm-memory.ts';
import { hasSimd } from '../../memory/wasm-program.ts';

/** Combines `length` bytes of the arena, at most `pieceBytes`, with the first bytes of the piece. */
type Combine = (offset: number, length: number) => void;

export interface BitKernels {
  /** Returns how many bits are set. */
  readonly count: (offset: number, length: number) => number;
  readonly and: Combine;
  readonly or: Combine;
  readonly xor: Combine;
  readonly andNot: Combine;
  /** Leaves the bits that exactly one source has had, and notes those that several have had. */
  readonly once: Combine;
  /** The piece. Behind it stand the bits that `once` has noted. */
  readonly piece: Uint8Array;
}

export const pieceBytes: number = 16 * 1024;
const arenaPagesMax = 2 ** 18;

/** The instructions for words of one size. */
interface Width {
  readonly bytes: number;
  readonly type: 'i64' | 'v128';
  readonly load: string;
  readonly store: string;
}

/** Returns the code for the word that lies `offset` bytes behind the place of a loop. */
type Step = (width: Width, offset: number) => string;

const oneByte: Width = { bytes: 1, type: 'i64', load: 'i64.load8_u', store: 'i64.store8' };
const eightBytes: Width = { bytes: 8, type: 'i64', load: 'i64.load', store: 'i64.store' };
const sixteenBytes: Width = { bytes: 16, type: 'v128', load: 'v128.load', store: 'v128.store' };

const source: Step = ({ load }, offset) => `(${load}+${offset} from)`;
const inPiece: Step = ({ load }, offset) => `(${load}@1+${offset} at)`;
const toPiece = ({ store }: Width, offset: number, value: string): string => `(${store}@1+${offset} at ${value})`;
const without = ({ type }: Width, a: string, b: string): string =>
  type === 'v128' ? `(v128.andnot ${a} ${b})` : `(i64.and ${a} (i64.xor ${b} -1))`;

/** Begins a function over a range. Its numbers come as f64, since an i64 would need a bigint. */
const begin = (name: string, locals = '', result = ''): string => `
func ${name} (offset f64 bytes f64) (length i64 at i64 from i64 ${locals})${result}
  (local.set from (i64.trunc_f64_s offset))
  (local.set length (i64.trunc_f64_s bytes))`;

/** Repeats `body` for the next `bytes` of the range, as long as so many are left. */
const loop = (bytes: number, body: string): string => `
  block:done loop:next
    (br_if done (i64.gt_u (i64.add at ${bytes}) length))
    ${body}
    (local.set at (i64.add at ${bytes}))
    (local.set from (i64.add from ${bytes}))
    br next
  end end`;

function steps(step: Step, width: Width, count: number, offset = 0): string {
  return Array.from({ length: count }, (_, word) => step(width, offset + word * width.bytes)).join('\n');
}

/** Takes the rest of the range in ever smaller steps. */
function loops(step: Step, widest: Width): string {
  const rest = loop(8, step(eightBytes, 0)) + loop(1, step(oneByte, 0));
  return loop(4 * widest.bytes, steps(step, widest, 4)) + rest;
}

const countWord: Step = (width, offset) => `(local.set sum (i64.add sum (i64.popcnt ${source(width, offset)})))`;

const countVector = (vector: string, level: number): string => `(local.set sum (i64.add sum (i64.shl
    (i64.add (i64.popcnt (i64x2.extract_lane 0 ${vector})) (i64.popcnt (i64x2.extract_lane 1 ${vector}))) ${level})))`;

/**
 * Adds vectors up in carry-save form, column by column, so that only one in eight has its bits counted (Harley and
 * Seal; H. S. Warren, "Hacker's Delight", 5-1). Meanwhile the processor's scalar units count four further words.
 */
function countVectors(): string {
  /** Adds 2^level vectors from `offset` on into the columns below that level, and leaves the carry on the stack. */
  const carry = (level: number, offset: number): string => {
    if (level === 0) return source(sixteenBytes, offset);
    const column = `column${level - 1}`;
    return `${carry(level - 1, offset)} ${carry(level - 1, offset + (8 << level))} local.set b local.set a
      (v128.or (v128.and a b) (v128.and (local.tee a (v128.xor a b)) ${column}))
      (local.set ${column} (v128.xor a ${column}))`;
  };
  const body = `${carry(3, 0)} local.set a ${countVector('a', 3)} ${steps(countWord, eightBytes, 4, 128)}`;
  return loop(160, body) + [0, 1, 2].map((level) => countVector(`column${level}`, level)).join('\n');
}

const onceStep: Step = (width, offset) => {
  const { type } = width;
  const operands = `${inPiece(width, offset)} ${source(width, offset)}`;
  const repeated = inPiece(width, pieceBytes + offset);
  return `${toPiece(width, pieceBytes + offset, `(${type}.or ${repeated} (${type}.and ${operands}))`)}
    ${toPiece(width, offset, without(width, `(${type}.xor ${operands})`, repeated))}`;
};

function codeOf(usesSimd: boolean): string {
  const widest = usesSimd ? sixteenBytes : eightBytes;
  const combining = (name: string, result: (width: Width, old: string, next: string) => string): string => {
    const step: Step = (width, at) => toPiece(width, at, result(width, inPiece(width, at), source(width, at)));
    return `${begin(name)} ${loops(step, widest)} end`;
  };
  const vectors = usesSimd ? 'a v128 b v128 column0 v128 column1 v128 column2 v128' : '';
  return [
    begin('count', `sum i64 ${vectors}`, ' -> f64'),
    usesSimd ? countVectors() : '',
    `${loops(countWord, eightBytes)} (f64.convert_i64_s sum) end`,
    ...['and', 'or', 'xor'].map((name) => combining(name, ({ type }, old, next) => `(${type}.${name} ${old} ${next})`)),
    combining('andNot', without),
    `${begin('once')} ${loops(onceStep, widest)} end`,
  ].join('\n');
}

/** The modules with and without SIMD. A thread compiles one when it first needs it. */
const modules = new Map<boolean, object>();
const linked = new WeakMap<Arena, BitKernels>();
let scratch: ScratchMemory | undefined;

export function bitKernelsOf(arena: Arena): BitKernels {
  return linked.get(arena) ?? linkBitKernels(arena, hasSimd);
}

/** Gives an arena its kernels, in one of their two forms. */
export function linkBitKernels(arena: Arena, usesSimd: boolean): BitKernels {
  const memories = { arena: { pages: arenaPagesMax, isShared: true }, scratch: { pages: 1, isShared: false } };
  const module = modules.get(usesSimd) ?? compileWasm(assemble(codeOf(usesSimd), memories));
  modules.set(usesSimd, module);
  scratch ??= newScratchMemory(1);
  const { count, and, or, xor, andNot, once } = linkWasm(module, { arena: arena.memory, scratch }) as BitKernels;
  const kernels = { count, and, or, xor, andNot, once, piece: new Uint8Array(scratch.buffer) };
  linked.set(arena, kernels);
  return kernels;
}
