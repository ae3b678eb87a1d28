/** Measures the backlogs of the lists and streams among a primary's busiest keys. INFO has no such figures. */
import { setTimeout as delay } from 'node:timers/promises';
import type { HotKey } from '../../health/activity.ts';
import { backlogCountMin } from '../../health/resources/queues.ts';
import type { Backlog, Watch } from '../../health/watch.ts';
import { type Client, type Endpoint, isErrorReply, withClient } from '../connect.ts';

type Key = Pick<HotKey, 'db' | 'name'>;

const [readingCount, apartMs] = [3, 700];

/** Resolves with undefined if the server does not tell, as when the user lacks a right. */
export async function probeQueues(
  { address, access }: Pick<Endpoint, 'address' | 'access'>,
  { last }: Watch,
): Promise<Backlog[] | undefined> {
  const options = { ...access, returnsBuffers: true };
  return await withClient(address, options, (client) => probe(client, last.hot ?? [])).catch(() => undefined);
}

async function probe(client: Client, keys: readonly Key[]): Promise<Backlog[]> {
  const found: Backlog[] = [];
  for (let i = 0; i < readingCount; i++) {
    if (i > 0) await delay(apartMs);
    for (const key of keys) {
      if (keys.some(({ db }) => db !== 0)) await client.call('SELECT', String(key.db));
      found.push(...(await backlogsOf(client, key).catch(ignoreLostKey)));
    }
    if (found.every(({ counts }) => counts[0]! < backlogCountMin)) break;
  }
  const alike = Map.groupBy(found, ({ db, name, group, kind }) => JSON.stringify([db, name, group, kind]));
  return Array.from(alike.values(), (same) => ({ ...same[0]!, counts: same.flatMap(({ counts }) => counts) }));
}

async function backlogsOf(client: Client, { db, name }: Key): Promise<Backlog[]> {
  const key = Buffer.from(name, 'latin1');
  const type = String(await client.call('TYPE', key));
  if (type === 'list') return [{ db, name, kind: 'waiting', counts: [Number(await client.call('LLEN', key))] }];
  if (type !== 'stream') return [];
  const groups = (await client.call('XINFO', 'GROUPS', key)) as unknown[][];
  return groups.flatMap((row): Backlog[] => {
    const field = (wanted: string): unknown => row.find((_, i) => i % 2 === 1 && String(row[i - 1]) === wanted);
    const group = (field('name') as Buffer).toString('latin1');
    return [
      { db, name, group, kind: 'unread', counts: [Number(field('lag'))] },
      { db, name, group, kind: 'unacknowledged', counts: [Number(field('pending'))] },
    ];
  });
}

function ignoreLostKey(error: unknown): Backlog[] {
  if (isErrorReply(error) && /^(WRONGTYPE|MOVED|ASK|ERR no such key)/.test(error.message)) return [];
  throw error;
}
