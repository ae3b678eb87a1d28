/**
 * Measures how long it takes to give an empty fourth primary its share of a cluster, from the start of the tool to its end:
 * `tessera cluster rebalance` beside `redis-cli --cluster rebalance` on the newest Redis of this host.
 */
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import { withClient } from '../../src/cli/connect.ts';
import { form, Node, succeeds } from '../../test/fleet/support.ts';
import { newestOf } from '../../test/support/redis-binary.ts';
import { childSeconds, processorSeconds } from '../support/processor-time.ts';
import { grouped, round } from '../support/report.ts';
import type { Report } from '../support/report.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
const value = 'x'.repeat(64);
const keysPerBatch = 10_000;

export async function measureRebalance(keyCount: number, report: Report): Promise<void> {
  report.section(`Rebalancing from 3 primaries to 4: ${grouped(keyCount)} keys with values of ${value.length} bytes`);
  const redis = newestOf('redis');
  const cli = ['redis88-cli', 'redis8-cli', 'redis-cli'].find((name) => spawnSync(name, ['--version']).status === 0);
  const rows = [['tessera', 'tessera cluster rebalance', ...await measure(undefined, keyCount, ours)]];
  if (redis !== undefined && cli !== undefined) {
    const theirs = (address: string): string[] => [cli, '--cluster', 'rebalance', address, '--cluster-use-empty-masters'];
    const version = spawnSync(cli, ['--version'], { encoding: 'utf8' }).stdout.trim();
    rows.push([redis.name, `${version} --cluster rebalance`, ...await measure(redis.command, keyCount, theirs)]);
    rows.push([redis.name, 'tessera cluster rebalance', ...await measure(redis.command, keyCount, ours)]);
  }
  report.table(['server', 'tool', 'seconds', 'CPU seconds of tool and servers', 'keys moved'], rows);
}

function ours(address: string): string[] {
  return ['sh', launcher, 'cluster', 'rebalance', address];
}

async function measure(program: string | undefined, keyCount: number, command: (address: string) => string[]): Promise<string[]> {
  const options = { config: { 'cluster-node-timeout': '15000' }, ...(program === undefined ? {} : { program }) };
  const nodes = await Promise.all([0, 1, 2, 3].map(() => Node.start(options)));
  const [first, added] = [nodes[0]!, nodes[3]!];
  try {
    await form(nodes.slice(0, 3));
    await succeeds('add', [first.name, added.name]);
    await fill(nodes.slice(0, 3), keyCount);
    const pids = await Promise.all(nodes.map(async (node) => Number(await node.info('process_id'))));
    const cpuSeconds = (): number => pids.reduce((sum, pid) => sum + processorSeconds(pid) + childSeconds(pid), childSeconds(process.pid));
    const [startMs, cpuBefore] = [performance.now(), cpuSeconds()];
    const [tool, ...words] = command(first.name);
    await promisify(execFile)(tool!, words, { maxBuffer: Infinity });
    return [round((performance.now() - startMs) / 1000), round(cpuSeconds() - cpuBefore), grouped(Number(await added.call('DBSIZE')))];
  } finally {
    await Promise.all(nodes.map((node) => node.end()));
  }
}

async function fill(nodes: readonly Node[], keyCount: number): Promise<void> {
  const keys = Array.from({ length: keyCount }, (_, at) => `key:${at}`);
  const slots = keys.map((key) => slotOfKey(key));
  for (const node of nodes) {
    const { start, end } = (await node.line()).slots[0]!;
    const own = keys.filter((_, at) => start <= slots[at]! && slots[at]! <= end);
    await withClient({ host: node.host, port: node.port }, { silenceMsMax: 0 }, async (client) => {
      for (let at = 0; at < own.length; at += keysPerBatch) await client.pipeline(own.slice(at, at + keysPerBatch).map((key) => ['SET', key, value]));
    });
  }
}
