/** The handlers of the commands in query-rows.ts. The main thread passes each command to the search thread, and its reply to the client. */
import type { DoorCall } from '../../commands/call/door-call.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { DoorHandler } from '../family-code.ts';
import { aggregate, deleteCursor, readCursor } from './aggregate/aggregate.ts';
import { hybrid } from './aggregate/hybrid.ts';
import { definitionAnswerers } from './cluster/definitions.ts';
import { answerPeer } from './cluster/peer-command.ts';
import { getDocuments } from './document-commands.ts';
import type { SearchNode } from './node.ts';
import { profile } from './query/profile.ts';
import { explainAsLines, explainAsText, search } from './query/search.ts';
import { spellCheck } from './query/spell-check.ts';
import { whileConnected } from './query/watch-client.ts';
import { type Command, commandOf, type SearchCall } from './search-call.ts';
import { remote } from './threads/link.ts';
import { searchThreadOf } from './threads/search-thread.ts';
import { countIfCut, usageOf } from './usage.ts';

/** The signal of `node` is aborted when the client has gone. */
type Query = (call: SearchCall, node: SearchNode) => Promise<void>;

/** What INFO counts. */
const searches: Readonly<Record<string, Query>> = {
  'ft.search': answering(search), 'ft.aggregate': answering(aggregate), 'ft.hybrid': answering(hybrid), 'ft.profile': profile, 'ft.spellcheck': spellCheck,
};
const queries: Readonly<Record<string, Query>> = {
  ...searches, 'ft.cursor|read': readCursor, 'ft.cursor|del': deleteCursor, 'ft.explain': explainAsText, 'ft.explaincli': explainAsLines, '_ft.peer': answerPeer,
  'ft.get': getDocuments, 'ft.mget': getDocuments,
};

const execute = remote('query', async (node, name: string, command: Command, resp: ReplyWriter['resp']) => {
  const sink = new BufferSink();
  const reply = new ReplyWriter(sink);
  reply.resp = resp;
  await queries[name]!({ ...command, server: { indexes: node.indexes }, reply }, node);
  // A message has all of a view's buffer.
  return new Uint8Array(sink.peek());
});

export const queryHandlers: Readonly<Record<string, DoorHandler>> = {
  ...Object.fromEntries(Object.keys(queries).map((name) => [name, (call: DoorCall) => passOn(call, name)])),
  // Definitions are the main thread's, and their change goes on without the node that has asked for it.
  '_ft.peer': (call) => (Object.hasOwn(definitionAnswerers, call.latin1(1))
    ? answerPeer({ ...commandOf(call), server: call.server, reply: call.reply }, call.server) : passOn(call, '_ft.peer')),
};

async function passOn(call: DoorCall, name: string): Promise<void> {
  const { indexes } = call.server;
  const beganMs = indexes.clock.uptimeMs();
  const bytes = await whileConnected(call, (signal) => execute(searchThreadOf(indexes), signal, name, commandOf(call), call.reply.resp));
  call.reply.raw(bytes, 0, bytes.length);
  if (!(name in searches)) return;
  usageOf(indexes.control).queryCount++;
  usageOf(indexes.control).queryMs += indexes.clock.uptimeMs() - beganMs;
}

function answering(query: typeof search): Query {
  return async (call, node) => {
    const { work, write } = await query(call, node, call.words.slice(2));
    await write();
    countIfCut(node, work);
  };
}
