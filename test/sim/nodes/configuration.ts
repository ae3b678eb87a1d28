/**
 * Draws the features of a seed. Most bugs lie where two features meet, so the number of a seed chooses one pair, and
 * any `featurePairs.length` seeds in a row have all pairs. Further features are drawn at random.
 */
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import type { Scheduler } from '../platform/scheduler.ts';
import type { Topology } from './plan.ts';

/** The chance of each feature, where the topology allows it. */
const chances = {
  aof: 0.8,
  replicas: 1,
  snapshots: 0.4,
  migration: 0.7,
  compression: 0.15,
  'cold-values': 0.15,
  'database-limits': 0.1,
  'field-expiry': 0.25,
  functions: 0.3,
  indexes: 0.1,
  users: 0.3,
  'clock-steps': 0.2,
};
export type Feature = keyof typeof chances;

export const unevenData = ['one-hash-tag', 'few-large-values', 'few-evictable-keys'] as const;
export type UnevenData = (typeof unevenData)[number];

export interface Configuration {
  readonly topology: Topology;
  readonly features: readonly (Feature | UnevenData)[];
  /** The eviction policy of the memory limit that clients reach in the routine phase; undefined for no limit. */
  readonly limitPolicy: string | undefined;
}

export const featureNames = Object.keys(chances) as Feature[];
export const policyNames = evictionPolicies.map(({ name }) => name);

/** A seed has one policy, so two policies are no pair. */
export const featurePairs = featureNames.flatMap((one, i) =>
  [...featureNames.slice(i + 1), ...policyNames].map((other): readonly string[] => [one, other]),
);

/** A prime above the number of pairs, so that seeds in a row get unrelated pairs and none twice. */
const pairStride = 1009;
const topologyLots: readonly Topology[] = [
  'single',
  'single',
  'single',
  'single',
  'single',
  'pair',
  'pair',
  'cluster',
  'sync-cluster',
  'group',
  'group',
];

/** A `wanted` topology goes before the seed's pair. */
export function drawConfiguration(scheduler: Scheduler, seed: number, wanted: Topology | undefined): Configuration {
  const pair = featurePairs[(seed * pairStride) % featurePairs.length]!;
  const drawn = scheduler.pick(topologyLots.filter((each) => pair.every((name) => allows(each, name))));
  const topology = wanted ?? drawn;
  // Without an AOF, a restart of such a primary empties its replica too, and leaves nothing to check.
  const required = topology === 'single' || topology === 'group' ? pair : [...pair, 'aof'];
  const features = [
    ...featureNames
      .filter((name) => allows(topology, name))
      .filter((name) => required.includes(name) || scheduler.chance(chances[name])),
    ...unevenData.filter(() => scheduler.chance(0.2)),
  ];
  const otherPolicy = features.includes('database-limits') ? scheduler.pick(policyNames) : undefined;
  return { topology, features, limitPolicy: policyNames.find((name) => pair.includes(name)) ?? otherPolicy };
}

/** Returns the names of the pairs among some features and policies. */
export function pairsAmong(names: ReadonlySet<string>): string[] {
  return featurePairs.filter((pair) => pair.every((name) => names.has(name))).map((pair) => pair.join(' + '));
}

/** Returns the lines of a run's report: the number of pairs reached, and for each feature those that it has not met. */
export function reportPairs(isReached: (pair: string) => boolean): string[] {
  const missed = featurePairs.filter((pair) => !isReached(pair.join(' + ')));
  return [
    `pairs of features: ${featurePairs.length - missed.length} of ${featurePairs.length} reached`,
    ...Array.from(
      Map.groupBy(missed, ([one]) => one),
      ([one, pairs]) => `never reached: ${one} with ${pairs.map(([, other]) => other).join(', ')}`,
    ),
  ];
}

function allows(topology: Topology, name: string): boolean {
  return name === 'migration' ? topology.endsWith('cluster') : name !== 'replicas' || topology !== 'single';
}
