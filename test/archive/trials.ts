/**
 * Long trials of the archive with real processes: `node test/archive/trials.ts TRIAL [--count N] [--seed N]`, after `npm run build`.
 *
 *   cost      the primary's CPU time a SET at -P 16, with an archive and with a replica, in N rounds by turns
 *   kills     N times kill -9 and a new directory under load: how much is lost
 *   moments   a group with failovers, rewrites and outages of the bucket: N moments are restored and compared, each fifth through a file
 *   size      N keys and 3.6 times as many writes: the time and memory of a restore
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { loadKeys } from '../../bench/support/loader.ts';
import { childSeconds, processorSeconds } from '../../src/benchmark/processor-time.ts';
import { redisBenchmark } from '../../bench/support/redis-benchmark.ts';
import { median } from '../../src/benchmark/statistics.ts';
import { Random } from '../../src/base/random.ts';
import { ask, nameOf, restart, settled, startMembers, usualTimeout } from '../group/members.ts';
import type { Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { toolOptions } from '../support/tool-options.ts';
import { until } from '../support/until.ts';
import { makeBucket } from './buckets.ts';
import { digestOf, infoOf, momentNow, restoreTo, tessera, uploaded } from './support.ts';

const { values, positionals } = toolOptions(import.meta.filename, { allowPositionals: true, options: { count: { type: 'string', default: '5' }, seed: { type: 'string', default: '1' } } });
const [count, random, bucket] = [Number(values.count), new Random(Number(values.seed)), await makeBucket()];
const sets = { test: 'set', pipeline: 16, valueBytes: 64, clientCount: 50, keyCount: 100_000 };
const trial = { cost, kills, moments, size }[positionals[0] ?? ''];
if (trial === undefined) console.error('Which trial? --help names them.');
console.log(`The archive is ${bucket.url}`);
process.exit(await trial?.() === true ? 0 : 1);

async function cost(): Promise<boolean> {
  const [archived, primary] = [await startTessera({ shards: 2, config: { ...bucket.config, 'archive-interval': '5' } }), await startTessera({ shards: 2 })];
  const replica = await startTessera({ shards: 2, config: { replicaof: nameOf(primary).replace(':', ' ') } });
  await until('the replica follows', async () => (await infoOf(replica)).get('master_link_status') === 'up');
  const requestCount = 2_000_000;
  const measure = async (server: Server): Promise<number> => {
    const before = processorSeconds(server.pid);
    await redisBenchmark(server.address.port, { ...sets, requestCount });
    return (processorSeconds(server.pid) - before) * 1e6 / requestCount;
  };
  const rounds: [number, number][] = [];
  for (let round = 0; round <= count; round++) rounds.push([await measure(archived), await measure(primary)]);
  const [ours, theirs, ratio] = [([a]: number[]) => a!, ([, b]: number[]) => b!, ([a, b]: number[]) => a! / b!].map((of) => median(rounds.slice(1).map(of)).toFixed(2));
  console.log(`${ours} µs a SET with an archive, ${theirs} with a replica: ${ratio} times`);
  return Number(ratio) <= 1.15 && !archived.log.includes('gap');
}

async function kills(): Promise<boolean> {
  const losses: number[] = [];
  let [acknowledged, killedMs] = [new Map<number, number>(), 0];
  for (let round = 0; round <= count; round++) {
    const server = await startTessera({ shards: 2, config: { ...bucket.config, 'archive-restore-if-empty': 'yes' }, asOperatorsDo: false });
    const [a, b] = (await ask(server, 'MGET', 'a', 'b') as string[]).map(Number);
    if (a !== b) throw new Error(`a transaction is there in part: ${a} and ${b}`);
    // The age of the first write that was lost. If that is of an earlier process, far too much is.
    if (round > 0) losses.push(acknowledged.has(a! + 1) ? killedMs - acknowledged.get(a! + 1)! : a! >= Math.min(...acknowledged.keys()) ? 0 : Infinity);
    else await uploaded(server);
    acknowledged = new Map();
    const client = await connect(server);
    const writing = (async () => {
      for (;; await delay(10)) {
        const replies = await client.pipeline([...Array.from({ length: 100 }, () => ['SET', `key:${random.below(10_000)}`, random.uint32()]), ['MULTI'], ['INCR', 'a'], ['INCR', 'b'], ['EXEC']]);
        acknowledged.set((replies.at(-1) as number[])[0]!, performance.now());
      }
    })().catch(() => undefined);
    await delay(2000 + random.below(1500));
    killedMs = performance.now();
    await Promise.all([server.kill(), writing]);
  }
  console.log(`${count} kills with archive-interval 1: ${median(losses).toFixed(0)} ms lost in the median, ${Math.max(...losses).toFixed(0)} ms at most`);
  return Math.max(...losses) <= 2000;
}

async function moments(): Promise<boolean> {
  let members: Server[] = await startMembers({
    ...bucket.config, ...usualTimeout, appendonly: 'yes', 'archive-snapshot-interval': '20s',
  });
  const [recorded, tally] = [[] as (readonly [string, string])[], new Map<string, number>()];
  const note = (what: string): unknown => tally.set(what, (tally.get(what) ?? 0) + 1);
  let isDown = false;
  await uploaded(members[0]!);
  while (recorded.length < count) {
    const [primary] = members as [Server];
    const client = await connect(primary);
    await client.pipeline(Array.from({ length: 1 + random.below(50) }, drawWrites).flat());
    recorded.push([await momentNow(), await digestOf(primary)]);
    await client.pipeline(drawWrites());
    client.close();
    const lot = random.below(isDown ? 10 : 30);
    if (lot < 2) bucket.setDown(isDown = !isDown);
    if (lot === 2) await ask(primary, 'BGREWRITEAOF');
    if (lot === 3) await ask(primary, 'GROUP', 'FAILOVER');
    if (lot === 4) members[0] = await primary.kill().then(() => restart(primary));
    if (lot < 5) note([isDown ? 'outages' : 'ends of outages', isDown ? 'outages' : 'ends of outages', 'rewrites', 'handovers', 'killed primaries'][lot]!);
    members = await settled(members);
  }
  if (isDown) bucket.setDown(false);
  await uploaded(members[0]!);
  await Promise.all(members.map((member) => member.kill()));
  const reader = await startTessera({ shards: 1 });
  const { lines: [{ spans }] } = JSON.parse((await tessera('archive', 'list', ...bucket.words, '--json')).text) as { lines: [{ spans: { from: string; to: string }[] }] };
  for (const [i, [moment, digest]] of recorded.entries()) {
    const restoring = i % 5 === 0 ? restoreTo(reader, bucket, '--at', moment).then(() => digestOf(reader)) : digestOfStandby(moment);
    const found = await restoring.catch(({ message }: Error) => message);
    const isRefused = /is in a gap|does not have the moment/.test(found) && !spans.some(({ from, to }) => from <= moment && moment <= to);
    note(found === digest ? 'equal' : isRefused ? 'refused as in a gap' : `WRONG at ${moment}: ${found}`);
  }
  console.log(Object.fromEntries(tally), (await tessera('archive', 'list', ...bucket.words)).text);
  return (tally.get('equal') ?? 0) + (tally.get('refused as in a gap') ?? 0) === count;
}

/** Does what `tessera restore` does before it writes its file, in a third of the time. */
async function digestOfStandby(moment: string): Promise<string> {
  process.env['TESSERA_ARCHIVE_MOMENT'] = `main ${Date.parse(moment)}`;
  const standby = await startTessera({ shards: 1, asOperatorsDo: false, config: { ...bucket.config, 'archive-standby': 'yes' } });
  await until('the moment is reached', async () => (await infoOf(standby)).get('archive_standby_time') !== '0');
  return await digestOf(standby).finally(() => standby.kill());
}

