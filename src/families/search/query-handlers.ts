/** The handlers of the commands in query-rows.ts. */
import type { DoorCall } from '../../commands/call/door-call.ts';
import type { DoorHandler } from '../family-code.ts';
import { aggregate, deleteCursor, readCursor } from './aggregate/aggregate.ts';
import { hybrid } from './aggregate/hybrid.ts';
import { answerPeer } from './cluster/peer-command.ts';
import type { SearchNode } from './node.ts';
import { argumentsOf } from './query/arguments.ts';
import { profile } from './query/profile.ts';
import { explainAsLines, explainAsText, search } from './query/search.ts';
import { spellCheck } from './query/spell-check.ts';
import { whileConnected } from './query/watch-client.ts';
import { usageOf } from './usage.ts';

export const queryHandlers: Readonly<Record<string, DoorHandler>> = {
  'ft.search': answering(search),
  'ft.aggregate': answering(aggregate),
  'ft.hybrid': answering(hybrid),
  'ft.profile': counted(profile),
  'ft.spellcheck': counted(spellCheck),
  'ft.cursor|read': readCursor,
  'ft.cursor|del': deleteCursor,
  'ft.explain': explainAsText,
  'ft.explaincli': explainAsLines,
  '_ft.peer': answerPeer,
};

function answering(query: typeof search): DoorHandler {
  return counted(async (call, node) => (await query(call, node, argumentsOf(call, 2))).write());
}

function counted(query: (call: DoorCall, node: SearchNode) => Promise<void>): DoorHandler {
  return async (call) => {
    const { control, clock } = call.server.indexes;
    const beganMs = clock.uptimeMs();
    await whileConnected(call, (node) => query(call, node));
    usageOf(control).queryCount++;
    usageOf(control).queryMs += clock.uptimeMs() - beganMs;
  };
}
