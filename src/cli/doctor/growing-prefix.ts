/** Finds under which prefix keys without expiry are added, from reports of MEMORY PREFIXES. Those keep workers busy, so they follow the watch. */
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupState } from '../../health/group-state.ts';
import type { Growth, Watch } from '../../health/watch.ts';
import type { Prefix, PrefixReport } from '../../observe/prefixes/report.ts';
import { parseAddress } from '../arguments.ts';
import { type Client, type Endpoint, memberAccess, withClient } from '../connect.ts';

const apartMs = 1000;
const silenceMsMax = 30_000;
const candidatesMax = 5;
const recentSeconds = '10';

/** Resolves with undefined if the server does not tell. A witness has no keys, so its primary is asked. */
export async function findGrowingPrefix(server: Omit<Endpoint, 'db'>, group: GroupState | undefined, growth: Growth): Promise<Watch['prefix']> {
  const primary = group?.members.some(({ address, role }) => address === group.myself && role === 'witness') === true ? group.primary : null;
  const [address, access] = primary === null ? [server.address, server.access] : [parseAddress(primary), memberAccess(server.access)];
  return await withClient(address, { ...access, silenceMsMax, returnsBuffers: true }, (client) => search(client, growth)).catch(() => undefined);
}

async function search(client: Client, { db, keysPerSecond }: Growth): Promise<Watch['prefix']> {
  const report = async (pattern: string): Promise<PrefixReport> => {
    const reply = await client.call('MEMORY', 'PREFIXES', 'DB', String(db), 'IDLE', recentSeconds, 'MATCH', Buffer.from(pattern, 'latin1'));
    return JSON.parse((reply as Buffer).toString('latin1')) as PrefixReport;
  };
  // The prefixes of a report may come from a sample, in which a second's growth is lost. Its sums are exact, so candidates are asked for singly.
  const candidates = (await report('*')).prefixes.filter(({ persistentKeyCount }) => persistentKeyCount > 0)
    .toSorted((a, b) => recentBytesOf(b) - recentBytesOf(a) || b.persistentBytes - a.persistentBytes).slice(0, candidatesMax);
  for (const { pattern } of candidates) {
    const before = await report(pattern);
    await delay(apartMs);
    const { persistentKeyCount, persistentBytes } = await report(pattern);
    if (persistentKeyCount - before.persistentKeyCount >= keysPerSecond / 4) return { pattern, persistentBytes };
  }
  return undefined;
}

/** Estimates the bytes of the keys without expiry that were used in the last seconds. New keys are among them. */
function recentBytesOf({ bytes, idleBytes, persistentBytes }: Prefix): number {
  return (bytes - idleBytes) * (persistentBytes / bytes);
}
