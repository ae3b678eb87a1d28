/**
 * Bounds the work of a JSON command by the size of its document and arguments (`weigh` of rows). That holds for paths that visit and select no
 * value twice. Filters, unions and `..` have no such bound, nor has a write to many matches, or a layout.
 */
import type { Call } from '../../commands/call/call.ts';
import {
  bytesPerElement, elementsOfBytes, elementsOfCold, elementsToRead, onDisk, peekValue,
} from '../../commands/call/extent.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import type { Weigh } from '../family-code.ts';
import { jsonType } from './commands/target.ts';
import { json } from './family.ts';

const [dollar, dot, question, comma, star, colon] = Buffer.from('$.?,*:');
/** JSON.ARRINDEX may read its value again for each element. So many bytes of it take as long as the element. */
const comparedBytes = 32;
/** To measure more documents than these would take long itself. */
const mgetKeysMax = 256;

const special: Record<string, Weigh> = {
  'json.get': weighGet,
  'json.mget': weighMget,
  'json.mset': weighMset,
  'json.arrindex': (call) => weighOnePath(call, true) * Math.ceil(call.length(3) / comparedBytes),
};

export const weights: Record<string, Weigh> = Object.fromEntries(Object.entries(json.commands[0]!.rows).map(([name, { flags }]) => {
  const mayMatchMany = flags.includes('readonly');
  return [name, special[name] ?? ((call: Call) => weighOnePath(call, mayMatchMany))];
}));

function weighOnePath(call: Call, mayMatchMany: boolean): number {
  if (call.argc > 2 && !isLinear(call, 2, mayMatchMany)) return Infinity;
  return elementsToRead(call, Extent.bytes) + call.spanBytes / bytesPerElement;
}

/** Of several arguments, those that do not begin like a path may be options. */
function weighGet(call: Call): number {
  for (let i = 2; i < call.argc && call.argc > 3; i++) {
    const first = call.bytes[call.offset(i)];
    if ((first !== dollar && first !== dot) || !isLinear(call, i, true)) return Infinity;
  }
  return weighOnePath(call, true) * Math.max(1, call.argc - 2);
}

/** The path is followed in each document. */
function weighMget(call: Call): number {
  const path = call.argc - 1;
  if (path > mgetKeysMax || !isLinear(call, path, true)) return Infinity;
  let elements = (path * call.length(path)) / bytesPerElement;
  for (let i = 1; i < path; i++) {
    const entry = peekValue(call, i, jsonType);
    elements += elementsOfDocument(call, i, entry);
  }
  return elements;
}

/** Each triple may read what all before it have written. */
function weighMset(call: Call): number {
  if (call.argc > mgetKeysMax) return Infinity;
  let elements = 0;
  for (let i = 1; i + 2 < call.argc; i += 3) {
    const entry = peekValue(call, i, jsonType);
    if (!isLinear(call, i + 1, false)) return Infinity;
    elements += call.spanBytes / bytesPerElement + elementsOfDocument(call, i, entry);
  }
  return elements;
}

function elementsOfDocument(call: Call, i: number, entry: number): number {
  return entry === 0 ? 0 : entry === onDisk ? elementsOfCold(call, i) : elementsOfBytes(call.keyspaceOf(i), entry);
}

/** Judges the path in argument `i` without parsing it. Signs within names only make it seem worse than it is. */
function isLinear(call: Call, i: number, mayMatchMany: boolean): boolean {
  const { bytes } = call;
  for (let at = call.offset(i), end = at + call.length(i), before = 0; at < end; before = bytes[at++]!) {
    const byte = bytes[at];
    if (byte === question || byte === comma || (byte === dot && before === dot)) return false;
    if (!mayMatchMany && (byte === star || byte === colon)) return false;
  }
  return true;
}
