/**
 * `npm run bench` compares Tessera with redis-server on this machine, and writes the report to bench/results/latest.md. Only
 * ratios within one run mean something, since a shared machine is never the same twice.
 *
 *     npm run bench -- [--quick] [--parts throughput,cores,logged,types,memory,elements,complexity,replay,heap,readiness,busy,hits,cold,scripts,messages,waiting,snapshots,migration,rebalance,replication,failover,fleet,rights,forwarding,storm,json,search,nearest,vectors]
 *                      [--rounds N] [--shards N] [--only set,get,incr,mset] [--pipelines 1,16,64] [--values 64,1024]
 *                      [--requests N] [--types LPUSH,...] [--keys 1000000] [--snapshot-keys 5000000] [--synced-keys 5000000] [--elements 1000000] [--vectors 100000] [--replay-elements 5000000]
 *                      [--whole COPY,SADD,...] [--whole-sizes 10000,100000,1000000] [--heap-keys 5000000] [--kills 10] [--quiet-minutes 1] [--fleet-nodes 30]
 *                      [--queues-from DIR] [--fleet-of tessera,redis] [--fleet-timeouts 5000,15000] [--fleet-rest SECONDS] [--no-save] [--rehearse]
 *
 * --quick is a fifth of the work. --rehearse puts redis-server in Tessera's place, where it can stand there.
 */
import { writeFileSync } from 'node:fs';
import { toolOptions } from '../../test/support/tool-options.ts';
import { machineFacts, redis, tessera } from '../support/contestants.ts';
import type { Contestant } from '../support/contestants.ts';
import { Report } from '../support/report.ts';
import { measureBusyShards } from './busy-shards.ts';
import { measureCold } from './cold.ts';
import { measureComplexity } from './complexity.ts';
import { measureCores } from './cores.ts';
import { measureElements } from './elements.ts';
import { measureFailover } from './failover.ts';
import { measureFleet } from './fleet.ts';
import { measureForwarding } from './forwarding.ts';
import { measureHeap } from './heap.ts';
import { measureHitRate } from './hit-rate.ts';
import { measureJson } from './json.ts';
import { measureLogged } from './logged.ts';
import { measureMemory } from './memory.ts';
import { measureMessages } from './messages.ts';
import { measureMigration } from './migration.ts';
import { measureQueues } from './queues.ts';
import { measureReadiness } from './readiness.ts';
import { measureRebalance } from './rebalance.ts';
import { measureReplay } from './replay.ts';
import { measureReplication } from './replication.ts';
import { measureRights } from './rights.ts';
import { measureEndlessScripts, measureScripts } from './scripts.ts';
import { measureSnapshots } from './snapshots.ts';
import { measureStorm } from './storm.ts';
import { measureThroughput } from './throughput.ts';
import { measureTypes } from './types.ts';
import { measureNearest, measureSearch } from './search.ts';
import { measureVectors } from './vectors.ts';
import { measureWaiting } from './waiting.ts';
import { measureWholeValues } from './whole-values.ts';

const resultsFile = new URL('../results/latest.md', import.meta.url).pathname;
const allParts = 'readiness,throughput,cores,logged,types,memory,elements,complexity,replay,heap,busy,hits,cold,scripts,messages,waiting,snapshots,migration,rebalance,replication,failover,fleet,rights';

const complexitySizes = [1000, 100_000, 1_000_000];

