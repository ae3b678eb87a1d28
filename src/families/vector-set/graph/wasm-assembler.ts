/**
 * A small assembler for WebAssembly. A module is written as text, one instruction after the other, in the words of WebAssembly's own
 * text format; `;` begins a comment that ends with the line. It imports two memories with 64-bit addresses:
 *
 *   0   the arena that is shared by threads, `arena.memory`
 *   1   memory of the thread's own, `scratch.memory`. Instructions that mean it end in `@1`
 *
 *   func half (bytes i64) (sum i32)      a function that is exported, its parameters, and its further locals
 *     i32.load@1+8                       loads, and stores, may add an offset to the address
 *   end
 */

const numbers = { i32: 0x7f, i64: 0x7e, f32: 0x7d, v128: 0x7b } as const;

/** The opcodes of instructions without an argument. Those of vectors follow a prefix. */
const plain: Readonly<Record<string, number>> = {
  'else': 0x05, 'end': 0x0b, 'select': 0x1b,
  'i32.eqz': 0x45, 'i32.lt_u': 0x49, 'i32.add': 0x6a, 'i32.sub': 0x6b, 'i32.and': 0x71,
  'i64.lt_u': 0x54, 'i64.add': 0x7c, 'i64.and': 0x83, 'i64.xor': 0x85, 'i64.shl': 0x86, 'i64.popcnt': 0x7b,
  'f32.eq': 0x5b, 'f32.add': 0x92, 'f32.sub': 0x93, 'f32.mul': 0x94, 'f32.div': 0x95, 'f32.min': 0x96, 'f32.max': 0x97,
  'f64.sub': 0xa1, 'f64.mul': 0xa2,
  'i64.extend_i32_u': 0xad, 'f32.convert_i32_s': 0xb2, 'f32.convert_i64_u': 0xb5, 'f32.demote_f64': 0xb6, 'f64.promote_f32': 0xbb,
};
const vectors: Readonly<Record<string, number>> = {
  'i16x8.extend_low_i8x16_s': 0x87, 'i16x8.extend_high_i8x16_s': 0x88, 'i32x4.dot_i16x8_s': 0xba, 'i32x4.add': 0xae,
  'f32x4.add': 0xe4, 'f32x4.sub': 0xe5, 'f32x4.mul': 0xe6,
};
/** Instructions that read or write memory, with the power of two that their address should be a multiple of. */
const memory: Readonly<Record<string, readonly [opcode: readonly number[], alignment: number]>> = {
  'i32.load': [[0x28], 2], 'i64.load': [[0x29], 3], 'f32.load': [[0x2a], 2],
  'i64.store': [[0x37], 3], 'f32.store': [[0x38], 2],
  'v128.load': [[0xfd, 0x00], 3], 'v128.store': [[0xfd, 0x0b], 3],
};
const locals: Readonly<Record<string, number>> = { 'local.get': 0x20, 'local.set': 0x21, 'local.tee': 0x22 };
const lanes: Readonly<Record<string, number>> = { 'i32x4.extract_lane': 0x1b, 'f32x4.extract_lane': 0x1f };
const vectorPrefix = 0xfd;
const emptyBlock = 0x40;

interface Func {
  readonly name: string;
  readonly parameters: readonly number[];
  readonly body: readonly number[];
}

/** Returns the binary form of a module. `arenaPages` is the greatest size of the arena's memory. */
export function assemble(text: string, arenaPages: number, scratchPages: number): Uint8Array {
  const functions = text.replaceAll(/;.*/g, '').split(/^func /m).slice(1).map(assembleFunction);
  const sharedWithMaximum = 0x07;
  const ownWithMaximum = 0x05;
  const imports = [
    [...name('arena'), ...name('memory'), 2, sharedWithMaximum, 0, ...unsigned(arenaPages)],
    [...name('scratch'), ...name('memory'), 2, ownWithMaximum, 0, ...unsigned(scratchPages)],
  ];
  return Uint8Array.from([
    0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00,
    ...section(1, functions.map(({ parameters }) => [0x60, ...sized(parameters), 0])),
    ...section(2, imports),
    ...section(3, functions.map((_, index) => unsigned(index))),
    ...section(7, functions.map((func, index) => [...name(func.name), 0, ...unsigned(index)])),
    ...section(10, functions.map(({ body }) => sized(body))),
  ]);
}

function assembleFunction(text: string): Func {
  const [, title, parameterText, localText, code] = /^(\w+)\s*\(([^)]*)\)\s*\(([^)]*)\)([^]*)$/.exec(text)!;
  const variables = `${parameterText} ${localText}`.trim().split(/\s+/);
  const names = variables.filter((_, i) => i % 2 === 0);
  const types = variables.filter((_, i) => i % 2 === 1).map((type) => numbers[type as keyof typeof numbers]);
  const parameterCount = parameterText!.trim().split(/\s+/).length / 2;
  const declared = types.slice(parameterCount).map((type) => [1, type]);
  const words = code!.trim().split(/\s+/);
  const body: number[] = [...unsigned(declared.length), ...declared.flat()];
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    const argument = takesArgument(word) ? words[++at]! : '';
    body.push(...instruction(word, argument, names));
  }
  return { name: title!, parameters: types.slice(0, parameterCount), body };
}

function takesArgument(word: string): boolean {
  return word in locals || word in lanes || word === 'br_if' || word.endsWith('.const');
}

function instruction(word: string, argument: string, names: readonly string[]): readonly number[] {
  if (word in plain) return [plain[word]!];
  if (word in vectors) return [vectorPrefix, ...unsigned(vectors[word]!)];
  if (word in locals) return [locals[word]!, names.indexOf(argument)];
  if (word in lanes) return [vectorPrefix, lanes[word]!, Number(argument)];
  switch (word) {
    case 'loop': return [0x03, emptyBlock];
    case 'if': return [0x04, emptyBlock];
    case 'br_if': return [0x0d, Number(argument)];
    case 'i32.const': return [0x41, ...signed(Number(argument))];
    case 'i64.const': return [0x42, ...signed(Number(argument))];
    case 'f32.const': return [0x43, ...new Uint8Array(Float32Array.of(Number(argument)).buffer)];
    case 'v128.const': return [vectorPrefix, 0x0c, ...new Uint8Array(16).fill(Number(argument))];
    default: return memoryInstruction(word);
  }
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

function signed(value: number): readonly number[] {
  const isLast = value >= -0x40 && value < 0x40;
  return isLast ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...signed(value >> 7)];
}
