/** redis-servers with a Sentinel on each host. Clients ask a Sentinel for the primary. The host of a witness has only its Sentinel. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { claimPort } from '../../support/free-port.ts';
import { Server } from '../../support/server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { type Address, ask, type Deployment, failureTimeoutMs, type Host, hostDirectives, type Setup } from './deployment.ts';

const name = 'mymaster';
/** Sentinel waits for twice this time before it tries a failover again. The default is three minutes. */
const failoverTimeoutMs = 5000;

export async function deploySentinels({ hasWitness, appendonly }: Setup, addresses: readonly string[]): Promise<Deployment> {
  const placesOf = (): Promise<Address[]> => Promise.all(addresses.map(async (host) => ({ host, port: await claimPort() })));
  const [places, sentinels] = [await placesOf(), await placesOf()];
  const first = `${places[0]!.host} ${places[0]!.port}`;
  const dataCount = hasWitness ? 2 : 3;
  const hosts = places.map((place, index): Host => {
    const sentinel = configure(sentinels[index]!, [
      `sentinel monitor ${name} ${first} 2`, `sentinel down-after-milliseconds ${name} ${failureTimeoutMs}`, `sentinel failover-timeout ${name} ${failoverTimeoutMs}`,
    ], '--sentinel');
    const redis = configure(place, ['save ""', `appendonly ${appendonly}`, 'repl-diskless-sync-delay 0', ...(index === 0 ? [] : [`replicaof ${first}`])]);
    return { ...place, servers: [], start: async () => [...(index < dataCount ? [await redis().ready()] : []), sentinel()] };
  });
  return {
    hosts,
    async addressFor(attempt) {
      const [host, port] = await ask(sentinels[attempt % sentinels.length]!, ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name]) as string[];
      return { host: host!, port: Number(port) };
    },
    async healthyPrimary() {
      const named = new Set(await Promise.all(sentinels.map((sentinel) => primaryPortOf(sentinel, dataCount - 1))));
      const primary = named.size === 1 ? hosts.find(({ port }) => named.has(port)) : undefined;
      const infos = await Promise.all(places.slice(0, dataCount).map(async (place) => fieldsOf(String(await ask(place, ['INFO', 'replication'])))));
      const isWell = infos.every((info, index) => (hosts[index] === primary
        ? info.get('role') === 'master'
        : info.get('master_port') === String(primary?.port) && info.get('master_link_status') === 'up'));
      return isWell ? primary : undefined;
    },
  };
}

/** Writes a configuration file, in which Sentinel keeps the roles. Returns the function that starts its server. */
function configure(address: Address, lines: readonly string[], ...words: readonly string[]): () => Server {
  const dir = makeTempDir('sentinel');
  const path = join(dir, 'server.conf');
  const own = Object.entries({ ...hostDirectives(address.host), port: address.port, dir }).map((pair) => pair.join(' '));
  writeFileSync(path, [...own, ...lines, ''].join('\n'));
  return () => new Server({ command: 'redis-server', args: [path, ...words], address, dir });
}

/** Resolves with the primary's port if this Sentinel is ready for a failover. After a pause it is not for 30 seconds (TILT). */
async function primaryPortOf(sentinel: Address, replicaCount: number): Promise<number | undefined> {
  const rowsOf = async (what: string): Promise<Map<string, string>[]> => (await ask(sentinel, ['SENTINEL', what, name]) as string[][]).map(mapOf);
  const primary = mapOf(await ask(sentinel, ['SENTINEL', 'MASTER', name]) as string[]);
  const isReady = primary.get('flags') === 'master'
    && String(await ask(sentinel, ['INFO', 'sentinel'])).includes('sentinel_tilt:0')
    && (await rowsOf('SENTINELS')).filter((row) => row.get('flags') === 'sentinel').length === 2
    && (await rowsOf('REPLICAS')).filter((row) => row.get('flags') === 'slave' && row.get('master-link-status') === 'ok').length === replicaCount;
  return isReady ? Number(primary.get('port')) : undefined;
}

function mapOf(words: readonly string[]): Map<string, string> {
  return new Map(words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]!] as const] : [])));
}
