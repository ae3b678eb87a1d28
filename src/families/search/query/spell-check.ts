/** FT.SPELLCHECK. */
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { dictionaryWords, resolveIndex } from '../cluster/definitions.ts';
import { findTerms } from '../cluster/hits.ts';
import { expectRights } from '../definition-commands.ts';
import type { SearchNode } from '../node.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { Edits } from '../text/edits.ts';
import { lowerCase } from '../text/words.ts';
import { Work } from './work.ts';

type Suggestions = readonly (readonly [word: string, score: number])[];

/** Stems, phonetic codes and groups of synonyms. */
const derivedTerm = /^[+<~]/;

export async function spellCheck(call: SearchCall, node: SearchNode): Promise<void> {
  // The terms tell what the documents contain.
  expectRights(await resolveIndex(call, call.words[1]!), call.reader);
  const { plan, statistics: { terms, documentCount } } = await findTerms(call, node, 'spellcheck', call.words.slice(2));
  const work = new Work(node.indexes.clock, plan.time, node.signal);
  const [included, excluded] = [await loweredWords(call, plan.included, work), await loweredWords(call, plan.excluded, work)];
  const corrections: [string, Suggestions][] = [];
  for (const [i, word] of plan.words.entries()) {
    if (terms[i]![0]![1] > 0 || excluded.has(word)) continue;
    const scores = new Map(terms[plan.words.length + i]!.filter(([term]) => term !== '' && !derivedTerm.test(term)).map(([term, count]) => [term, count / documentCount]));
    const edits = new Edits(word, plan.distance);
    for (const [lowered, known] of included) {
      if (edits.of(lowered) >= 0 && !scores.has(lowered)) scores.set(known, 0);
      if (work.isDue) await work.pause();
    }
    corrections.push([word, [...scores].toSorted(([, a], [, b]) => b - a)]);
  }
  writeCorrections(call.reply, corrections);
}

/** Returns the words of some dictionaries by their lower case. */
async function loweredWords(call: SearchCall, names: readonly string[], work: Work): Promise<Map<string, string>> {
  const all = new Map<string, string>();
  for (const name of new Set(names)) {
    const words = await dictionaryWords(call, name);
    if (words.length === 0) throw new SearchError(`Dict does not exist: ${name.slice(0, 128)}`);
    for (const word of words) {
      all.set(lowerCase(word), word);
      if (work.isDue) await work.pause();
    }
  }
  return all;
}

function writeCorrections(reply: ReplyWriter, corrections: readonly (readonly [string, Suggestions])[]): void {
  if (reply.resp === 3) {
    reply.map(1);
    reply.simple('results');
    reply.map(corrections.length);
  } else {
    reply.array(corrections.length);
  }
  for (const [word, suggestions] of corrections) {
    if (reply.resp === 2) {
      reply.array(3);
      reply.bulkLatin1('TERM');
    }
    reply.bulkLatin1(word);
    reply.array(suggestions.length);
    for (const [suggestion, score] of suggestions) {
      reply.map(1);
      if (reply.resp === 2) reply.double(score);
      reply.bulkLatin1(suggestion);
      if (reply.resp === 3) reply.double(score);
    }
  }
}
