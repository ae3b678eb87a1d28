/** A group of three Tesseras. Clients connect to any member, as behind a load balancer. */
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { healthOf } from '../../../src/health/health.ts';
import { claimPort } from '../../support/free-port.ts';
import { startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { ask, type Deployment, type Host, hostDirectives, type Setup } from './deployment.ts';

/** Without `shardCount` the members differ in it. */
export async function deployGroup({ hasWitness, appendonly }: Setup, addresses: readonly string[], shardCount?: number): Promise<Deployment> {
  const places = await Promise.all(addresses.map(async (host) => ({ host, port: await claimPort(), dir: makeTempDir('group') })));
  const names = places.map(({ host, port }) => `${host}:${port}`);
  const hosts = places.map(({ host, port, dir }, index): Host => {
    const config = { ...hostDirectives(host), group: names.join(' '), appendonly, witness: hasWitness && index === 2 ? 'yes' : 'no' };
    return { host, port, servers: [], start: async () => [await startTessera({ dir, port, shards: shardCount ?? 1 + index % 2, config })] };
  });
  return {
    hosts,
    addressFor: (attempt) => Promise.resolve(hosts[attempt % hosts.length]!),
    async healthyPrimary() {
      const infos = await Promise.all(hosts.map(async (host) => String(await ask(host, ['INFO', 'group']))));
      const primaries = new Set(infos.map((info) => fieldsOf(info).get('group_primary')));
      return primaries.size === 1 && infos.every((info) => healthOf({ info }).isWell) ? hosts[names.indexOf([...primaries][0]!)] : undefined;
    },
  };
}
