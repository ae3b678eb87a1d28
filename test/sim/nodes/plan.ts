/** What a seed draws before anything runs: the nodes, their directives and buffer sizes, and how hard the load and the timing are. */
import type { Capacities } from '../platform/platform.ts';
import type { Scheduler } from '../platform/scheduler.ts';
import { drawCapacities } from './capacities.ts';
import { type Configuration, drawConfiguration, featureNames, policyNames, unevenData } from './configuration.ts';
import { userDirectives } from './passwords.ts';

/** One node; a primary with a replica; a cluster of three primaries, each with a replica; a synchronous one, which may have witnesses; or a group. */
export const topologies = ['single', 'pair', 'cluster', 'sync-cluster', 'group'] as const;
export type Topology = (typeof topologies)[number];

/** These have a single node that stays up: with many threads (steady.ts), or with threads on demand (surges.ts). */
export const steadyModes = ['steady', 'surges'] as const;
export type Mode = Topology | (typeof steadyModes)[number];

export type Directives = Record<string, string | number>;

export interface Plan extends Configuration {
  readonly isSteady: boolean;
  readonly isCluster: boolean;
  /** Whether replication is synchronous, so that no failover may lose an answered write. */
  readonly isSynchronous: boolean;
  readonly nodeCount: number;
  /** How many of the nodes, the last ones, are witnesses. */
  readonly witnessCount: number;
  /** The time after which a node counts as failed. */
  readonly timeoutMs: number;
  /** The share by which a clock may be fast or slow. */
  readonly drift: number;
  readonly directives: Directives;
  readonly capacities: Capacities;
  /** The seed by which arenas begin large and counters old (src/base/head-start.ts); empty if they begin at 0. */
  readonly headStart: string;
  /** The prefixes of keys. A command stays within one, which in a cluster is a hash tag. */
  readonly groups: readonly string[];
  readonly clientCount: number;
  /** The number of strings, of lists and so on in each group. At most 10. */
  readonly keysOfKind: number;
  /** With 1, clients wait for each reply, also within a transaction. */
  readonly pipelineMax: number;
  /** Whether each pipeline is a read and then a write, which ties the orders of two shards together. */
  readonly isChained: boolean;
  /** Whether clients also write keys that only a comparison of copies checks, and that nothing overwrites. */
  readonly hasLastingNoise: boolean;
  readonly valueBytesMax: number;
  /** The number of keys that are written at the start, so that snapshots and syncs take several steps. */
  readonly ballastCount: number;
  readonly episodeCount: number;
  readonly preemptEvery: number;
  readonly isCold: boolean;
  /** The policy while clients write at `maxmemory`; undefined if they stay below it. */
  readonly evictionPolicy?: string | undefined;
  /** The policy by which nodes evict during each episode of faults; undefined if they do not. */
  readonly episodePolicy: string | undefined;
  /** The number of clients that wait for jobs without a timeout. */
  readonly consumerCount: number;
  /** Whether the nodes serve a job queue: they have consumers, many shards, and crowds (crowd.ts). */
  readonly hasQueue: boolean;
  /** Whether one more client reads from replicas. */
  readonly readsReplicas: boolean;
  /** Whether a tool follows the stream for replicas. */
  readonly isWatched: boolean;
  readonly subscriberCount: number;
  /** Whether keyspace events are on. */
  readonly hasKeyEvents: boolean;
  /** The number of further clients, which cache what they read. */
  readonly cachingCount: number;
  readonly isMonitored: boolean;
  /** Whether the nodes of a cluster forward commands. The members of a group always do. */
  readonly forwards: boolean;
  /** The chance that a start has several doors. */
  readonly doorChance: number;
}

/** The numbers of nodes, and of witnesses among them. */
const sizesOf: Record<Topology, readonly (readonly [number, number])[]> = {
  single: [[1, 0]],
  pair: [[2, 0]],
  cluster: [[6, 0]],
  'sync-cluster': [[3, 1], [3, 1], [5, 1], [5, 1], [6, 0]],
  group: [[3, 0], [3, 0], [3, 0], [3, 1], [3, 1], [3, 1], [5, 0], [5, 1], [5, 2]],
};

/** What a search can ask its seeds to have. */
export const features = {
  small: (plan) => plan.valueBytesMax <= 500 && plan.ballastCount <= 60 && plan.episodeCount === 1 && !plan.hasQueue
    && (plan.topology === 'cluster' || plan.nodeCount <= 3) && plan.timeoutMs <= 1000 && plan.doorChance === 0
    && plan.features.length <= 5,
  doors: (plan) => plan.doorChance > 0,
  subscribers: (plan) => plan.subscriberCount > 0,
  caches: (plan) => plan.cachingCount > 0,
  monitors: (plan) => plan.isMonitored,
  queues: (plan) => plan.hasQueue,
  eviction: (plan) => plan.episodePolicy !== undefined,
  forwarding: (plan) => plan.forwards || plan.topology === 'group',
  ...Object.fromEntries([...featureNames, ...unevenData, ...policyNames].map((name) =>
    [name, (plan: Plan) => [...plan.features, plan.limitPolicy].includes(name)])),
} satisfies Record<string, (plan: Plan) => boolean>;

