/** The modules that Redis 8 lists though they are built in, which tell clients what there is. None can be loaded beside them. */
import { moduleVersions } from '../../families/list.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';

/** The encoded list by the version of the protocol. Clients ask for it with each new connection. */
const lists: Buffer[] = [];

/** Answers with the list that MODULE LIST and HELLO have. */
export function replyModules(reply: ReplyWriter): void {
  const list = (lists[reply.resp] ??= encodeModules(reply.resp));
  reply.raw(list, 0, list.length);
}

function encodeModules(resp: ReplyWriter['resp']): Buffer {
  const sink = new BufferSink();
  const reply = new ReplyWriter(sink);
  reply.resp = resp;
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
  return sink.take();
}
