/** The handlers of the search commands, and what the server and the shards call for indexes. */
import type { DoorHandler, FamilyCode } from '../family-code.ts';
import { definitionHandlers, maintainDefinitions } from './cluster/definitions.ts';
import { configHandlers } from './config-command.ts';
import { commandsOf, effectHandlers } from './definitions/effects.ts';
import { readDefinitions, readDictionaries, versionFor, writeDefinitions, writeDictionaries } from './definitions/rdb-codec.ts';
import { deleteDocument, whenIndexed } from './document-commands.ts';
import { search } from './family.ts';
import { definitionEffects } from './index-rows.ts';
import { infoHandlers } from './info.ts';
import { queryHandlers } from './query-handlers.ts';
import { type Definition, indexesIn, isDictionary } from './schema.ts';
import { commandOf } from './search-call.ts';
import { SearchError } from './search-error.ts';
import { Scheduler } from './shard/scheduler.ts';
import { Visits } from './shard/visits.ts';
import { suggestionHandlers } from './suggestions/commands.ts';
import { SuggestionKind } from './suggestions/suggestion-kind.ts';
import { serveQueries } from './threads/search-thread.ts';
import { infoFields } from './usage.ts';

const changeHandlers = Object.fromEntries(Object.entries(definitionHandlers).map(([name, handler]) => [name, whenIndexed(handler)]));
const mainHandlers = Object.entries({ ...changeHandlers, ...infoHandlers })
  .map(([name, handler]): [string, DoorHandler] => [name, (call) => handler({ ...commandOf(call), server: call.server, reply: call.reply })]);
const doorHandlers: Record<string, DoorHandler> = { ...configHandlers, ...Object.fromEntries(mainHandlers), ...queryHandlers };

export const code: FamilyCode = {
  handlers: { ...effectHandlers, ...suggestionHandlers, 'ft.del': deleteDocument },
  doorHandlers: Object.fromEntries(Object.entries(doorHandlers).map(([name, handler]) => [name, guarded(handler)])),
  kinds: { trietype0: ({ arena }) => new SuggestionKind(arena) },
  indexes: {
    openShard: (parts) => new Scheduler(parts),
    openWorker: (shardCount, clock) => new Visits(shardCount, clock),
    serveQueries,
    everySecond: maintainDefinitions,
    infoFields,
    write(definitions, begin) {
      const [indexes, dictionaries] = [indexesIn(definitions), (definitions as readonly object[]).filter(isDictionary)];
      const { name, dictionaries: other } = search.indexes!;
      if (indexes.length > 0) begin(name, versionFor(indexes), (writer) => writeDefinitions(writer, indexes));
      if (dictionaries.length > 0) begin(other.name, other.versions.written, (writer) => writeDictionaries(writer, dictionaries));
    },
    read: (name, reader, onLeftOut) => (name === search.indexes!.name ? readDefinitions(reader, onLeftOut) : readDictionaries(reader)),
    versionCommand: (version) => [definitionEffects.setVersion, version],
    commandsOf: (definition) => commandsOf(definition as Definition),
  },
};

function guarded(handler: DoorHandler): DoorHandler {
  return async (call) => {
    try {
      await handler(call);
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      call.fail(error.message);
    }
  };
}