const [kilobyte, megabyte] = [2 ** 10, 2 ** 20];
const volatilePolicies = policyNames.filter((name) => name.startsWith('volatile'));
const onDisk = { 'cold-directory': 'cold' };
const compressed = { 'value-compression': 'yes', 'value-compression-idle': 0, 'list-compress-depth': 1 };

export function drawPlan(scheduler: Scheduler, seed: number, wanted: Mode | undefined): Plan {
  if (wanted === 'steady' || wanted === 'surges') return drawSteadyPlan(scheduler, wanted);
  return drawDetails(scheduler, drawConfiguration(scheduler, seed, wanted));
}

function drawDetails(scheduler: Scheduler, configuration: Configuration): Plan {
  const pick = <Item>(...items: Item[]): Item => scheduler.pick(items);
  const has = (name: Plan['features'][number]): boolean => configuration.features.includes(name);
  const { topology } = configuration;
  const [isCluster, isSynchronous] = [topology.endsWith('cluster'), topology === 'group' || topology === 'sync-cluster'];
  const [nodeCount, witnessCount] = pick(...sizesOf[topology].filter(([count]) => count > 3 || !has('migration')));
  const timeoutMs = isCluster ? pick(1000, 2000) : pick(300, 1000);
  const isCold = has('cold-values') || has('compression');
  const subscriberCount = pick(0, 0, 0, 1, 2, 3);
  const hasKeyEvents = scheduler.chance(subscriberCount > 0 ? 0.6 : 0.15);
  const forwards = isCluster && scheduler.chance(0.4);
  // The keys of a command lie in one shard of a cluster's node.
  const hasQueue = !isCluster && !has('one-hash-tag') && scheduler.chance(0.65);
  const directives: Directives = {
    'socket-driver': 'node',
    databases: 4,
    'protected-mode': 'no',
    'enable-debug-command': 'yes',
    appendonly: has('aof') ? 'yes' : 'no',
    appendfsync: pick('always', 'always', 'always', 'everysec', 'everysec', 'no'),
    'auto-aof-rewrite-min-size': pick('16kb', '64mb'),
    'aof-use-rdb-preamble': pick('yes', 'no'),
    'aof-timestamp-enabled': pick('yes', 'no', 'no'),
    'rdbcompression': pick('yes', 'no', 'no'),
    'list-max-listpack-size': pick(-2, 4),
    'repl-backlog-size': pick('16kb', '10mb'),
    'repl-diskless-sync': pick('yes', 'yes', 'no'),
    'repl-diskless-sync-delay': 0,
    'repl-diskless-load': pick('auto', 'swapdb', 'disabled', 'on-empty-db'),
    'repl-ping-replica-period': isSynchronous ? pick(1, 10, 10) : 1,
    'repl-timeout': pick(4, 10),
    'shutdown-timeout': 3,
    'disk-timeout': 1500,
    ...(hasKeyEvents ? { 'notify-keyspace-events': 'KEA' } : {}),
    ...(forwards ? { 'cluster-forward': 'yes' } : {}),
    ...(isCold ? { maxmemory: '1gb' } : {}),
    ...(has('cold-values') ? onDisk : {}),
    ...(has('compression') ? compressed : {}),
    ...(has('users') ? userDirectives : {}),
    // Otherwise the first password comes by CONFIG SET.
    ...(has('users') && scheduler.chance(0.7) ? { requirepass: 'password-1' } : {}),
    'maxmemory-eviction-tenacity': pick(0, 10, 10),
    ...(isCluster ? { 'cluster-enabled': 'yes', 'cluster-node-timeout': timeoutMs, 'cluster-allow-replica-migration': 'no' } : {}),
    ...(topology === 'sync-cluster' ? { 'sync-replication': 'yes', 'group-timeout': pick(500, 1000) } : {}),
    ...(topology === 'group' ? { 'group-timeout': timeoutMs, 'min-sync-replicas': pick(0, 0, 1) } : {}),
  };
  return {
    ...configuration,
    isSteady: false,
    isCluster,
    isSynchronous,
    nodeCount,
    witnessCount,
    timeoutMs,
    drift: isSynchronous ? pick(0.001, 0.04) : 0.001,
    directives,
    capacities: drawCapacities(scheduler, hasQueue && scheduler.chance(0.7) ? { streamMarksMax: 8 } : {}),
    headStart: scheduler.chance(0.75) ? String(scheduler.random.below(1e6)) : '',
    groups: has('one-hash-tag') ? ['{a}'] : isCluster ? ['{a}', '{b}', '{c}', '{d}', '{f}'] : [''],
    clientCount: 2 + scheduler.random.below(5),
    keysOfKind: 2,
    pipelineMax: pick(3, 8, 16),
    isChained: scheduler.chance(0.12),
    hasLastingNoise: scheduler.chance(0.45),
    valueBytesMax: pick(20, 20, 500, 500, 500, 20 * kilobyte, 20 * kilobyte, 3 * megabyte),
    ballastCount: pick(0, 20, 20, 60, 60, 200, isCold ? 100 : 600),
    episodeCount: 1 + scheduler.random.below(4),
    preemptEvery: pick(Infinity, Infinity, 2000, 200),
    isCold,
    episodePolicy: scheduler.chance(0.25) ? scheduler.pick(volatilePolicies) : undefined,
    consumerCount: hasQueue ? pick(1, 2) : pick(0, 0, 0, 1),
    hasQueue,
    readsReplicas: isSynchronous && scheduler.chance(0.5),
    isWatched: topology === 'single' && scheduler.chance(hasQueue ? 0.8 : 0.3),
    subscriberCount,
    hasKeyEvents,
    cachingCount: pick(0, 0, 0, 1, 2),
    isMonitored: scheduler.chance(0.15),
    forwards,
    doorChance: pick(0, nodeCount > 3 ? 0.4 : 0.9),
  };
}

