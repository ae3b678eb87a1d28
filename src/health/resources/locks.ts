/** The locks of the shards: how long they are held, who waits for them, and load that cannot spread over them. */
import { nameText } from '../../base/name-text.ts';
import type { ClientActivity, HotKey } from '../activity.ts';
import { requestLatencyOf } from '../request-latency.ts';
import {
  commandUses,
  executedCommands,
  largest,
  ratio,
  scripts,
  sendersOf,
  senderText,
  topCommandText,
  topKeyText,
  topSenderText,
} from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { callerText, commandText, percentText, sentences, timeText } from '../wording.ts';
import { burden, type Measurement, type Resource } from './resource.ts';

/** Uneven load matters only on a node that executes so many commands a second. */
const perSecondMin = 1000;
/** A key is hot with these shares. Its time comes from few samples, so it only confirms the traffic. */
const [hotTrafficShare, hotTimeShare] = [0.3, 0.25];
const keyless = /^(ping|publish|multi|exec|select|auth|hello|info|client\|.*)$/;
const queueCommands = /push|pop|lmove|^x(add|read|ack)/;
const hotShardShare = 0.8;
/** Shares of the time for which scripts lock all shards: for a note, and for a problem. */
const [serialShareNoted, serialShareMax] = [0.01, 0.1];
const waitShareMax = 0.25;
/** A watch is seen before its EXEC, so the share of aborted transactions is higher than that of broken watches. */
const [brokenCountMin, brokenShareMax] = [5, 0.25];
const unfinishedUsMin = 2e6;
const shardRows = /^shard\d+$/;

export const locks: Resource = {
  name: 'locks',
  utilization: [scriptsOnAllShards, hotKey, busiestShard],
  saturation: [unfinished, lockWaits],
  errors: [conflicts],
  trend: [],
  largestShare: (watch) =>
    sentences(topCommandText(watch), topKeyText(watch, 'timeShare'), topSenderText(watch, 'commands')),
  explains: [],
};

/**
 * No counter has this time. But a command that locks all shards adds its time to each shard's `held_usec`, so their sum
 * exceeds the time of all commands. `leases` counts the commands over several shards.
 */
function scriptsOnAllShards(watch: Watch): Measurement | [] {
  const shards = watch.fields(shardRows);
  const uses = executedCommands(watch);
  const ofScripts = uses.filter(({ name }) => scripts.test(name));
  const [top] = ofScripts;
  if (shards.length < 2 || top === undefined) return [];
  const heldUs = shards.map((shard) => watch.increase([shard, 'held_usec']));
  const [totalUs, scriptUs] = [sum(uses.map(({ us }) => us)), sum(ofScripts.map(({ us }) => us))];
  const serialUs = Math.min(...heldUs, (sum(heldUs) - totalUs) / (shards.length - 1));
  const wideCount = sum(shards.map((shard) => watch.increase([shard, 'leases'])));
  if (wideCount < 3 || scriptUs < totalUs / 3 || serialUs < scriptUs / 2) return [];
  const share = serialUs / watch.seconds / 1e6;
  return {
    text: `all ${shards.length} shards are locked at once for about ${percentText(share)} of the time`,
    finding: share >= serialShareNoted && {
      code: 'scripts-lock-all-shards',
      level: share * Math.max(watch.coreShare, 1 / 3) >= serialShareMax ? burden(watch) : 'note',
      summary: 'scripts lock all shards, so they run one at a time',
      cause: sentences(topCommandText(watch), senderText(watch, top.name, top.calls)),
      remedy:
        'Pass every key in KEYS. If scripts build key names, as those of BullMQ do, give each queue a hash tag ' +
        'such as {mail}, and set scripts-stay-in-slot yes.',
    },
  };
}

function hotKey(watch: Watch): Measurement | [] {
  const key = hotKeyOf(watch);
  if (key === undefined) return [];
  // All jobs of a queue pass through one key.
  const isQueue = queueCommands.test(executedCommands(watch)[0]?.name ?? '');
  return {
    text: `one key has ${percentText(key.timeShare)} of the time and ${percentText(key.trafficShare)} of the traffic`,
    finding: {
      code: 'hot-key',
      level: isQueue && !watch.isSlow ? 'note' : burden(watch),
      summary: `the key ${nameText(key.name)} is hot`,
      cause: sentences(topCommandText(watch), topSenderText(watch, 'commands')),
      remedy: isQueue
        ? 'A queue in one key uses one core at most. Split it if it needs more.'
        : 'Cache it in the clients (CLIENT TRACKING), or split it: the writes to one key use one core at most.',
    },
  };
}

function hotKeyOf(watch: Watch): HotKey | undefined {
  if (!isLoaded(watch)) return undefined;
  return watch.last.hot?.find((key) => key.trafficShare >= hotTrafficShare && key.timeShare >= hotTimeShare);
}

