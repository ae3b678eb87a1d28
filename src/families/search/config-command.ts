/** FT.CONFIG, which has the directives of search under older names. */
import type { DoorHandler } from '../family-code.ts';
import { directives } from './directive-rows.ts';
import { SearchError } from './search-error.ts';

const directiveNames: Readonly<Record<string, string>> = {
  TIMEOUT: 'search-timeout', ON_TIMEOUT: 'search-on-timeout', DEFAULT_DIALECT: 'search-default-dialect', DEFAULT_SCORER: 'search-default-scorer',
  BM25STD_TANH_FACTOR: 'search-bm25std-tanh-factor', MAXEXPANSIONS: 'search-max-prefix-expansions', MAXPREFIXEXPANSIONS: 'search-max-prefix-expansions',
  MINPREFIX: 'search-min-prefix', MAXSEARCHRESULTS: 'search-max-search-results', MAXAGGREGATERESULTS: 'search-max-aggregate-results',
};

export const configHandlers: Readonly<Record<string, DoorHandler>> = {
  'ft.config|get'(call) {
    const { reply, server } = call;
    const wanted = call.latin1(2).toUpperCase();
    const found = Object.entries(directiveNames).filter(([option]) => wanted === '*' || option === wanted);
    if (reply.resp === 3) reply.map(found.length);
    else reply.array(found.length);
    for (const [option, name] of found) {
      if (reply.resp === 2) reply.array(2);
      reply.simple(option);
      reply.bulkLatin1(server.config.configGet([name])[0]![1]);
    }
  },
  async 'ft.config|set'(call) {
    const directive = directives.find(({ name }) => name === directiveNames[call.latin1(2).toUpperCase()]);
    if (directive === undefined) throw new SearchError('Invalid option');
    // -1 lifts the limit on results.
    const value = call.latin1(3) === '-1' && directive.name.endsWith('-results') && 'max' in directive ? String(directive.max) : call.latin1(3);
    await call.server.config.configSet([[directive.name, value]], { isLocal: false, isLoading: false }).catch((error: Error) => {
      throw error.name === 'ConfigError' ? new SearchError(`Bad value for ${call.latin1(2).toUpperCase()}: ${error.message.replace(/^.*? - /, '')}`) : error;
    });
    call.reply.ok();
  },
};
