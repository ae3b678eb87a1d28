/** What the tests of archives do with servers and commands. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseInfo } from '../../src/cli/replies.ts';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import { ask } from '../group/members.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import type { Bucket } from './buckets.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;

export interface Outcome {
  readonly code: number;
  /** Standard output and standard error. */
  readonly text: string;
}

export function tessera(...words: readonly string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile('sh', [launcher, ...words], (error, stdout, stderr) => resolve({ code: Number(error?.code ?? 0), text: stdout + stderr }));
  });
}

export function startWith(bucket: Bucket, config: Readonly<Record<string, string>> = {}, dir?: string): Promise<Server> {
  return startTessera({ shards: 1, config: { ...bucket.config, ...config }, ...(dir === undefined ? {} : { dir }) });
}

export async function startCluster(count: number, config: Readonly<Record<string, string>>): Promise<Server[]> {
  const options = { shards: 1, config: { ...neverSuspects, ...config, 'cluster-enabled': 'yes' } };
  const nodes = await Promise.all(Array.from({ length: count }, () => startTessera(options)));
  const [, busPort] = await ask(nodes[0]!, 'CONFIG', 'GET', 'cluster-port') as string[];
  for (const [i, node] of nodes.entries()) {
    await ask(node, 'CLUSTER', 'ADDSLOTSRANGE', Math.round((i * 16384) / count), Math.round(((i + 1) * 16384) / count) - 1);
    if (i > 0) await ask(node, 'CLUSTER', 'MEET', '127.0.0.1', nodes[0]!.address.port, busPort!);
  }
  for (const node of nodes) await until('the cluster is up', async () => String(await ask(node, 'CLUSTER', 'INFO')).includes('cluster_state:ok'));
  return nodes;
}

export async function infoOf(server: Server): Promise<ReadonlyMap<string, string>> {
  return parseInfo(await ask(server, 'INFO', 'archive', 'replication') as string);
}

export async function inState(server: Server, state: string): Promise<ReadonlyMap<string, string>> {
  return await until(`the archive is ${state}`, async () => {
    const info = await infoOf(server);
    return info.get('archive_state') === state && info;
  }).catch((error: Error) => { throw new Error(`${error.message}\n${server.log}`); });
}

/** Waits until the archive has all writes. What may be left are a few pings. */
export async function uploaded(server: Server): Promise<void> {
  const pingBytes = 14;
  const startMs = performance.now();
  await until('all is uploaded', async () => {
    // Pings alone are not uploaded, and pile up on a slow host. By then a write would show as a lag.
    const isLate = performance.now() - startMs > 3000;
    const info = await inState(server, 'uploading');
    const pingCount = Number(info.get('archive_waiting_bytes')) / pingBytes;
    if (pingCount === 0 || pingCount === 1) return true;
    return isLate && Number.isInteger(pingCount) && Number(info.get('archive_lag_seconds')) === 0;
  });
}

/** Sends a write once the server uploads, and waits until the archive has it. */
export async function write(server: Server, ...words: readonly (string | number)[]): Promise<void> {
  await uploaded(server);
  await ask(server, ...words);
  await uploaded(server);
}

/** Resolves with a moment that lies behind all writes so far, and before all that come. Marks are a tenth of a second apart. */
export async function momentNow(): Promise<string> {
  const atMs = Math.ceil((Date.now() + 30) / 100) * 100;
  await delay(atMs + 10 - Date.now());
  return new Date(atMs).toISOString();
}

/** Restores into a file, has `reader` load that, and resolves with what the command has said. Rejects with that if it fails. */
export async function restoreTo(reader: Server, bucket: Pick<Bucket, 'words'>, ...words: readonly string[]): Promise<string> {
  const { code, text } = await tessera('restore', ...bucket.words, '--output', join(reader.dir, 'dump.rdb'), '--replace', ...words);
  if (code !== 0) throw new Error(text);
  await ask(reader, 'DEBUG', 'RELOAD', 'NOSAVE');
  return text;
}

export async function digestOf(server: Server): Promise<string> {
  return String(await ask(server, 'DEBUG', 'DIGEST'));
}
