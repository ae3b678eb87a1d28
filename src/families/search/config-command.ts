/** FT.CONFIG, which has the directives of search under older names. */
import type { DoorCall } from '../../commands/call/door-call.ts';
import { changeInGroup } from '../../commands/call/group-change.ts';
import type { DoorHandler } from '../family-code.ts';
import { directives } from './directive-rows.ts';

const expansions = ['search-max-prefix-expansions', 'The most terms that a prefix, a pattern or a fuzzy word stands for'] as const;
const options: Readonly<Record<string, readonly [directive: string, description: string]>> = {
  TIMEOUT: ['search-timeout', 'The milliseconds that a query may work, or 0 for no limit'],
  ON_TIMEOUT: ['search-on-timeout', 'Whether a query whose time is over returns what it has, or fails'],
  DEFAULT_DIALECT: ['search-default-dialect', 'The dialect of a query that names none'],
  DEFAULT_SCORER: ['search-default-scorer', 'The scorer of a query that names none'],
  BM25STD_TANH_FACTOR: ['search-bm25std-tanh-factor', 'What BM25STD.TANH divides a score by'],
  MAXEXPANSIONS: expansions,
  MAXPREFIXEXPANSIONS: expansions,
  MINPREFIX: ['search-min-prefix', 'The fewest bytes of a prefix, suffix or infix'],
  MINSTEMLEN: ['search-min-stem-len', 'The fewest bytes of a word that is indexed with its stem'],
  MAXSEARCHRESULTS: ['search-max-search-results', 'The most results of FT.SEARCH'],
  MAXAGGREGATERESULTS: ['search-max-aggregate-results', 'The most rows of FT.AGGREGATE and FT.HYBRID'],
};

export const configHandlers: Readonly<Record<string, DoorHandler>> = {
  'ft.config|get': (call) => list(call, (value) => call.reply.bulkLatin1(value)),
  'ft.config|help': (call) => list(call, (value, description) => {
    const { reply } = call;
    if (reply.resp === 3) reply.map(2);
    for (const text of ['Description', description, 'Value']) reply.simple(text);
    reply.bulkLatin1(value);
  }, 4),
  'ft.config|set': (call) => changeInGroup(call, () => set(call)),
};

/** In RESP2 `write` adds `elementCount` elements to the array of an option. */
function list(call: DoorCall, write: (value: string, description: string) => void, elementCount = 1): void {
  const { reply, server } = call;
  const wanted = call.latin1(2).toUpperCase();
  const found = Object.entries(options).filter(([option]) => wanted === '*' || option === wanted);
  if (reply.resp === 3) reply.map(found.length);
  else reply.array(found.length);
  for (const [option, [name, description]] of found) {
    if (reply.resp === 2) reply.array(1 + elementCount);
    reply.simple(option);
    write(server.config.configGet([name])[0]![1], description);
  }
}

async function set(call: DoorCall): Promise<void> {
  const option = call.latin1(2).toUpperCase();
  const directive = directives.find(({ name }) => name === options[option]?.[0]);
  if (directive === undefined) return call.fail('Invalid option');
  // -1 lifts the limit on results.
  const value = call.latin1(3) === '-1' && directive.name.endsWith('-results') && 'max' in directive ? String(directive.max) : call.latin1(3);
  try {
    await call.server.config.configSet([[directive.name, value]], { isLocal: false, isLoading: false });
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'ConfigError') throw error;
    return call.fail(`Bad value for ${option}: ${error.message.replace(/^.*? - /, '')}`);
  }
  return call.reply.ok();
}