function busiestShard(watch: Watch): Measurement | [] {
  const shards = watch.fields(shardRows);
  if (shards.length === 0) return [];
  const countOf = (shard: string): number => watch.increase([shard, 'commands']);
  const top = largest(shards, countOf) ?? shards[0]!;
  const share = ratio(countOf(top), sum(shards.map(countOf)));
  const heldShare = watch.timeShare([top, 'held_usec']);
  const isUneven = shards.length > 1 && share >= hotShardShare && !countsForOthers(watch, top);
  return {
    text:
      `the busiest shard has ${percentText(share)} of the commands, ` +
      `and is locked ${percentText(heldShare)} of the time`,
    finding: isUneven &&
      isLoaded(watch) &&
      countOf(top) >= perSecondMin * watch.seconds &&
      hotKeyOf(watch) === undefined && {
        code: 'hot-shard',
        level: burden(watch),
        summary: `one of ${shards.length} shards gets most of the load`,
        remedy:
          'Keys with the same hash tag share a shard. Use more tags, or none for keys that are not used together.',
      },
  };
}

/** A command over several shards counts for its first one, and so does each command in such a script or transaction. */
function countsForOthers(watch: Watch, shard: string): boolean {
  const wideCount = watch.increase([shard, 'leases']);
  if (wideCount >= watch.increase([shard, 'commands']) / 100) return true;
  const uses = executedCommands(watch);
  const totalUs = sum(uses.map(({ us }) => us));
  return uses.some(
    ({ name, calls, us }) => (scripts.test(name) || name === 'exec') && us >= totalUs / 3 && wideCount >= calls / 2,
  );
}

/** Counters and logs have a command only once it has ended. */
function unfinished(watch: Watch): Measurement | [] {
  const { targetUs, oldest } = requestLatencyOf(watch.info);
  if (oldest.us < Math.max(unfinishedUsMin, targetUs) || !['shard', 'execution'].includes(oldest.cause)) return [];
  const client = watch.now('disk_stalled') === 1 || targetUs === 0 ? undefined : likeliestHolder(watch);
  const isScript = scripts.test(client?.command ?? '');
  return {
    text: `a request has held or awaited a lock for ${timeText(oldest.us)}, which the counters do not have yet`,
    finding: client && {
      code: isScript ? 'long-script' : 'slow-command',
      level: 'slow',
      summary: `a ${isScript ? 'script' : 'command'} has not ended, and holds its shards`,
      cause: `The likeliest is ${commandText(client.command)} from ${callerText(client)}.`,
      remedy: isScript
        ? 'SCRIPT KILL or FUNCTION KILL ends it, unless it has written. Look for an endless loop.'
        : 'SLOWLOG GET shows it once it has ended. Give each call fewer keys or elements.',
    },
  };
}

/** Waiting times are whole seconds. Among the clients that wait longest, this picks a script, or the rarest command. */
function likeliestHolder(watch: Watch): ClientActivity | undefined {
  const unanswered = (watch.info.get('role') === 'master' ? watch.members : [watch.readings])
    .flatMap((readings) => readings.at(-1)!.clients?.notable ?? [])
    .filter(({ isUnanswered, isBlocked, idleSeconds }) => isUnanswered && !isBlocked && idleSeconds > 0);
  const secondsMax = Math.max(...unanswered.map(({ idleSeconds }) => idleSeconds));
  const longest = unanswered.filter(({ idleSeconds }) => idleSeconds >= secondsMax - 1);
  const rarity = (command: string): number => 1 / longest.filter((client) => client.command === command).length;
  return largest(longest, ({ command }) => Number(scripts.test(command)) + rarity(command));
}

function lockWaits(watch: Watch): Measurement | [] {
  if (!watch.info.has('lock_wait_usec')) return [];
  const share = ratio(watch.timeShare('lock_wait_usec'), watch.mean('running_doors'));
  const queuedCount = watch.increase('queued_commands');
  const queued = percentText(ratio(queuedCount, queuedCount + watch.increase('direct_commands')));
  return {
    text: `I/O threads waited for locks ${percentText(share)} of the time, and queued ${queued} of the commands`,
    finding: share * watch.coreShare >= waitShareMax && {
      code: 'lock-contention',
      level: burden(watch),
      summary: 'I/O threads wait for each other at the locks of shards',
      remedy:
        'More cores will not help. Spread writes over more keys, and give the keys of a transaction one hash tag.',
    },
  };
}

/** WATCH is the applications' optimistic lock. An EXEC that it aborts is no error reply, so no counter has it. */
function conflicts(watch: Watch): Measurement | [] {
  const senders = sendersOf(watch).map(({ text, samples }) => ({
    text,
    count: samples.filter(({ client }) => client.watch !== undefined).length,
    brokenCount: samples.filter(({ client }) => client.watch === 'broken').length,
  }));
  const worst = largest(senders, ({ brokenCount }) => brokenCount);
  if (worst === undefined || watch.increase(['cmdstat_exec', 'calls']) === 0) return [];
  return {
    text: `a watched key had changed in ${worst.brokenCount} of ${worst.count} sampled transactions`,
    finding: worst.brokenCount >= Math.max(brokenCountMin, brokenShareMax * worst.count) && {
      code: 'watch-conflicts',
      level: 'advice',
      summary: 'WATCH aborts many transactions',
      cause: sentences(`Their client is ${worst.text}.`, topKeyText(watch, 'trafficShare')),
      remedy: 'Clients compete for the same keys. Use an atomic command or a script, or back off before a retry.',
    },
  };
}

function isLoaded(watch: Watch): boolean {
  const count = watch.increase('total_commands_processed') - watch.increase('total_forwarded_commands');
  const keylessCount = sum(commandUses(watch).map(({ name, calls }) => (keyless.test(name) ? calls : 0)));
  return count - keylessCount >= perSecondMin * watch.seconds;
}
