/** A few seeds of whole nodes, and that the simulator finds bugs. It runs in processes of its own, since it watches for unhandled rejections. */
import { type ChildProcess, execFile, fork } from 'node:child_process';
import { afterAll, expect, test } from 'vitest';
import { halfOf, isLong, longOnly } from '../../support/long-run.ts';
import type { Played, Wanted } from './seed-player.ts';

const root = new URL('../../../', import.meta.url);

/** A few seeds take half a minute of CPU time, and on a busy machine many times that. */
const patience = { timeout: 900_000 };

/** As `npm run sim` has them. */
const nodeOptions = ['--no-turbofan', '--single-threaded', '--min-semi-space-size=32'];

type Case = [title: string, words: string[]];

function simulate(...words: string[]): Promise<{ hasFailed: boolean; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [...nodeOptions, 'test/sim/nodes/main.ts', ...words], { cwd: root }, (error, output, errors) => {
      resolve({ hasFailed: error !== null, output: output + errors });
    });
  });
}

/** The heap of a few seeds fits, so V8 need not collect it whole. */
const playerOptions = [...nodeOptions, '--initial-old-space-size=1024'];
let player: ChildProcess | undefined;
afterAll(() => void player?.kill('SIGKILL'));

/** Plays a seed, in which all has to hold. */
async function play(wanted: Wanted): Promise<Played> {
  if (player?.connected !== true) player = fork(`${import.meta.dirname}/seed-player.ts`, { execArgv: playerOptions });
  const { promise, resolve, reject } = Promise.withResolvers<Played>();
  const onExit = (code: number | null): void => reject(new Error(`the simulator has ended with ${code}`));
  player.once('message', resolve).once('exit', onExit).send(wanted);
  const played = await promise;
  player.off('exit', onExit);
  if (played.failure !== undefined) throw new Error(played.failure);
  return played;
}

test('features meet at the memory limit', patience, async () => {
  const features = ['users', 'functions', 'snapshots', 'allkeys-lru'];
  const { checkedCount } = await play({ topology: 'single', faults: [], rest: 3, with: features });
  expect(checkedCount).toBeGreaterThanOrEqual(10);
});

/** Whichever of the faults a seed draws, the nodes' logs show the effect. */
type FaultCase = [title: string, wanted: Wanted, effect: RegExp];
const crashes = ['kill -9', 'power loss'];
const restart = /(n\d) has ended: (kill -9|power loss)[^]*\1 Ready to accept/;

test.for<FaultCase>([
  ['a single node with an AOF is killed, or loses power',
    { topology: 'single', faults: crashes, with: ['small', 'aof'] }, restart],
  ['the primary of a group is killed while a replica is cut off',
    { topology: 'group', faults: ['primary killed while a replica is cut off'], with: ['small'] },
    /has ended: [^]*Elected as the primary/],
  ...longOnly<FaultCase>(
    ['a group with full disks serves reads',
      { topology: 'group', faults: ['all disks full'], with: ['small', 'aof'] }, /No space left on device/],
    ['a group starts without a warning after SIGTERM to all',
      { topology: 'group', faults: ['SIGTERM to all'], with: ['small'] }, /exit code 0[^]*Elected as the primary/]),
  ...longOnly<FaultCase>(['nodes of a synchronous cluster of three are killed, or lose power',
    { topology: 'sync-cluster', faults: crashes, with: ['small'] }, restart]),
  ...longOnly<FaultCase>(['a replica takes over from a primary that comes back empty',
    { topology: 'sync-cluster', faults: ['empty restart'], with: ['small'] }, /mismatching sender ID[^]*election won/]),
  ...longOnly<FaultCase>(['nodes find each other at swapped addresses',
    { topology: 'cluster', faults: ['swapped addresses'], with: ['small'] }, /Address updated for node/]),
  ...longOnly<FaultCase>(['nodes of a cluster of six are killed, or lose power',
    { topology: 'cluster', faults: crashes, with: ['small'] }, restart]),
])('%s', patience, async ([, wanted, effect]) => {
  const { checkedCount, counts, log } = await play({ ...wanted, shows: effect.source });
  expect(checkedCount).toBeGreaterThanOrEqual(10);
  expect(wanted.faults!.filter((name) => counts[name]! > 0)).not.toEqual([]);
  expect(log).toMatch(effect);
});

