/** Tells how far a group has come with its stream, for XINFO. */
import { GroupWord, readLong } from '../../keyspace/streams/group-records.ts';
import { lagOf } from '../../keyspace/streams/lag.ts';
import type { Arena } from '../../memory/arena.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { replyIdAt, replyLong } from './stream-replies.ts';

/** Answers with three pairs: the last id that was delivered, the number of entries read, and the lag. */
export function replyProgress(reply: ReplyWriter, arena: Arena, head: number, group: number): void {
  const { i32 } = arena;
  reply.bulkLatin1('last-delivered-id');
  replyIdAt(reply, arena, group * 2 + GroupWord.lastId);
  reply.bulkLatin1('entries-read');
  if (readLong(i32, group * 2 + GroupWord.entriesRead) === -1) reply.nil();
  else replyLong(reply, i32, group * 2 + GroupWord.entriesRead);
  reply.bulkLatin1('lag');
  const lag = lagOf(arena, head, group);
  if (lag === undefined) reply.nil();
  else if (typeof lag === 'number') reply.integer(lag);
  else reply.integer64(lag);
}
