import { expect, test } from 'vitest';
import { DumpedPayloads } from '../../../src/server/cluster/key-migration/dumped-payloads.ts';

test('the replies to DUMP are told apart wherever their bytes are cut', () => {
  const bytes = Buffer.from('$6\r\n$1\r\n-\n\r\n$-1\r\n-ERR unreadable\r\n$0\r\n\r\n');
  for (let cut = 0; cut <= bytes.length; cut++) {
    const payloads = new DumpedPayloads('');
    for (const chunk of [bytes.subarray(0, cut), bytes.subarray(cut)]) payloads.take(chunk);
    const replies = payloads.replies.map((reply) =>
      reply === null || reply instanceof Error ? reply : String(Buffer.concat([...payloads.read(reply)])),
    );
    expect(replies).toEqual(['$6\r\n$1\r\n-\n\r\n', null, new Error('ERR unreadable'), '$0\r\n\r\n']);
  }
});
