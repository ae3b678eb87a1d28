/** Connections and their subscriptions: how many there are, how fast they come, and who is throttled or refused. */
import { nameText } from '../../base/name-text.ts';
import { type Pool, poolOf } from '../activity.ts';
import { largest } from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { callerText, countText, durationText, sentences } from '../wording.ts';
import { burden, counter, type Measurement, type Resource } from './resource.ts';

const stormPerSecond = 100;
const leakPerSecond = 3;
/** Idle or blocked connections of one pool: so many get a note, and so many are a problem. */
const [unusedCountNoted, unusedCountMax] = [200, 1000];
/** Each PUBLISH is matched against all patterns. */
const patternsMax = 1000;
const subscriptionsPerSecondMax = 50;

export const connections: Resource = {
  name: 'connections',
  utilization: [open, churn],
  saturation: [blocked, throttling],
  errors: [
    counter('rejected_connections', {
      code: 'connections-rejected',
      level: 'error',
      summary: 'new connections are rejected',
      remedy: 'Close leaked connections, or raise maxclients. protected-mode rejects other hosts without a password.',
    }),
  ],
  trend: [leak, subscriptions],
  largestShare(watch) {
    const pool = largest(watch.last.clients?.pools, ({ count }) => count);
    return sentences(
      pool &&
        `${callerText(pool)} has ${countText(pool.count, 'connection')}, ${pool.idleCount} idle for some seconds.`,
    );
  },
  explains: ['clients-full', 'clients-nearly-full'],
};

function open(watch: Watch): Measurement {
  const pool = largest(watch.last.clients?.pools, ({ idleCount }) => idleCount);
  return {
    text: `${watch.now('connected_clients')} of ${watch.now('maxclients')} connections are open`,
    finding: pool !== undefined &&
      pool.idleCount >= unusedCountNoted && {
        code: 'idle-connections',
        level: levelOfUnused(watch, pool.idleCount),
        summary: 'a client holds many idle connections',
        cause: `${callerText(pool)} has ${pool.idleCount} idle ones.`,
        remedy: 'Look for a leak, or shrink its pool. The directive timeout closes idle connections.',
      },
  };
}

function blocked(watch: Watch): Measurement {
  const pool = largest(watch.last.clients?.pools, ({ blockedCount }) => blockedCount);
  return {
    text: `${watch.now('blocked_clients')} blocked, on ${countText(watch.now('total_blocking_keys'), 'key')}`,
    finding: pool !== undefined &&
      pool.blockedCount >= unusedCountNoted && {
        code: 'blocked-clients',
        level: levelOfUnused(watch, pool.blockedCount),
        summary: 'many clients wait in blocking commands',
        cause: `${callerText(pool)} has ${pool.blockedCount} of them.`,
        remedy: 'See whether the producer runs, and give blocking commands a timeout.',
      },
  };
}

function levelOfUnused(watch: Watch, count: number): 'advice' | 'note' {
  return count >= Math.min(unusedCountMax, watch.now('maxclients') / 2) ? 'advice' : 'note';
}

function churn(watch: Watch): Measurement {
  const perSecond = watch.perSecond('total_connections_received');
  const newest = watch.readings
    .flatMap(({ clients }) => clients?.notable ?? [])
    .filter(({ ageSeconds, command }) => ageSeconds === 0 && command !== 'activity');
  const commonest = largest(
    [...Map.groupBy(newest, (client) => callerText(poolOf(client)))],
    ([, same]) => same.length,
  );
  return {
    text: `${perSecond} came each second`,
    finding: perSecond - watch.trend('connected_clients') >= stormPerSecond && {
      code: 'connection-storm',
      level: burden(watch),
      summary: 'clients open a storm of connections',
      cause: sentences(commonest && `Most of the newest are from ${commonest[0]}.`),
      remedy:
        'Have clients keep their connections, and back off before they reconnect. ' +
        'connections-per-second-per-address limits them.',
    },
  };
}

function throttling(watch: Watch): Measurement | [] {
  const [commands, attempts] = [watch.increase('throttled_commands'), watch.increase('throttled_connections')];
  if (commands + attempts === 0) return [];
  const party = /^connections=\d+,commands=\d+,(\w+)=(.*)/.exec(watch.info.get('throttled0') ?? '');
  return {
    text: `${countText(commands, 'command')} and ${countText(attempts, 'connection')} were throttled`,
    finding: {
      code: 'throttled',
      level: 'slow',
      summary: 'clients run into a rate limit',
      cause: party === null ? '' : `The ${party[1]} ${nameText(party[2]!)} has been throttled the most.`,
      remedy: 'Slow that client down, or raise the limit: CONFIG GET *-per-second-per-* shows them.',
    },
  };
}

function leak(watch: Watch): Measurement {
  const perSecond = watch.trend((info, { clients }) => clients?.count ?? Number(info.get('connected_clients')));
  if (perSecond < leakPerSecond) return { text: 'no steady growth' };
  const gain = (pool: Pool): number =>
    pool.count - (watch.first.clients?.pools?.find((each) => callerText(each) === callerText(pool))?.count ?? 0);
  const pool = largest(watch.last.clients?.pools, gain);
  const seconds = Math.max(0, watch.now('maxclients') - watch.now('connected_clients')) / perSecond;
  return {
    text: `${Math.round(perSecond)} more stay open each second, which reaches maxclients in ${durationText(seconds)}`,
    finding: {
      code: 'connection-leak',
      level: 'warning',
      summary: 'connections pile up',
      cause: pool && `${callerText(pool)} has ${pool.count}: ${pool.idleCount} idle, ${pool.blockedCount} blocked.`,
      remedy: 'Have that client close or reuse its connections. The directive timeout closes idle ones.',
    },
  };
}

function subscriptions(watch: Watch): Measurement | [] {
  const [channels, patterns] = [
    watch.now('pubsub_channels') + watch.now('pubsubshard_channels'),
    watch.now('pubsub_patterns'),
  ];
  if (channels + patterns === 0) return [];
  const perSecond = sum(watch.fields(/^pubsub(shard)?_(channels|patterns)$/).map((field) => watch.trend(field)));
  const client = largest(watch.last.clients?.notable, ({ subscriptionCount = 0 }) => subscriptionCount);
  return {
    text: `${countText(channels, 'channel')} and ${countText(patterns, 'pattern')} have subscribers`,
    finding: (patterns >= patternsMax || perSecond >= subscriptionsPerSecondMax) && {
      code: 'many-subscriptions',
      level: burden(watch),
      summary: 'subscriptions pile up',
      cause: sentences(client && `${callerText(client)} has ${client.subscriptionCount}.`),
      remedy: 'Unsubscribe when done, and prefer channels: every PUBLISH is matched against all patterns.',
    },
  };
}
