/** FT.GET, FT.MGET and FT.DEL, which Redis keeps from its first releases and some libraries still send, and the wait of a change for its documents. */
import type { Call } from '../../commands/call/call.ts';
import { logDelete } from '../../commands/log-change.ts';
import { wrongArity } from '../../protocol/errors.ts';
import { findHits, findTerms } from './cluster/hits.ts';
import { waitMsOf } from './definition-commands.ts';
import type { SearchNode } from './node.ts';
import { take } from './query/search.ts';
import { definitionNamed, indexesIn } from './schema.ts';
import type { SearchCall, SearchHandler } from './search-call.ts';
import { noSuchIndex, SearchError } from './search-error.ts';

/** Writes the fields of each key, or nil for one that is not in the index. */
export async function getDocuments(call: SearchCall, node: SearchNode): Promise<void> {
  const { reply, words: [name, , ...keys] } = call;
  const count = String(keys.length);
  const found = await findHits(call, node, 'search', ['*', 'TIMEOUT', '0', 'DIALECT', '1', 'LIMIT', '0', count, 'INKEYS', count, ...keys]);
  const { results } = await take(found, () => true).finally(() => found.work.end());
  const contents = new Map(results.map(({ key, content }) => [key, content]));
  if (name!.toLowerCase() === 'ft.mget') reply.array(keys.length);
  for (const content of keys.map((key) => contents.get(key))) {
    if (content === undefined) reply.nil();
    else reply.array(content.length);
    for (const text of content ?? []) reply.bulkLatin1(text);
  }
}

/** A change that depends on the documents waits for its index as a search does. It does so before its turn, in which it would hold up all other changes. */
export function whenIndexed(change: SearchHandler): SearchHandler {
  return async (call) => {
    try {
      const waitMs = waitMsOf(call.server, call.words);
      if (waitMs !== undefined) await findTerms(call, call.server, 'search', ['*', 'LIMIT', '0', '0', 'TIMEOUT', String(waitMs)]);
    } catch (error) {
      // The change has errors of its own.
      if (!(error instanceof SearchError)) throw error;
    }
    return change(call);
  };
}

/** As in Redis, the key need not be in the index. */
export function deleteDocument(call: Call): void {
  if (call.argc > 4) return call.fail(wrongArity('FT.DEL'));
  if (definitionNamed(indexesIn(call.control.definitions.all), call.latin1(1)) === undefined) return call.fail(noSuchIndex(call.latin1(1)).message);
  const entry = call.peek(2);
  if (entry !== 0) {
    call.keyspaceOf(2).remove(call.db, call.slotOf(2), entry);
    logDelete(call, 2);
    call.changes++;
  }
  return call.reply.integer(entry === 0 ? 0 : 1);
}
