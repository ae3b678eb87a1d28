/** A group for the tests of what its members tell of their requests. */
import { fieldsOf } from '../../src/health/info-fields.ts';
import type { Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import type { StartOptions } from '../support/start-server.ts';
import { ask, claimPorts, settled, startMember } from './members.ts';

/** Resolves with three members that serve HTTP, the primary first. */
export async function startWatchedGroup(more: Record<string, string> = {}, options: StartOptions = {}) {
  const [ports, httpPorts] = [await claimPorts(3), await claimPorts(3)];
  // The target leaves room for the pauses of a busy machine.
  const config = { ...more, 'latency-target': '400', 'latency-monitor-threshold': '400' };
  const starts = ports.map((port, i) =>
    startMember(port, ports, { ...config, 'http-port': `${httpPorts[i]}` }, options),
  );
  return await settled(await Promise.all(starts));
}

export const askAll = (members: readonly Server[], ...words: Word[]) =>
  Promise.all(members.map((member) => ask(member, ...words)));

export const infoOf = async (server: Server) => fieldsOf(String(await ask(server, 'INFO', 'everything')));

export const httpPortOf = async (server: Server) =>
  Number(((await ask(server, 'CONFIG', 'GET', 'http-port')) as string[])[1]);