test.for<[topology: Wanted['topology'], faults: string]>([
  ['group', 'burst over slow links'],
  ...longOnly<[Wanted['topology'], string]>(
    ['group', 'election on slow disks'], ['group', 'one distant replica'], ['group', 'distant handover'],
    ['sync-cluster', 'burst over slow links'], ['sync-cluster', 'election on slow disks'],
    ['cluster', 'distant migration'], ['pair', 'full sync over a slow link'],
  ),
])('work ends in a %s: %s', patience, async ([topology, fault]) => {
  const { counts } = await play({ topology, faults: [fault], with: ['small'] });
  expect(counts[fault]).toBeGreaterThan(0);
});

test.runIf(isLong)('load starts a second door, clients move to it, and quiet parks it', patience, async () => {
  const { checkedCount, counts } = await play({ topology: 'surges', with: ['subscribers'] });
  expect(checkedCount).toBeGreaterThanOrEqual(100);
  expect(counts).toMatchObject({ 'door that load has started': 1, 'door that quiet has parked': 1 });
  expect(counts['client that has moved to another door']).toBeGreaterThan(0);
});

test.each<Case>([
  ...longOnly<Case>(
    ['a node with 4 doors and 16 shards serves applications',
      ['--topology', 'steady', '--runs', '1', '--rounds', '4', '--with', 'subscribers']],
    ['no copy with wrong files wins', ['--topology', 'group', '--runs', '1', '--faults', 'older files,cut files']],
    ['a node with all kinds of clients survives its faults, and the same seed gives the same trace',
      ['--topology', 'single', '--runs', '1', '--with', 'doors,subscribers,caches,monitors', '--twice']],
    ['a cluster moves slots and fails over', ['--topology', 'cluster', '--runs', '1', '--faults', 'slot moved whole,CLUSTER FAILOVER']],
    ['a group loses nothing when its primary is cut off', ['--topology', 'group', '--runs', '1', '--faults', 'stalled and cut off,kill -9']],
    ['damaged nodes repair themselves', ['--topology', 'sync-cluster', '--runs', '2', '--faults', 'flipped bits,lost pages']],
    ['a job queue is served while keys are evicted and the node is killed',
      ['--topology', 'single', '--runs', '1', '--faults', 'kill -9', '--with', 'queues,eviction,aof']],
    ['two starts each read their snapshot on a new thread', ['--seed', '8700159', '--runs', '1']],
    ['doors follow surges of load', ['--topology', 'surges', '--runs', '3', '--rounds', '2']],
    ['seeds draw their own nodes and faults', ['--seed', '2', '--runs', '4']],
  ),
])('%s', patience, async (_, words) => {
  const { hasFailed, output } = await simulate(...words);
  expect(output).toMatch(/\d{2,} {2}operations whose replies were checked/);
  expect(hasFailed).toBe(false);
});

test.runIf(isLong)('a process that has passed the memory limit is replaced, and each seed is played once', patience, async () => {
  const { hasFailed, output } = await simulate('--topology', 'steady', '--runs', '2', '--rounds', '1', '--memory', '1');
  expect(output.match(/^seeds \d+ to \d+/gm)).toEqual(['seeds 1 to 1', 'seeds 2 to 2']);
  expect(output).toContain(' 2  seeds: steady');
  expect(output).not.toContain('MaxListenersExceededWarning');
  expect(hasFailed).toBe(false);
});

test.runIf(isLong)('a planted bug is found', patience, async () => {
  const { hasFailed, output } = await simulate('--bug', 'idle-door-refuses-writes', '--runs', '20');
  expect(output).toMatch(/^verdict: found after \d+ seeds and \d+ s of CPU time: answered: n1 has room/m);
  expect(hasFailed).toBe(true);
});

test.runIf(isLong).each([
  'candidate-outruns-slow-disks', 'only-leases-count-as-life', 'slow-replica-sets-the-pace',
  'migration-window-suits-no-distance',
])('the planted bug %s is found', patience, async (bug) => {
  const { output } = await simulate('--bug', bug, '--runs', '20', '--with', 'small');
  expect(output).toMatch(/^verdict: found after .*: progress: /m);
});

test.each(halfOf([
  [['--runs', '0'], '--runs 0 is not a whole number of at least 1\n'],
  [['--topology', 'single', '--faults', 'FAILOVER'], 'these faults need --topology pair\n'],
]))('%j is refused in one line', patience, async (words, output) => {
  expect(await simulate(...words)).toEqual({ hasFailed: true, output });
});
