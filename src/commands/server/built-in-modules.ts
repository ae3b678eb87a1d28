/** The modules that Redis 8 lists though they are built in, which tell clients what there is. None can be loaded beside them. */
import { moduleVersions } from '../../families/list.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';

/** Answers with the list that MODULE LIST and HELLO have. */
export function replyModules(reply: ReplyWriter): void {
  reply.array(moduleVersions.size);
  for (const [name, version] of moduleVersions) {
    reply.map(4);
    reply.bulkString('name');
    reply.bulkString(name);
    reply.bulkString('ver');
    reply.integer(version);
    reply.bulkString('path');
    reply.bulkString('');
    reply.bulkString('args');
    reply.array(0);
  }
}
