/** Measures the CPU time of the first atomic slot migration between two new nodes, without clients. */
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { keySlot, SLOT_COUNT } from '../../../src/base/crc16.ts';
import { wholeProcessSeconds } from '../../../src/benchmark/processor-time.ts';
import { until } from '../../../test/support/until.ts';
import type { Contestant } from '../../support/contestants.ts';
import { type Report, round } from '../../support/report.ts';
import { type FleetNode, patienceMs, withFleet } from './fleet.ts';

/** The number of keys, and the bytes of each value. */
const shapes = [
  [50_000, 1800],
  [1_000_000, 30],
] as const;
/** The first node keeps slot 0, so that it stays a primary. */
const [firstSlot, lastSlot] = [1, SLOT_COUNT / 2 - 1];
const pipelineDepth = 1000;
/** Memory is freed in the background for so long after the slots have moved. */
const aftermathMs = 3000;
const ticksPerSecond = 100;

export async function measureMigration(
  contestants: readonly Contestant[],
  hurry: number,
  report: Report,
): Promise<void> {
  report.section('A first slot migration, CPU seconds');
  // Redis has migrated slots in one step since 8.4, and Valkey since 9.
  const able = contestants.filter(({ kind, name }) => {
    const since = { tessera: '', redis: 'Redis 8.4', valkey: 'Valkey 9' }[kind];
    return name.localeCompare(since, 'en', { numeric: true }) >= 0;
  });
  const rows: string[][] = [];
  for (const [allKeys, valueBytes] of shapes) {
    const keyCount = Math.ceil(allKeys / hurry);
    const title = `${keyCount.toLocaleString('en')} keys of ${valueBytes.toLocaleString('en')} bytes`;
    const costs: number[][] = [];
    for (const contestant of able) costs.push(await migrate(contestant, keyCount, valueBytes, hurry));
    for (const [at, side] of ['source', 'destination'].entries()) {
      rows.push([`${title}: ${side}`, ...costs.map((seconds) => round(seconds[at]!))]);
    }
    report.figure(`a migration of ${title}, CPU s`, round(costs[0]![0]! + costs[0]![1]!));
  }
  report.table(['', ...able.map(({ name }) => name)], rows);
  report.remark('The figures include forked processes, and the deletion of the keys at the source.');
}

/** Resolves with the CPU seconds of the source and the destination. */
function migrate(contestant: Contestant, keyCount: number, valueBytes: number, hurry: number): Promise<number[]> {
  const config: Record<string, string> = contestant.kind === 'tessera' && hurry === 1 ? { rehearsal: 'yes' } : {};
  return withFleet(contestant, { primaryCount: 2, replicaCount: 0, config }, async (nodes) => {
    const [source, destination] = nodes as [FleetNode, FleetNode];
    await fill(source, keyCount, 'v'.repeat(valueBytes));
    await delay(aftermathMs / hurry);
    const before = nodes.map(cpuSecondsWithForks);
    await (contestant.kind === 'valkey'
      ? source.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', firstSlot, lastSlot, 'NODE', destination.id)
      : destination.client.call('CLUSTER', 'MIGRATION', 'IMPORT', firstSlot, lastSlot));
    const hasMoved = async (): Promise<boolean> => {
      await delay(200);
      return (await destination.client.call('DBSIZE')) === keyCount && !(await hasKeys(source));
    };
    await until('the keys have moved', hasMoved, patienceMs);
    await delay(aftermathMs / hurry);
    return nodes.map((node, at) => cpuSecondsWithForks(node) - before[at]!);
  });
}

async function fill({ client }: FleetNode, keyCount: number, value: string): Promise<void> {
  const commands: string[][] = [];
  for (let n = 0, left = keyCount; left > 0; n++) {
    const key = `item:${n}`;
    const slot = keySlot(Buffer.from(key), 0, key.length);
    if (slot < firstSlot || slot > lastSlot) continue;
    commands.push(['SET', key, value, 'EX', '9999']);
    if (--left % pipelineDepth === 0) await client.pipelineRaw(commands.splice(0));
  }
}

/** INFO also counts keys that DBSIZE hides. */
async function hasKeys({ client }: FleetNode): Promise<boolean> {
  return (await client.callRaw('INFO', 'keyspace')).includes('db0:');
}

function cpuSecondsWithForks({ server: { pid } }: FleetNode): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)!.split(' ');
  const [childrenUserTicks, childrenSystemTicks] = fields.slice(13, 15).map(Number) as [number, number];
  return wholeProcessSeconds(pid) + (childrenUserTicks + childrenSystemTicks) / ticksPerSecond;
}
