/**
 * A small assembler for WebAssembly. A module is written in the words of WebAssembly's own text format; `;` begins a
 * comment that ends with the line. It imports its memories, which have 64-bit addresses.
 *
 *   func half (bytes i64) (sum i32) -> i32    an exported function, its parameters, its further locals, and any result
 *     i32.load@1+8                            a load or store may name the second memory, and add an offset
 *     (local.set sum (i32.load bytes))        in parentheses, an instruction stands before its operands
 *     (i64.add bytes 8)                       a name alone is a `local.get`, and a number an `i64.const`
 *     loop:next  br next  end                 a branch names a block's label, or its depth
 *   end
 */

const numbers = { i32: 0x7f, i64: 0x7e, f32: 0x7d, f64: 0x7c, v128: 0x7b } as const;

/** The opcodes of instructions without an argument. Those of vectors follow a prefix. */
const plain: Readonly<Record<string, number>> = {
  else: 0x05,
  end: 0x0b,
  select: 0x1b,
  return: 0x0f,
  'i32.or': 0x72,
  'i32.wrap_i64': 0xa7,
  'i64.eqz': 0x50,
  'i64.eq': 0x51,
  'i64.ne': 0x52,
  'i64.gt_u': 0x56,
  'i64.le_u': 0x58,
  'i64.ge_u': 0x5a,
  'i64.ctz': 0x7a,
  'i64.sub': 0x7d,
  'i64.mul': 0x7e,
  'i64.or': 0x84,
  'i64.shr_u': 0x88,
  'i64.rotl': 0x89,
  'i32.eqz': 0x45,
  'i32.lt_u': 0x49,
  'i32.add': 0x6a,
  'i32.sub': 0x6b,
  'i32.and': 0x71,
  'i64.lt_u': 0x54,
  'i64.add': 0x7c,
  'i64.and': 0x83,
  'i64.xor': 0x85,
  'i64.shl': 0x86,
  'i64.popcnt': 0x7b,
  'f32.eq': 0x5b,
  'f32.add': 0x92,
  'f32.sub': 0x93,
  'f32.mul': 0x94,
  'f32.div': 0x95,
  'f32.min': 0x96,
  'f32.max': 0x97,
  'f64.sub': 0xa1,
  'f64.mul': 0xa2,
  'i64.extend_i32_u': 0xad,
  'i64.trunc_f64_s': 0xb0,
  'f32.convert_i32_s': 0xb2,
  'f32.convert_i64_u': 0xb5,
  'f32.demote_f64': 0xb6,
  'f64.convert_i64_s': 0xb9,
  'f64.promote_f32': 0xbb,
};
const vectors: Readonly<Record<string, number>> = {
  'i8x16.swizzle': 0x0e,
  'v128.and': 0x4e,
  'v128.andnot': 0x4f,
  'v128.or': 0x50,
  'v128.xor': 0x51,
  'i8x16.max_u': 0x79,
  'i32x4.shl': 0xab,
  'i32x4.shr_u': 0xad,
  'i16x8.extend_low_i8x16_s': 0x87,
  'i16x8.extend_high_i8x16_s': 0x88,
  'i32x4.dot_i16x8_s': 0xba,
  'i32x4.add': 0xae,
  'f32x4.add': 0xe4,
  'f32x4.sub': 0xe5,
  'f32x4.mul': 0xe6,
};
/** Instructions that read or write memory, with the power of two that their address should be a multiple of. */
const memory: Readonly<Record<string, readonly [opcode: readonly number[], alignment: number]>> = {
  'i32.load': [[0x28], 2],
  'i64.load': [[0x29], 3],
  'f32.load': [[0x2a], 2],
  'i64.load8_s': [[0x30], 0],
  'i64.load8_u': [[0x31], 0],
  'i64.load16_s': [[0x32], 1],
  'i64.load16_u': [[0x33], 1],
  'i64.load32_u': [[0x35], 2],
  'i64.store8': [[0x3c], 0],
  'i64.store16': [[0x3d], 1],
  'i64.store32': [[0x3e], 2],
  'i64.store': [[0x37], 3],
  'f32.store': [[0x38], 2],
  'v128.load': [[0xfd, 0x00], 3],
  'v128.store': [[0xfd, 0x0b], 3],
};
const locals: Readonly<Record<string, number>> = { 'local.get': 0x20, 'local.set': 0x21, 'local.tee': 0x22 };
const lanes: Readonly<Record<string, number>> = {
  'i32x4.extract_lane': 0x1b,
  'i64x2.extract_lane': 0x1d,
  'f32x4.extract_lane': 0x1f,
};
const blocks: Readonly<Record<string, number>> = { block: 0x02, loop: 0x03, if: 0x04 };
const branches: Readonly<Record<string, number>> = { br: 0x0c, br_if: 0x0d };
const vectorPrefix = 0xfd;
const emptyBlock = 0x40;

interface Func {
  readonly name: string;
  readonly parameters: readonly number[];
  readonly results: readonly number[];
  readonly body: readonly number[];
}

/** The names that an instruction can refer to. The label of the innermost block is the first. */
interface Scope {
  readonly functions: readonly string[];
  readonly variables: readonly string[];
  readonly labels: string[];
}

/** A shared memory has from one page to `pages`. Any other has exactly so many, which makes bounds checks cheaper. */
export interface MemoryImport {
  readonly pages: number;
  readonly isShared: boolean;
}

