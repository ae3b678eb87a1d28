/** What the tests of a group's clients share. */
import { onTestFinished } from 'vitest';
import { ask, nameOf, settled, viewOf } from '../group/members.ts';
import { CLOSED, type RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, type Transport } from '../support/start-server.ts';

/** Returns a client that is closed when the test ends. */
export async function open(server: Server, transport: Transport = 'tcp'): Promise<RespClient> {
  const client = await connect(server, transport);
  onTestFinished(() => client.close());
  return client;
}

/** Makes one of the servers the primary, and resolves when all know that. */
export async function lead(server: Server, servers: readonly Server[]): Promise<void> {
  const [primary] = await settled(servers);
  const answer = await ask(primary!, 'GROUP', 'FAILOVER', (await viewOf(server)).me);
  if (answer !== 'OK') throw new Error(`GROUP FAILOVER: ${JSON.stringify(answer)}`);
  await settled(servers);
}

export async function blockedCount(server: Server): Promise<number> {
  return Number(/blocked_clients:(\d+)/.exec(String(await ask(server, 'INFO', 'clients')))![1]);
}

/** Returns the next reply or message as text with blanks for line ends, or `closed`. */
export async function next(client: RespClient): Promise<string> {
  const reply = await client.readReply();
  return reply === CLOSED ? 'closed' : reply.toString().replaceAll('\r\n', ' ').trim();
}

/** Cuts all connections between a member and some others. They need `enable-debug-command`. */
export async function cutOff(lone: Server, servers: readonly Server[]): Promise<void> {
  const others = servers.filter((server) => server !== lone);
  await Promise.all([
    ask(lone, 'DEBUG', 'PARTITION', ...others.map(nameOf)),
    ...others.map((server) => ask(server, 'DEBUG', 'PARTITION', nameOf(lone))),
  ]);
}

export async function heal(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => ask(server, 'DEBUG', 'PARTITION')));
}
