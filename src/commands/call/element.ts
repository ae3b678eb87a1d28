/** Elements of listpacks, integers or strings, on their way into replies and effects. */
import type { Arena } from '../../memory/arena.ts';
import { elementBytesAt, LISTPACK_END, readElement } from '../../structures/listpack-encoding.ts';
import { LISTPACK_HEADER_BYTES } from '../../structures/listpack-reader.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from './call.ts';

const longestInteger = 20;
const digits = new Uint8Array(longestInteger);
const spelled = new ListpackValue();
const read = new ListpackValue();

/** The element as a range of bytes, good until the next one is asked for. */
export function elementText(element: ListpackValue): ListpackValue {
  if (!element.isInteger) return element;
  spelled.setString(digits, 0, element.writeText(digits, 0));
  return spelled;
}

export function replyElement(call: Call, element: ListpackValue): void {
  if (!element.isInteger) call.reply.bulk(element.bytes, element.offset, element.length);
  else if (element.isSafe) call.reply.bulkInteger(element.integer);
  else replyText(call, elementText(element));
}

/** Answers with the elements of the listpack at `base`, which has rows of `width`. `columns` has a bit for each that is wanted. */
export function replyListpack(call: Call, arena: Arena, base: number, width: number, columns: number): void {
  const { reply } = call;
  const { u8 } = arena;
  let column = 0;
  for (let at = base + LISTPACK_HEADER_BYTES; u8[at] !== LISTPACK_END;) {
    const isWanted = ((columns >> column) & 1) !== 0;
    column = column + 1 === width ? 0 : column + 1;
    const head = u8[at]!;
    if (head >= 0x80 && head < 0xc0) {
      const length = head & 63;
      if (isWanted) reply.bulkIn(arena, at + 1, length);
      at += length + 2;
    } else if (head < 0x80) {
      if (isWanted) reply.bulkInteger(head);
      at += 2;
    } else {
      if (isWanted) replyElementAt(call, u8, at);
      at += elementBytesAt(u8, at);
    }
  }
}

/** Makes the element the next argument of an effect. */
export function logElement(call: Call, element: ListpackValue): void {
  const { bytes, offset, length } = elementText(element);
  call.effects.bytes(bytes, offset, length);
}

function replyElementAt(call: Call, u8: Uint8Array, at: number): void {
  readElement(u8, at, read);
  replyElement(call, read);
}

function replyText(call: Call, { bytes, offset, length }: ListpackValue): void {
  call.reply.bulk(bytes, offset, length);
}
