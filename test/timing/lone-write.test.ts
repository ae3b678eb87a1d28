/**
 * The group that production.md recommends, on the wire: what a lone write costs its members. On a busy host a write
 * takes so long that timers would add to its counts.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { certificates } from '../support/certificates.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, listOf, never } from '../group/members.ts';

const started: Server[] = [];
afterEach(async () => {
  await Promise.all(started.splice(0).map((server) => server.kill()));
});

async function startGroup() {
  const ports = await claimPorts(3);
  const { certFile, keyFile, caFile } = certificates();
  const files = { 'tls-cert-file': certFile, 'tls-key-file': keyFile, 'tls-ca-cert-file': caFile };
  const config = { ...never, ...files, group: listOf(ports), 'tls-replication': 'yes', appendonly: 'yes' };
  const start = (port: number) =>
    startTessera({ shards: 4, config: { ...config, 'tls-port': String(port), 'io-threads': '1' } });
  started.push(...(await Promise.all(ports.map(start))));
  await until('all are in sync', async () => /in_sync_members:3/.test(String(await ask(started[0]!, 'INFO', 'group'))));
  const roles = await Promise.all(started.map(async (server) => ((await ask(server, 'ROLE')) as string[])[0]));
  return started.toSorted((a, b) => roles[started.indexOf(a)]!.localeCompare(roles[started.indexOf(b)]!));
}

/** Returns how often a process has gone to sleep, and its system calls that read or write. */
function countsOf({ pid }: Server): number[] {
  const numberIn = (file: string, name: string) =>
    Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))![1]);
  const sleeps = readdirSync(`/proc/${pid}/task`).map((id) => numberIn(`task/${id}/status`, 'voluntary_ctxt_switches'));
  return [sleeps.reduce((sum, count) => sum + count), numberIn('io', 'syscr') + numberIn('io', 'syscw')];
}

it('a lone write wakes a replica once, and has it write twice', async ({ skip }) => {
  const members = await startGroup();
  skip(!String(await ask(members[0]!, 'INFO', 'server')).includes('socket_driver:io_uring'));
  const client = await connect(members[0]!);
  const growthIn = async (work: () => Promise<unknown>) => {
    const before = members.map(countsOf);
    await work();
    return members.map((member, i) => countsOf(member).map((count, kind) => count - before[i]![kind]!));
  };
  const writeCount = 500;
  const write = async () => {
    for (let i = 0; i < writeCount; i++) await client.call('SET', `key${i % 100}`, i);
  };
  await write();
  const measure = async () => {
    const fromMs = performance.now();
    const busy = await growthIn(write);
    const tookMs = performance.now() - fromMs;
    const idle = await growthIn(() => sleep(tookMs));
    return busy.map((counts, i) => counts.map((count, kind) => (count - idle[i]![kind]!) / writeCount));
  };
  // A member's threads have bursts of other work, which fall into single rounds. So the figures are medians.
  const rounds: number[][][] = [];
  while (rounds.length < 5) rounds.push(await measure());
  const [primary, ...replicas] = rounds[0]!.map((counts, i) =>
    counts.map((_, kind) => rounds.map((round) => round[i]![kind]!).toSorted((a, b) => a - b)[2]!),
  );
  // The door sleeps behind the write and the reply. The main thread does behind the stream, the checkpoint and both
  // acknowledgements, and a thread of the kernel behind the checkpoint.
  expect(primary![0]).toBeLessThan(7.5);
  // The AOF, and two bells.
  expect(primary![1]).toBeLessThan(3.5);
  for (const [sleeps, calls] of replicas) {
    expect(sleeps).toBeLessThan(1.5);
    // The AOF and the checkpoint.
    expect(calls).toBeLessThan(2.5);
  }
});
