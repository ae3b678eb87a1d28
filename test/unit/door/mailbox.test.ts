import { setImmediate as turnOfLoop } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Mailbox, mailboxEnds } from '../../../src/door/threads/mailbox.ts';
import { until } from '../../support/until.ts';

/** Notes a stretch of one byte for a client. Neighbours that are alike become one, however they were cut. */
function note(list: (string | [string, number])[], client: number, byte: number, length: number): void {
  const last = list.at(-1);
  if (Array.isArray(last) && last[0] === `${client} ${byte}`) last[1] += length;
  else list.push([`${client} ${byte}`, length]);
}

it.each([1, 2, 3])('letters and bytes keep their order, also when the ring is full (seed %i)', async (seed) => {
  const random = new Random(seed);
  const [sent, received]: (string | [string, number])[][] = [[], []];
  const [one, other] = mailboxEnds(new MessageChannel());
  const parts = { soon: setImmediate, wake() {}, read() {}, readBytes() {} };
  const sender = new Mailbox<{ text: string }, object>(one, { ...parts, wake: () => void setImmediate(() => receiver.takeBytes()) });
  const receiver = new Mailbox<object, { text: string }>(other, {
    ...parts,
    read: ({ text }) => void received!.push(text),
    readBytes: (client, bytes, start, end) => note(received!, client, bytes[start] === bytes[end - 1] ? bytes[start]! : -1, end - start),
  });
  for (let i = 0; i < 400; i++) {
    const [client, length] = [random.below(3), 1 + random.below(random.below(8) === 0 ? 1_500_000 : 100)];
    if (random.below(4) === 0) {
      const text = `letter ${i} \0\xff€\ud800`;
      sender[random.below(2) === 0 ? 'post' : 'postShort']({ text });
      sent!.push(text);
    }
    sender.postBytes(client, new Uint8Array(length + 1).fill(i % 251, 1), 1, length);
    note(sent!, client, i % 251, length);
    if (random.below(3) === 0) sender.flush();
    if (random.below(3) === 0) receiver.takeBytes();
    if (random.below(6) === 0) await turnOfLoop();
  }
  await until('all has come', () => String(received!.at(-1)) === String(sent!.at(-1)));
  sender.close();
  expect(received).toEqual(sent);
});
