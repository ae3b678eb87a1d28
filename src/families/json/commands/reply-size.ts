/**
 * A path can select the same values many times, and a layout can add any amount of white space. So a reply has a limit, which goes with its
 * document, and the matches are measured before any of them is written.
 */
import { doubleText } from '../document/numbers.ts';
import { JsonType } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import type { Documents } from '../documents.ts';
import type { Matches } from '../path/matches.ts';

const [leastBytesMax, mostBytesMax] = [64 * 2 ** 20, 2 ** 30];
/** More bytes of text than a byte of a document's memory can give. */
const textPerStoredByte = 16;
const numberBytesMax = 24;

export function replyBytesMax(documents: Documents, entry: number): number {
  return Math.min(mostBytesMax, leastBytesMax + textPerStoredByte * documents.usedBytes(entry));
}

/** Returns a bound on the text of all matches, which is about exact if it is above `bytesMax`. */
export function matchedBytes(documents: Documents, entry: number, matches: Matches, bytesMax: number): number {
  const { values } = documents;
  const roughBytes = matches.count * textPerStoredByte * documents.usedBytes(entry);
  if (roughBytes <= bytesMax) return roughBytes;
  const bytes = measure(values, matches, () => numberBytesMax);
  if (bytes <= bytesMax) return bytes;
  return measure(values, matches, (ref) => (values.type(ref) === JsonType.integer ? String(values.integer(ref)) : doubleText(values.double(ref))).length);
}

/** Each container is measured once, however many matches have it. */
function measure(values: Values, matches: Matches, numberBytes: (ref: Ref) => number): number {
  const known = new Map<Ref, number>();
  const bytesOf = (ref: Ref): number => {
    const at = values.textAt(ref);
    if (at !== 0) return values.textEnd(ref) - at;
    if (values.nodeOf(ref) === 0) return numberBytes(ref);
    let bytes = known.get(ref);
    if (bytes !== undefined) return bytes;
    bytes = 2;
    const isObject = values.type(ref) === JsonType.object;
    for (let index = 0, child = values.child(ref, 0); child !== 0; child = values.child(ref, ++index)) {
      bytes += (isObject ? values.nameEnd - values.nameAt + 4 : 1) + bytesOf(child);
    }
    known.set(ref, bytes);
    return bytes;
  };
  let bytes = 0;
  for (let match = 0; match < matches.count; match++) bytes += 1 + bytesOf(matches.ref(match));
  return bytes;
}
