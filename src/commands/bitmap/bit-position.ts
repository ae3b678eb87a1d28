/** Positions of bits as arguments: a number, or `#` and a number of fields. */
import { parseInteger } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { isTooLong } from '../string/grow-string.ts';

const hash = 0x23;

/** Returns the number of bytes within which all fields of a BITFIELD lie: an encoding such as `u8`, and the position behind it. */
export function fieldsEnd(call: Call): number {
  let endBit = 0;
  for (let i = 3; i < call.argc - 1; i++) {
    const bits = Number.isNaN(call.int(i)) && call.bytes[call.offset(i)] !== hash ? numberBehindMark(call, i) : Number.NaN;
    const position = call.bytes[call.offset(i + 1)] === hash ? numberBehindMark(call, i + 1) * bits : call.int(i + 1);
    if (position + bits > endBit) endBit = position + bits;
  }
  return Math.ceil(endBit / 8);
}

function numberBehindMark(call: Call, i: number): number {
  return call.length(i) < 2 ? Number.NaN : parseInteger(call.bytes, call.offset(i) + 1, call.length(i) - 1);
}

/** Argument `i` as the position of a bit, or -1 after an error reply. With `fieldBits`, `#n` is where field n begins. */
export function readBitPosition(call: Call, i: number, fieldBits: number): number {
  const offset = call.offset(i);
  const length = call.length(i);
  const isField = fieldBits > 0 && length > 0 && call.bytes[offset] === hash;
  const position = isField ? parseInteger(call.bytes, offset + 1, length - 1) * fieldBits : parseInteger(call.bytes, offset, length);
  if (position >= 0 && !isTooLong(call, Math.floor(position / 8) + 1)) return position;
  call.fail(errors.bitOffset);
  return -1;
}
