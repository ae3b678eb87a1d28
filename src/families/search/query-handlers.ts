/** The handlers of the commands in query-rows.ts. */
import type { DoorHandler } from '../family-code.ts';
import { aggregate, deleteCursor, readCursor } from './aggregate/aggregate.ts';
import { answerPeer } from './cluster/peer-command.ts';
import { explainAsLines, explainAsText, search } from './query/search.ts';
import { whileConnected } from './query/watch-client.ts';
import { unsupportedCommands } from './query-rows.ts';
import { SearchError } from './search-error.ts';

export const queryHandlers: Readonly<Record<string, DoorHandler>> = {
  'ft.search': (call) => whileConnected(call, (node) => search(call, node)),
  'ft.aggregate': (call) => whileConnected(call, (node) => aggregate(call, node)),
  'ft.cursor|read': readCursor,
  'ft.cursor|del': deleteCursor,
  'ft.explain': explainAsText,
  'ft.explaincli': explainAsLines,
  '_ft.peer': answerPeer,
  ...Object.fromEntries(unsupportedCommands.map((name) => [name, () => { throw new SearchError(`ERR ${name.toUpperCase()} is not supported`); }])),
};
