/** Clients that would make a server hold much memory. */
import { setTimeout as delay } from 'node:timers/promises';
import { encodeCommand, type RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect } from '../../support/start-server.ts';

const MB = 1024 * 1024;
export const unreadValue = Buffer.alloc(MB, 'x');

/** Returns a client that has asked for 600 MB and reads nothing. Its limit is 32 MB. */
export async function neverRead(server: Server, admin: RespClient): Promise<RespClient> {
  for (const key of ['a', 'b']) await admin.call('SET', key, unreadValue);
  await admin.call('CONFIG', 'SET', 'client-output-buffer-limit', `normal ${32 * MB} 0 0`);
  const reader = await connect(server);
  reader.socket.pause();
  reader.write(Buffer.concat(Array.from({ length: 600 }, (_, i) => encodeCommand(['GET', i % 2 === 0 ? 'a' : 'b']))));
  return reader;
}

/** Returns 20 clients that have each announced 512 MB and sent one. */
export async function sendSlowly(server: Server): Promise<RespClient[]> {
  const senders = await Promise.all(Array.from({ length: 20 }, async () => await connect(server)));
  for (const sender of senders) sender.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${512 * MB}\r\n`);
  for (let i = 0; i < 16; i++) {
    for (const sender of senders) sender.write(Buffer.alloc(64 * 1024, 'x'));
    await delay(10);
  }
  return senders;
}