const { values } = toolOptions(import.meta.filename, {
  options: {
    quick: { type: 'boolean', default: false },
    parts: { type: 'string', default: allParts },
    rounds: { type: 'string' },
    shards: { type: 'string' },
    only: { type: 'string', default: 'set,get,incr,mset' },
    pipelines: { type: 'string', default: '1,16,64' },
    values: { type: 'string', default: '64,1024' },
    requests: { type: 'string' },
    types: { type: 'string', default: '' },
    whole: { type: 'string', default: '' },
    'whole-sizes': { type: 'string', default: '10000,100000,1000000' },
    keys: { type: 'string', default: '1000000' },
    'snapshot-keys': { type: 'string', default: '5000000' },
    'synced-keys': { type: 'string', default: '5000000' },
    elements: { type: 'string', default: '1000000' },
    vectors: { type: 'string', default: '100000' },
    'replay-elements': { type: 'string', default: '5000000' },
    'queues-from': { type: 'string', default: '.' },
    'heap-keys': { type: 'string', default: '5000000' },
    kills: { type: 'string', default: '10' },
    'quiet-minutes': { type: 'string', default: '1' },
    'node-timeout': { type: 'string', default: '1000' },
    'fleet-nodes': { type: 'string', default: '30' },
    'fleet-of': { type: 'string', default: 'tessera' },
    'fleet-timeouts': { type: 'string', default: '5000' },
    'fleet-rest': { type: 'string', default: '20' },
    'no-save': { type: 'boolean', default: false },
    rehearse: { type: 'boolean', default: false },
  },
});

const hurry = values.quick ? 5 : 1;
const reference = redis();
const report = new Report();
const facts = machineFacts();
const steps: Readonly<Record<string, () => Promise<void>>> = {
  readiness: () => measureReadiness(sideBySide(subject(2)), values.quick ? 3 : 7, report),
  throughput: () => measureThroughput(sideBySide(subject(shardCount())), {
    tests: words(values.only),
    pipelines: words(values.pipelines).map(Number),
    valueSizes: words(values.values).map(Number),
    rounds: Number(values.rounds ?? 7),
    requestCount: values.requests === undefined ? undefined : Number(values.requests),
    hurry,
  }, report),
  cores: () => measureCores({ rounds: Number(values.rounds ?? 5), hurry }, report),
  logged: () => measureLogged(sideBySide(subject(shardCount())), {
    tests: ['set'], pipelines: words(values.pipelines).map(Number), valueSizes: [64],
    rounds: Number(values.rounds ?? 7), requestCount: values.requests === undefined ? undefined : Number(values.requests), hurry,
  }, report),
  types: () => measureTypes(sideBySide(subject(shardCount())), {
    only: words(values.types), pipelines: [1, 16], rounds: Number(values.rounds ?? 3), hurry,
  }, report),
  elements: () => measureElements(sideBySide(subject(shardCount())), Math.ceil(Number(values.elements) / hurry), report),
  complexity: async () => {
    const commands = words(values.whole);
    if (commands.length === 0) await measureComplexity(sideBySide(subject(shardCount())), complexitySizes.map((size) => Math.ceil(size / hurry)), report);
    // There are two shards, so that COPY and RENAME go from one to the other.
    await measureWholeValues(sideBySide(subject(shardCount() ?? 2)), words(values['whole-sizes']).map((size) => Math.ceil(Number(size) / hurry)), Number(values.rounds ?? 3), commands, report);
  },
  replay: () => measureReplay(sideBySide(subject(shardCount())), Math.ceil(Number(values['replay-elements']) / hurry), report),
  memory: () => measureMemory(sideBySide(subject(shardCount())), Number(values.keys), report),
  heap: () => measureHeap(subject(2), Math.ceil(Number(values['heap-keys']) / hurry), report),
  busy: () => measureBusyShards(subject(2), 3, report),
  hits: () => measureHitRate(sideBySide(subject(2)), Math.ceil(800_000 / hurry), report),
  cold: () => measureCold(subject(shardCount() ?? 1), Math.ceil(200_000 / hurry), report),
  scripts: async () => {
    await measureScripts((shards) => sideBySide(subject(shards)), Number(values.rounds ?? 3), hurry, report);
    await measureEndlessScripts(subject(2), 10, report);
  },
  messages: () => measureMessages(sideBySide(subject(shardCount())), Number(values.rounds ?? 3), hurry, report),
  waiting: () => measureWaiting(sideBySide(subject(shardCount() ?? 1)), hurry, report),
  snapshots: () => measureSnapshots(sideBySide(subject(shardCount() ?? 2)), Math.ceil(Number(values['snapshot-keys']) / hurry), 20_000, report),
  rights: () => measureRights(sideBySide(subject(shardCount() ?? 1)), Number(values.rounds ?? 7), Math.ceil(1_000_000 / hurry), report),
  /** These parts only run if they are asked for, since they compare with no other server. */
  forwarding: () => measureForwarding(subject(shardCount() ?? 1), Number(values.rounds ?? 5), Number(values.requests ?? 2_000_000), report),
  json: () => measureJson(subject(shardCount() ?? 1), Number(values.rounds ?? 5), Number(values.requests ?? 300_000), report),
  search: () => measureSearch(subject(shardCount() ?? 1), [100_000, Number(values.keys)].filter((count, i) => i === 0 || count > 100_000), report),
  /** These parts only run if they are asked for, since they need a redis-server from version 8 on. */
  nearest: () => measureNearest(subject(shardCount() ?? 1), Math.ceil(Number(values.vectors) / hurry), report),
  vectors: () => measureVectors(sideBySide(subject(shardCount() ?? 1)), Math.ceil(Number(values.vectors) / hurry), report),
  /** This part only runs if it is asked for, since it needs open files for as many clients. */
  storm: () => measureStorm(sideBySide(subject(shardCount())), Math.ceil(10_000 / hurry), Number(values.rounds ?? 3), report),
  /** This part only runs if it is asked for, since it needs the package bullmq. */
  queues: () => measureQueues(sideBySide(...[1, 2].map((shards) => ({ ...subject(shards), name: `tessera, shards ${shards}` }))), {
    folder: values['queues-from'], rounds: Number(values.rounds ?? 21), hurry,
  }, report),
  migration: () => measureMigration(sideBySide(subject(shardCount() ?? 1)), Math.ceil(Number(values.keys) / hurry), 20_000, report),
  rebalance: () => measureRebalance(Math.ceil(Number(values.keys) / hurry), report),
  replication: () => measureReplication(sideBySide(subject(shardCount() ?? 1)), {
    rounds: Number(values.rounds ?? 5), requestCount: Math.ceil(Number(values.requests ?? 1_000_000) / hurry), syncedKeyCount: Math.ceil(Number(values['synced-keys']) / hurry),
  }, report),
  failover: () => measureFailover({ killCount: Number(values.kills), quietMinutes: Number(values['quiet-minutes']), nodeTimeoutMs: Number(values['node-timeout']) }, report),
  fleet: () => measureFleet(sideBySide(subject(1)).filter(({ name }) => words(values['fleet-of']).includes(name)), {
    nodeCount: Math.ceil(Number(values['fleet-nodes']) / hurry),
    nodeTimeoutsMs: words(values['fleet-timeouts']).map(Number),
    restSeconds: Math.ceil(Number(values['fleet-rest']) / hurry),
  }, report),
};