/** Returns the binary form of a module, which imports `NAME.memory` for each of `memories`. */
export function assemble(text: string, memories: Readonly<Record<string, MemoryImport>>): Uint8Array {
  const texts = text
    .replaceAll(/;.*/g, '')
    .split(/^func /m)
    .slice(1);
  const titles = texts.map((func) => /^\w+/.exec(func)![0]);
  const functions = texts.map((func) => assembleFunction(func, titles));
  const sharedWithMaximum = 0x07;
  const ownWithMaximum = 0x05;
  const imports = Object.entries(memories).map(([title, { pages, isShared }]) => {
    const least = isShared ? [sharedWithMaximum, 1] : [ownWithMaximum, ...unsigned(pages)];
    return name(title).concat(name('memory'), 2, least, unsigned(pages));
  });
  return Uint8Array.from([
    0x00,
    0x61,
    0x73,
    0x6d,
    0x01,
    0x00,
    0x00,
    0x00,
    ...section(
      1,
      functions.map(({ parameters, results }) => [0x60, ...sized(parameters), ...sized(results)]),
    ),
    ...section(2, imports),
    ...section(
      3,
      functions.map((_, index) => unsigned(index)),
    ),
    ...section(
      7,
      functions.map((func, index) => [...name(func.name), 0, ...unsigned(index)]),
    ),
    ...section(
      10,
      functions.map(({ body }) => sized(body)),
    ),
  ]);
}

function assembleFunction(text: string, functions: readonly string[]): Func {
  const [, title, parameterText, localText, result, code] =
    /^(\w+)\s*\(([^)]*)\)\s*\(([^)]*)\)(?: -> (\w+))?([^]*)$/.exec(text)!;
  const variables = `${parameterText} ${localText}`.trim().split(/\s+/);
  const names = variables.filter((_, i) => i % 2 === 0);
  const types = variables.filter((_, i) => i % 2 === 1).map((type) => numbers[type as keyof typeof numbers]);
  const parameterCount = (parameterText!.match(/\S+/g)?.length ?? 0) / 2;
  const declared = types.slice(parameterCount).map((type) => [1, type]);
  const instructions = assembleCode(code!, { functions, variables: names, labels: [] });
  const body = unsigned(declared.length).concat(declared.flat(), instructions);
  const results = result === undefined ? [] : [numbers[result as keyof typeof numbers]];
  return { name: title!, parameters: types.slice(0, parameterCount), results, body };
}

function assembleCode(code: string, scope: Scope): number[] {
  const words = code.match(/[()]|[^\s()]+/g)!;
  const bytes: number[] = [];
  /** The instructions whose parentheses are open. */
  const open: (readonly number[])[] = [];
  for (let at = 0; at < words.length; at++) {
    const opens = words[at] === '(';
    const word = words[opens ? ++at : at]!;
    const next = word === ')' ? open.pop()! : instruction(word, takesArgument(word) ? words[++at]! : '', scope);
    if (opens) open.push(next);
    else bytes.push(...next);
  }
  return bytes;
}

function takesArgument(word: string): boolean {
  return word in locals || word in lanes || word in branches || word === 'call' || word.endsWith('.const');
}

function instruction(word: string, argument: string, { functions, variables, labels }: Scope): readonly number[] {
  if (word === 'end') labels.shift();
  if (word in plain) return [plain[word]!];
  if (word in vectors) return [vectorPrefix, ...unsigned(vectors[word]!)];
  if (word in locals) return [locals[word]!, indexIn(variables, argument)];
  if (word in lanes) return [vectorPrefix, lanes[word]!, Number(argument)];
  if (word in branches) return [branches[word]!, /^\d/.test(argument) ? Number(argument) : indexIn(labels, argument)];
  if (variables.includes(word)) return [locals['local.get']!, variables.indexOf(word)];
  if (/^-?\d/.test(word)) return [0x42, ...signed(BigInt(word))];
  const [block = '', label = ''] = word.split(':');
  if (block in blocks) {
    labels.unshift(label);
    return [blocks[block]!, emptyBlock];
  }
  switch (word) {
    case 'call':
      return [0x10, indexIn(functions, argument)];
    case 'i32.const':
      return [0x41, ...signed(BigInt(argument))];
    case 'i64.const':
      return [0x42, ...signed(BigInt(argument))];
    case 'f32.const':
      return [0x43, ...new Uint8Array(Float32Array.of(Number(argument)).buffer)];
    case 'v128.const':
      // The bytes are repeated until they are 16.
      return [vectorPrefix, 0x0c, ...Buffer.alloc(16, Uint8Array.from(argument.split(','), Number))];
    default:
      return memoryInstruction(word);
  }
}

function indexIn(names: readonly string[], wanted: string): number {
  if (!names.includes(wanted)) throw new TypeError(`nothing is named ${wanted}`);
  return names.indexOf(wanted);
}

function memoryInstruction(word: string): readonly number[] {
  const [, operation, ofThread, offset = '0'] = /^([\w.]+?)(@1)?(?:\+(\d+))?$/.exec(word) ?? [];
  const known = memory[operation ?? ''];
  if (known === undefined) throw new TypeError(`no instruction ${word}`);
  const [opcode, alignment] = known;
  const namesMemory = 0x40;
  const place = ofThread === undefined ? [alignment] : [alignment | namesMemory, 1];
  return [...opcode, ...place, ...unsigned(Number(offset))];
}

function section(id: number, items: readonly (readonly number[])[]): readonly number[] {
  return [id, ...sized([...unsigned(items.length), ...items.flat()])];
}

function sized(bytes: readonly number[]): readonly number[] {
  return [...unsigned(bytes.length), ...bytes];
}

function name(text: string): readonly number[] {
  return sized([...Buffer.from(text)]);
}

/** Returns a number in LEB128. */
function unsigned(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(Math.floor(value / 0x80))];
}

function signed(bits: bigint): readonly number[] {
  const value = BigInt.asIntN(64, bits);
  const low = Number(value & 0x7fn);
  return value >= -0x40n && value < 0x40n ? [low] : [low | 0x80, ...signed(value >> 7n)];
}
