/**
 * The set-up of docs/production.md: a group of three with TLS, an AOF and a restricted user. A peer has the same, with
 * two replicas in the place of the group. Only the bench's own questions use the ports without TLS.
 */
import { certificates } from '../../../test/support/certificates.ts';
import { claimPort } from '../../../test/support/free-port.ts';
import type { Server } from '../../../test/support/server.ts';
import type { StartOptions } from '../../../test/support/start-server.ts';
import { until } from '../../../test/support/until.ts';
import { type Contestant, withClient } from '../../support/contestants.ts';
import { send } from '../applications/measure.ts';

export type Start = (config: StartOptions['config']) => Promise<Server>;

/** Resolves with three empty servers, the primary first. */
export async function openProduction(kind: Contestant['kind'], start: Start): Promise<Server[]> {
  const { certFile, keyFile, caFile } = certificates();
  const ports = [await claimPort(), await claimPort(), await claimPort()].map(String);
  const replication = (port: string): StartOptions['config'] => {
    if (kind === 'tessera') return { group: ports.map((each) => `127.0.0.1:${each}`).join(' ') };
    return port === ports[0] ? {} : { replicaof: ['127.0.0.1', ports[0]!] };
  };
  const config = {
    'tls-replication': 'yes',
    'tls-auth-clients': 'no',
    'tls-cert-file': certFile,
    'tls-key-file': keyFile,
    'tls-ca-cert-file': caFile,
    appendonly: 'yes',
    'auto-aof-rewrite-percentage': '0',
    maxmemory: '4gb',
  };
  const servers = await Promise.all(ports.map((port) => start({ ...config, 'tls-port': port, ...replication(port) })));
  const primary = await until('a primary has two replicas', async () => {
    return servers[(await Promise.all(servers.map(hasTwoReplicas))).indexOf(true)];
  });
  // The load generator's clients are the default user, as whom the servers also replicate. So it keeps @admin.
  await send(primary, [['ACL', 'SETUSER', 'default', '-flushall', '-flushdb', '-swapdb']]);
  return [primary, ...servers.filter((server) => server !== primary)];
}

export async function hasTwoReplicas(server: Server): Promise<boolean> {
  const text = String(await withClient(server, (client) => client.callRaw('INFO', 'replication')));
  return text.includes('role:master') && text.match(/state=online/g)?.length === 2;
}

export async function tlsPortOf(server: Server): Promise<number> {
  const reply = await withClient(server, (client) => client.call('CONFIG', 'GET', 'tls-port'));
  return Number((reply as string[])[1]);
}