for (const part of words(values.parts)) {
  const step = steps[part];
  if (step === undefined) throw new Error(`no part ${part}; there are ${allParts}`);
  await step();
  // What was measured is kept, whatever happens in a later part.
  if (!values['no-save']) writeFileSync(resultsFile, page());
}

function subject(shards: number | undefined): Contestant {
  if (!values.rehearse) return tessera(shards);
  if (reference === undefined) throw new Error('redis-server is not installed, so it cannot stand in');
  return { ...reference, name: 'tessera' };
}

/** Returns Tessera, and redis-server if this host has it. */
function sideBySide(...contestants: readonly Contestant[]): Contestant[] {
  return reference === undefined ? [...contestants] : [...contestants, reference];
}

function shardCount(): number | undefined {
  return values.shards === undefined ? undefined : Number(values.shards);
}

function words(text: string): string[] {
  return text.split(',').filter((word) => word !== '');
}

function page(): string {
  // Where a package lies on this machine tells a reader nothing.
  const options = process.argv.slice(2).join(' ').replace(/(--queues-from[ =])\S+/, '$1DIR');
  const command = `npm run bench${options === '' ? '' : ` -- ${options}`}`;
  return `# The last run of \`${command}\`\n\n${facts.map((fact) => `- ${fact}`).join('\n')}\n${report.markdown}`;
}
