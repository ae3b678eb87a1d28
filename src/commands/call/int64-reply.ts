/** Answering with any int64. */
import type { Int64Words } from '../../base/int64-words.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';

const line = Uint8Array.from(Buffer.from(':'.padEnd(24)));

export function replyInt64Words(reply: ReplyWriter, words: Int64Words): void {
  if (words.isSafe) return reply.integer(words.integer);
  const end = words.writeText(line, 1);
  line[end] = 0x0d;
  line[end + 1] = 0x0a;
  reply.raw(line, 0, end + 2);
}