function drawWrites(): Word[][] {
  const [n, value] = [random.below(200), random.uint32()];
  const kinds = [
    [['SET', `text:${n}`, value, 'EX', 100_000]], [['HSET', `hash:${n % 9}`, n, value]], [['RPUSH', `list:${n % 9}`, value]], [['SPOP', 'set'], ['SADD', 'set', n, value]],
    [['MULTI'], ['INCRBY', `account:${n}`, 5], ['DECRBY', `account:${value % 200}`, 5], ['EXEC']], [['SELECT', n % 3], ['XADD', 'log', '*', 'n', n]], [['DEL', `text:${n}`]],
    [n === 0 ? ['FLUSHDB'] : ['ZINCRBY', 'ranks', 1, n]],
  ];
  return kinds[random.below(kinds.length)]!;
}

async function size(): Promise<boolean> {
  const dir = makeTempDir('size');
  const filler = await startTessera({ shards: 2, dir });
  await loadKeys(filler.address.port, count, 64);
  await ask(filler, 'SAVE');
  await filler.kill();
  const server = await startTessera({ shards: 2, dir, config: { ...bucket.config, 'archive-interval': '5' } });
  await until('the snapshot is there', async () => (await infoOf(server)).get('archive_state') === 'uploading', 600_000);
  await redisBenchmark(server.address.port, { ...sets, keyCount: count, requestCount: 3.6 * count, pipeline: 64 });
  await server.stop();
  const [startMs, cpuBefore, peaks] = [performance.now(), childSeconds(process.pid), [0, 0]];
  const { promise, resolve } = Promise.withResolvers<string>();
  const words = [new URL('../../src/launch.sh', import.meta.url).pathname, 'restore', ...bucket.words, '--output', join(dir, 'restored.rdb')];
  const { pid } = execFile('sh', words, (_, stdout, stderr) => resolve(stdout + stderr));
  setInterval(() => {
    for (const [i, each] of [pid, procFile(pid, `task/${pid}/children`).trim()].entries()) peaks[i] = Math.max(peaks[i]!, Number(/VmHWM:\s*(\d+)/.exec(procFile(each, 'status'))?.[1] ?? 0) >> 10);
  }, 50);
  const said = await promise;
  console.log(`${said}${((performance.now() - startMs) / 1000).toFixed(1)} s, ${(childSeconds(process.pid) - cpuBefore).toFixed(1)} s of CPU time; ${peaks[0]} MB for the command, ${peaks[1]} MB for its server`);
  console.log((await tessera('archive', 'list', ...bucket.words)).text);
  return said.includes(`${count} keys`);
}

/** Returns '' if the process has gone. */
function procFile(pid: number | string | undefined, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}
