/** Groups of real processes for tests. */
import type { GroupView } from '../../src/commands/call/group.ts';
import { claimPort } from '../support/free-port.ts';
import type { Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera, type StartOptions } from '../support/start-server.ts';
import { until, within } from '../support/until.ts';

/** A timeout that no test reaches, so that only what a test does changes the roles. Members have it by default. */
export const never = { 'group-timeout': '3600000' };
/** For tests of what follows when a member falls silent. The timeout cannot be changed while a member runs. */
export const detectsFailures = { 'group-timeout': '3000' };
/** The server's own default, for runs that measure what users get. */
export const usualTimeout = { 'group-timeout': '1000' };

export const nameAt = (port: number) => `127.0.0.1:${port}`;
export const nameOf = (server: Server) => nameAt(server.address.port);
export const listOf = (ports: readonly number[]) => ports.map(nameAt).join(' ');

export async function claimPorts(count: number) {
  return (await Promise.all(Array.from({ length: count }, () => claimPort()))).toSorted((one, other) => (nameAt(one) < nameAt(other) ? -1 : 1));
}

export async function ask(server: Server, ...words: Word[]) {
  const client = await connect(server);
  try {
    if (passwords.has(server)) await client.call('AUTH', passwords.get(server)!);
    return await client.call(...words);
  } finally {
    client.close();
  }
}

export async function viewOf(server: Server) {
  return JSON.parse(await ask(server, 'GROUP', 'STATUS') as string) as GroupView;
}

const passwords = new WeakMap<Server, string>();
const options = new WeakMap<Server, StartOptions>();
const started: Server[] = [];

export async function startMember(port: number, ports: readonly number[], config: Record<string, string> = {}, more: StartOptions = {}) {
  return await start({ shards: 2, port, ...more, config: { group: listOf(ports), ...never, ...config } });
}

/** Starts a member again with its directory, unless `changes` name another. */
export async function restart(server: Server, changes: StartOptions = {}) {
  return await start({ ...options.get(server), dir: server.dir, ...changes });
}

async function start(given: StartOptions) {
  const server = await startTessera(given);
  started.push(server);
  options.set(server, given);
  if (typeof given.config?.['requirepass'] === 'string') passwords.set(server, given.config['requirepass']);
  return server;
}

/** For `afterEach` where each test has a group of its own: members that nobody uses still take processor time for their leases. */
export async function killMembers() {
  await Promise.all(started.splice(0).map((server) => server.kill()));
}

/** Starts three members. `last` has directives of the third alone. Resolves with the primary first, once all are in sync. */
export async function startMembers(config: Record<string, string>, last: Record<string, string> = {}) {
  const ports = await claimPorts(3);
  const servers = await Promise.all(ports.map((port, i) => startMember(port, ports, i === 2 ? { ...config, ...last } : config)));
  return await settled(servers) as [Server, Server, Server];
}

/** Waits until one of `servers` leads, and the others follow it and are in sync or witnesses. Resolves with them, the primary first. */
export async function settled(servers: readonly Server[]) {
  return await until('the group has settled', async () => {
    const views = await Promise.all(servers.map(viewOf));
    const at = views.findIndex(({ state }) => state === 'leading');
    const members = views[at]?.members.filter(({ name }) => views.some(({ me }) => me === name));
    const isSettled = members?.length === servers.length && members.every(({ role, isInSync, lagBytes }) => role === 'witness' || (isInSync && lagBytes !== undefined)) &&
      views.every(({ primary }) => primary?.name === views[at]!.me);
    return isSettled && [servers[at]!, ...servers.toSpliced(at, 1)];
  });
}

/** Returns what a start has said with which it has failed. */
export async function refusalOf(given: StartOptions) {
  const server = await startTessera({ shards: 1, ...given, awaitReady: false });
  await within('the start has failed', server.exited);
  return await server.lastWords();
}
