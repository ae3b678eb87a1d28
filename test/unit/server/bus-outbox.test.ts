import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { PublishMessage } from '../../../src/cluster/bus/message.ts';
import { writePacket } from '../../../src/cluster/bus/packet-writer.ts';
import { BusOutbox } from '../../../src/server/cluster/bus-outbox.ts';
import type { BusLink } from '../../../src/socket/bus-link.ts';

function newLink(): BusLink & { writes: Buffer[] } {
  const writes: Buffer[] = [];
  return { writes, send: (bytes: Uint8Array) => void writes.push(Buffer.from(bytes)) } as BusLink & {
    writes: Buffer[];
  };
}

function published(text: string): PublishMessage {
  return { kind: 'publish', channel: Buffer.from('news'), message: Buffer.from(text) };
}

test('the messages of one turn take one write for each link, which has those for that link', async () => {
  const [outbox, all, some] = [new BusOutbox(), newLink(), newLink()];
  const messages = ['a', 'b', 'c'].map(published);
  for (const [index, message] of messages.entries()) {
    outbox.send(all, message);
    if (index !== 1) outbox.send(some, message);
  }
  await nextTurn();
  expect(all.writes).toEqual([Buffer.concat(messages.map(writePacket))]);
  expect(some.writes).toEqual([Buffer.concat([messages[0]!, messages[2]!].map(writePacket))]);
});

test('a large message does not overtake those that wait', async () => {
  const [outbox, link] = [new BusOutbox(), newLink()];
  const messages = ['a', 'b'.repeat(100_000), 'c'].map(published);
  for (const message of messages) outbox.send(link, message);
  await nextTurn();
  expect(Buffer.concat(link.writes).equals(Buffer.concat(messages.map(writePacket)))).toBe(true);
});
