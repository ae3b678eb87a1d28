/** Finds the best suggestions for a prefix, with Redis's scores: a suggestion's own, less for each edit and for what remains to be typed. */
import { behindAllWith, Edits } from '../text/edits.ts';
import { lowerCase } from '../text/words.ts';
import type { SuggestionKind } from './suggestion-kind.ts';

export interface Completion {
  readonly record: number;
  readonly score: number;
}

/** The score of the suggestion that is the prefix itself. */
const exactScore = 2 ** 31;

export function complete(kind: SuggestionKind, entry: number, prefix: string, { count, isFuzzy }: { count: number; isFuzzy: boolean }): Completion[] {
  const lowered = lowerCase(prefix);
  const exact = kind.find(entry, lowered);
  let [best, least]: [Completion[], number] = [[], -Infinity];
  const cut = (): Completion[] => best.toSorted((a, b) => b.score - a.score).slice(0, count);
  for (const [from, to, distance] of isFuzzy ? nearRanges(kind, entry, lowered) : [[kind.rankOf(entry, lowered), rankBehind(kind, entry, lowered), 0] as const]) {
    const share = Math.exp(-2 * distance);
    for (let cursor = kind.cursorAt(entry, from), left = to - from; left > 0; left--, cursor.next()) {
      const record = cursor.ref;
      const own = Math.fround((record === exact ? exactScore : kind.scoreOf(record)) * share);
      const score = Math.fround(own / Math.sqrt(1 + Math.abs(kind.characterCountOf(record) - prefix.length)));
      if ((best.length >= count && score <= least) || best.push({ record, score }) < 2 * count) continue;
      best = cut();
      least = best.at(-1)!.score;
    }
  }
  return cut();
}

/** Returns the ranks from and before which all suggestions begin within one edit of a prefix, each with the number of edits. */
function* nearRanges(kind: SuggestionKind, entry: number, prefix: string): Generator<readonly [from: number, to: number, distance: number], void> {
  const edits = new Edits(prefix, 1);
  for (let rank = 0, next = 0; rank < kind.length(entry); rank = Math.max(rank + 1, next)) {
    const text = kind.loweredOf(kind.cursorAt(entry, rank).ref);
    const distance = edits.ofPrefix(text);
    if (distance < 0 && edits.nextCandidate === undefined) return;
    next = distance < 0 ? kind.rankOf(entry, edits.nextCandidate!) : edits.decidingBytes < 0 ? rank + 1 : rankBehind(kind, entry, text.slice(0, edits.decidingBytes));
    if (distance >= 0) yield [rank, next, distance];
  }
}

function rankBehind(kind: SuggestionKind, entry: number, head: string): number {
  const behind = behindAllWith(head);
  return behind === undefined ? kind.length(entry) : kind.rankOf(entry, behind);
}
