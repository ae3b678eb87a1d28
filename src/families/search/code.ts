/** The handlers of the search commands, and what the server and the shards call for indexes. */
import type { DoorHandler, FamilyCode } from '../family-code.ts';
import { definitionHandlers, maintainDefinitions } from './cluster/definitions.ts';
import { commandsOf, effectHandlers } from './definitions/effects.ts';
import { readDefinitions, writeDefinitions } from './definitions/rdb-codec.ts';
import { definitionEffects } from './index-rows.ts';
import { infoHandlers } from './info.ts';
import { queryHandlers } from './query-handlers.ts';
import type { IndexDefinition } from './schema.ts';
import { SearchError } from './search-error.ts';
import { Scheduler } from './shard/scheduler.ts';

const doorHandlers: Record<string, DoorHandler> = { ...definitionHandlers, ...infoHandlers, ...queryHandlers };

export const code: FamilyCode = {
  handlers: effectHandlers,
  doorHandlers: Object.fromEntries(Object.entries(doorHandlers).map(([name, handler]) => [name, guarded(handler)])),
  kinds: {},
  indexes: {
    openShard: (parts) => new Scheduler(parts),
    everySecond: maintainDefinitions,
    write: (writer, definitions) => writeDefinitions(writer, definitions as readonly IndexDefinition[]),
    read: readDefinitions,
    versionCommand: (version) => [definitionEffects.setVersion, version],
    commandsOf: (definition) => commandsOf(definition as IndexDefinition),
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
