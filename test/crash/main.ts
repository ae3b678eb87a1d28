/**
 * `npm run crash -- [--kills N] [--seed S] [--policy P]` kills Tessera N times under load with each appendfsync, and checks every restart.
 *
 * `npm run crash -- --primaries N [--seed S] [--ways term,kill]` ends a primary N times under load, or has it change places with its
 * replica, and checks that nothing is lost and both are equal afterwards. Without `--ways` it tries all
 * of them but those of a cluster: agreed,force,takeover,clusterterm.
 *
 * With `--cold` all values are on disk before each command of those two.
 *
 * `npm run crash -- --group N [--seed S] [--of tessera,sentinel]` has N hosts of groups killed, stopped, paused or cut off under load, and then
 * those of Redis with Sentinel. It counts the acknowledged writes that are lost, and the time without writes.
 */
import { redisVersion } from '../support/redis-binary.ts';
import { startSubject } from '../support/start-server.ts';
import { varyThreads } from '../support/thread-mix.ts';
import { toolOptions } from '../support/tool-options.ts';
import { startColdSubject } from './cold-subject.ts';
import { POLICIES, runCrashes } from './crash-run.ts';
import { compareUnderFaults, contestants } from './group/compare.ts';
import { moveToOwnNetwork } from './group/network.ts';
import { clusterWays, runPrimaryEnds, ways } from './primary-run.ts';

const { values } = toolOptions(import.meta.filename, {
  options: {
    cold: { type: 'boolean', default: false }, kills: { type: 'string' }, seed: { type: 'string' }, policy: { type: 'string' }, primaries: { type: 'string' }, ways: { type: 'string' },
    group: { type: 'string' }, of: { type: 'string' },
  },
});
const start = values.cold ? startColdSubject : startSubject;
const seed = Number(values.seed ?? Math.floor(Math.random() * 1e9));
const onRound = (line: string): void => console.log(line);
varyThreads(seed);
if (values.group !== undefined) await failHosts(Number(values.group));
else if (values.primaries === undefined) await killAlone();
else await endPrimaries(Number(values.primaries));
process.exit(0);

async function killAlone(): Promise<void> {
  const killCount = Number(values.kills ?? 100);
  const policies = POLICIES.filter((policy) => (values.policy ?? policy) === policy);
  if (policies.length === 0) throw new Error(`--policy is one of ${POLICIES.join(', ')}`);
  for (const policy of policies) {
    console.log(`appendfsync ${policy}, seed ${seed}, ${killCount} kills`);
    const summary = await runCrashes({ seed, killCount, policy, start, onRound });
    console.log(`nothing lost: ${summary.acknowledgedCount} acknowledged writes, ${summary.pendingCount} on their way when killed${summary.longestMs > 0 ? `, the longest wait for a reply ${summary.longestMs.toFixed(0)} ms` : ''}`);
  }
}

async function endPrimaries(count: number): Promise<void> {
  const names = values.ways?.split(',') ?? Object.keys(ways);
  const known = [ways, clusterWays].map((some) => Object.keys(some));
  if (!known.some((some) => names.every((name) => some.includes(name)))) throw new Error(`--ways are some of ${known.join(' or some of ')}`);
  console.log(`seed ${seed}, ${count} ends: ${names.join(', ')}`);
  const acknowledgedCount = await runPrimaryEnds({ seed, count, ways: names, start, onRound });
  console.log(`nothing lost of ${acknowledgedCount} acknowledged writes, and the servers were equal every time`);
}

async function failHosts(count: number): Promise<void> {
  if (!Number.isInteger(count) || count < 1) throw new Error('--group is a number of faults');
  const names = values.of?.split(',') ?? ['tessera', ...(redisVersion() === undefined ? [] : ['sentinel'])];
  if (!names.every((name) => name in contestants)) throw new Error(`--of are some of ${Object.keys(contestants)}`);
  moveToOwnNetwork();
  if (!await compareUnderFaults(names, count, seed)) process.exit(1);
}