/** The listeners of this plan are the most that a round has. */
function drawSteadyPlan(scheduler: Scheduler, mode: Mode): Plan {
  const drawn = (['aof', 'compression', 'field-expiry'] as const)
    .filter((name) => scheduler.chance(name === 'aof' ? 1 / 3 : 0.15));
  const plan = drawDetails(scheduler, { topology: 'single', features: drawn, limitPolicy: undefined });
  const hasListeners = scheduler.chance(0.65);
  // A thread that waits for room in a small buffer causes inversions (platform/scheduler.ts).
  const rings = ['effectLogBytes', 'streamLogBytes', 'doorLogBytes', 'replyRingBytes', 'mailboxRingBytes'];
  const large = { ...Object.fromEntries(rings.map((name) => [name, 2 * megabyte])), snapshotLogBytes: 256 * kilobyte };
  return {
    ...plan,
    isSteady: true,
    directives: { ...plan.directives, 'auto-aof-rewrite-min-size': '64mb', maxmemory: 0, databases: 3 },
    // The threads of a steady seed have no load, so its doors would end.
    capacities: drawCapacities(scheduler, { ...large, calmSamples: mode === 'steady' ? 10_000 : 20 }),
    episodePolicy: undefined,
    hasQueue: false,
    isCold: false,
    isWatched: scheduler.chance(0.3),
    subscriberCount: hasListeners ? 4 : 0,
    cachingCount: hasListeners ? 4 : 0,
    isMonitored: hasListeners,
    doorChance: 1,
  };
}

/** Returns the plan for one round of a steady seed. A new prefix puts the keys into other shards, and a hash tag all into one. */
export function drawRound(scheduler: Scheduler, plan: Plan): Plan {
  const pick = <Item>(...items: Item[]): Item => scheduler.pick(items);
  const [name, subscriberCount] = [`r${scheduler.random.below(1000)}`, scheduler.random.below(plan.subscriberCount + 1)];
  const pipelineMax = pick(1, 4, 16, 16, 32, 32, 100, 100);
  return {
    ...plan,
    groups: [scheduler.chance(0.1) ? `{${name}}` : `${name}:`],
    clientCount: pick(4, 12, 24, 40),
    keysOfKind: pick(2, 4, 10, 10),
    pipelineMax,
    isChained: pipelineMax > 1 && scheduler.chance(0.1),
    hasLastingNoise: false,
    valueBytesMax: pick(20, 20, 20, 500, 500, 100 * kilobyte),
    preemptEvery: pick(Infinity, 3000, 1000, 300, 100),
    evictionPolicy: scheduler.chance(0.12) ? pick('noeviction', 'volatile-lru', 'volatile-random') : undefined,
    consumerCount: pick(0, 0, 1, 2),
    subscriberCount,
    hasKeyEvents: subscriberCount > 0 && scheduler.chance(0.4),
    cachingCount: pick(0, scheduler.random.below(plan.cachingCount + 1)),
    isMonitored: plan.isMonitored && scheduler.chance(0.1),
  };
}

/** Returns the directives that each start of a node may draw anew. */
export function drawThreads({ scheduler, plan }: { readonly scheduler: Scheduler; readonly plan: Plan }): Directives {
  if (plan.isSteady) return { shards: 16, 'io-threads': 4, 'io-threads-always-active': 'no' };
  // Threads on demand leave any number of shards with two workers.
  const isAlwaysActive = !plan.hasQueue && scheduler.chance(0.4);
  return {
    'shards': scheduler.pick(plan.hasQueue ? [4, 5, 8] : plan.nodeCount > 2 ? [1, 2, 2, 3] : [1, 2, 2, 3, 3, 4]),
    'io-threads': scheduler.chance(plan.doorChance) ? scheduler.pick([2, 2, 3, 4]) : 1,
    'io-threads-always-active': isAlwaysActive ? 'yes' : 'no',
  };
}
