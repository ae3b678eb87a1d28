/** FT.AGGREGATE and FT.CURSOR. A cursor lives on the node that has made it, and belongs to the user who has. */
import { parseInteger } from '../../../protocol/ascii.ts';
import { resolveIndex } from '../cluster/definitions.ts';
import { findHits } from '../cluster/hits.ts';
import type { Variant } from '../cluster/messages.ts';
import type { SearchNode } from '../node.ts';
import { Arguments } from '../query/arguments.ts';
import { cursorsPerIndexMax } from '../query/limits.ts';
import { Parked, perNode } from '../query/parked.ts';
import type { Answer } from '../query/results-reply.ts';
import type { CursorSettings } from '../query/search-plan.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { noteCursor } from '../usage.ts';
import { Aggregation } from './aggregation.ts';

interface Cursor extends CursorSettings {
  readonly aggregation: Aggregation;
  readonly index: string;
  readonly owner: string;
  close(): void;
}

const cursorsOf = perNode((indexes: SearchNode['indexes']) => new Parked<Cursor>(indexes.clock, (id, cursor) => noteCursor({ indexes }, id, cursor?.index)));

/** `words` are the query and its options. */
export async function aggregate(call: SearchCall, node: SearchNode, words: readonly string[], variant?: Variant): Promise<Answer> {
  const { plan, source, work } = await findHits(call, node, 'aggregate', words, ({ cursor }) => {
    if (cursor !== undefined && variant !== undefined) throw new SearchError('FT.PROFILE does not support cursor');
    return variant;
  });
  const aggregation = new Aggregation(plan, source, work);
  if (plan.cursor === undefined) {
    const rows = await aggregation.readAll();
    return { work, write: () => aggregation.write(call.reply, rows) };
  }
  const { index } = plan.request;
  if (cursorsOf(call.server.indexes).items.filter((cursor) => cursor.index === index).length >= cursorsPerIndexMax) {
    aggregation.close();
    throw new SearchError(`INDEX_CURSOR_LIMIT of ${cursorsPerIndexMax} has been reached for an index`);
  }
  const cursor = { ...plan.cursor, aggregation, index, owner: ownerOf(call), close: () => aggregation.close() };
  return { work, write: () => replyWithCursor(call, cursor) };
}

export async function readCursor(call: SearchCall, { signal }: SearchNode): Promise<void> {
  const words = new Arguments(call.words.slice(4));
  const count = words.accept('COUNT') ? words.count('COUNT') : 0;
  if (!words.isAtEnd) words.failUnknown();
  const cursor = await takeCursor(call);
  if (cursor === undefined) throw new SearchError(`Cursor not found, id: ${cursorIdOf(call)}`);
  cursor.count = count || cursor.count;
  cursor.aggregation.work.signal = signal;
  return replyWithCursor(call, cursor, cursorIdOf(call));
}

export async function deleteCursor(call: SearchCall): Promise<void> {
  const cursor = await takeCursor(call);
  if (cursor === undefined) throw new SearchError('Cursor does not exist');
  cursor.close();
  call.reply.ok();
}

async function takeCursor(call: SearchCall): Promise<Cursor | undefined> {
  const id = cursorIdOf(call);
  if (Number.isNaN(id)) throw new SearchError('Bad cursor ID');
  const { name } = await resolveIndex(call, call.words[2]!);
  const cursors = cursorsOf(call.server.indexes);
  return cursors.peek(id)?.index === name && cursors.peek(id)!.owner === ownerOf(call) ? cursors.take(id) : undefined;
}

async function replyWithCursor(call: SearchCall, cursor: Cursor, id?: number): Promise<void> {
  const { aggregation } = cursor;
  const rows = await aggregation.read(cursor.count);
  call.reply.array(2);
  await aggregation.write(call.reply, rows, id === undefined ? undefined : rows.length);
  call.reply.integer(aggregation.isDone ? 0 : cursorsOf(call.server.indexes).put(cursor, cursor.idleMs, id));
}

function cursorIdOf({ words }: SearchCall): number {
  return parseInteger(Buffer.from(words[3]!, 'latin1'), 0, words[3]!.length);
}

/** A user whose key patterns have changed loses the cursors. */
function ownerOf(call: SearchCall): string {
  return `${call.user} ${call.reader ?? ''}`;
}
