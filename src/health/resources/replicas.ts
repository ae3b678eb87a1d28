/** Replication: how far replicas lag, who waits for them, and whether their links hold. */
import { type Fields, rowsNamed } from '../info-fields.ts';
import type { Watch } from '../watch.ts';
import { bytesText, callerText, commandText, countText, durationText, sentences } from '../wording.ts';
import { type Finding, lastingCounter, type Measurement, type Resource } from './resource.ts';

/** Replicas acknowledge once a second. */
const lagSecondsMax = 2;
/** A primary pings its replicas every ten seconds by default. */
const silentSecondsMax = 15;
const diverged: Finding = {
  code: 'replica-diverged',
  level: 'warning',
  summary: 'commands of the primary have failed here, so the data may differ',
  remedy: "The server's log has the errors. Remove their cause. A full sync then repairs a replica.",
};

export const replicas: Resource = {
  name: 'replicas',
  utilization: [stream],
  saturation: [lags, waiters, silence],
  errors: [resyncs, failedCommands, lostWrites],
  trend: [departures],
  largestShare: () => '',
  explains: [],
};

function replicasOf(info: Fields): Map<string, Fields> {
  return new Map(rowsNamed(info, /^slave\d+$/).map((row) => [`${row.get('ip')}:${row.get('port')}`, row]));
}

function stream(watch: Watch): Measurement {
  const count = watch.now('connected_slaves');
  if (count > 0)
    return {
      text: `${count} connected, with a stream of ${bytesText(watch.perSecond('master_repl_offset'))} a second`,
    };
  return {
    text: 'none is connected',
    finding: watch.info.get('role') === 'master' &&
      watch.now('sync_full') > 0 && {
        code: 'replica-lost',
        level: 'note',
        summary: 'this primary has had a replica',
        remedy: "The server's log says when it left.",
      },
  };
}

function lags(watch: Watch): Measurement[] {
  const offsets = watch.series('master_repl_offset');
  return Array.from(replicasOf(watch.info), ([address, row]) => {
    if (row.get('state') !== 'online') return { text: `${address} is in a full sync` };
    const offset = Number(row.get('offset'));
    const firstAhead = watch.readings.find((_, i) => offsets[i]! > offset) ?? watch.last;
    const seconds = (watch.last.atMs - firstAhead.atMs) / 1000;
    return {
      text: `${address} is ${bytesText(Math.max(0, offsets.at(-1)! - offset))} behind`,
      finding: seconds >= lagSecondsMax &&
        replicasOf(watch.before).get(address)?.get('state') === 'online' && {
          code: 'replica-lagging',
          level: 'warning',
          summary: `the replica ${address} lags`,
          cause: `It lacks the writes of at least ${durationText(seconds)}.`,
          remedy: 'Its reads are stale. Look at its CPU time, its slow commands, its disk and the network.',
        },
    };
  });
}

/** Finds a client that is in WAIT at nearly every reading, and gets few commands done. */
function waiters(watch: Watch): Measurement | [] {
  const sightings = watch.readings
    .flatMap(({ clients }) => clients?.notable ?? [])
    .filter(({ command, isBlocked }) => isBlocked && command.startsWith('wait'));
  const [client] =
    [...Map.groupBy(sightings, ({ id }) => id).values()].find(
      (seen) =>
        seen.length >= Math.max(3, 0.8 * watch.readings.length) &&
        seen.at(-1)!.commandCount! - seen[0]!.commandCount! < 25 * watch.seconds,
    ) ?? [];
  if (client === undefined) return [];
  return {
    text: `${callerText(client)} spends its time in ${commandText(client.command)}`,
    finding: client.command === 'wait' && {
      code: 'wait-unanswered',
      level: 'slow',
      summary: 'WAIT does not get its acknowledgements in time',
      cause: `This node has ${countText(watch.now('connected_slaves'), 'replica')}.`,
      remedy: 'Bring the missing or slow replica back, or have WAIT ask for fewer.',
    },
  };
}

function silence(watch: Watch): Measurement | [] {
  if (watch.info.get('master_link_status') !== 'up') return [];
  const seconds = watch.now('master_last_io_seconds_ago');
  return {
    text: `the primary was last heard ${durationText(seconds)} ago`,
    finding: seconds > silentSecondsMax && {
      code: 'primary-silent',
      level: 'warning',
      summary: 'the primary is silent',
      remedy: 'The data here may be old. Look at the primary, and at the network to it.',
    },
  };
}

/** Each new replica needs one sync. Further ones come from links that broke. */
function resyncs(watch: Watch): Measurement {
  const [full, partial] = [watch.increase('sync_full'), watch.increase('sync_partial_ok')];
  const newCount = Math.max(0, replicasOf(watch.info).size - replicasOf(watch.before).size);
  const attempts =
    watch.mean((info) => Number(info.get('master_link_status') === 'up')) > 0
      ? watch.increase('master_total_sync_attempts')
      : 0;
  const repeats = full + partial + attempts - newCount;
  return {
    text:
      attempts > 0
        ? `this replica began ${countText(attempts, 'sync')}`
        : `${full} full and ${partial} partial syncs began`,
    finding: repeats > 0 && {
      code: 'resyncing',
      level: repeats > 1 || full > newCount ? 'warning' : 'note',
      summary: full > 0 ? 'replicas copy all data again in full syncs' : 'replication links break and resume',
      cause: sentences(
        watch.increase('sync_partial_err') > 0 &&
          `They could not resume from the backlog of ${bytesText(watch.now('repl_backlog_size'))}.`,
      ),
      remedy:
        "The server's log says why. Against full syncs, raise repl-backlog-size and the replica class of " +
        'client-output-buffer-limit.',
    },
  };
}

/** A standby counts its failures in both fields. */
function failedCommands(watch: Watch): Measurement | readonly Measurement[] {
  const field = watch.now('archive_standby_errors') > 0 ? 'archive_standby_errors' : 'unexpected_error_replies';
  return lastingCounter(field, diverged)(watch);
}

/** The number of commands is missing if the backlog did not hold them all. */
function lostWrites(watch: Watch): Measurement | [] {
  const count = watch.info.get('lost_repl_commands');
  const bytes = watch.now('lost_repl_bytes');
  if (Number(count ?? bytes) === 0) return [];
  return {
    text: `the new primary lacks ${count === undefined ? `${bytesText(bytes)} of writes` : countText(Number(count), 'write')}`,
    finding: {
      code: 'writes-lost',
      level: 'note',
      summary: "a failover has dropped this former primary's last writes",
      remedy: 'Without synchronous replication, clients may have been told that they succeeded.',
    },
  };
}

/** A group reports its missing members itself. */
function departures({ before, info }: Watch): Measurement[] {
  const gone = [...replicasOf(before).keys()].filter((address) => !replicasOf(info).has(address));
  return gone.map((address) => ({
    text: `${address} was connected when the watch began`,
    finding: !info.has('group_state') && {
      code: 'replica-lost',
      level: 'warning',
      summary: `the replica ${address} has disconnected`,
      remedy: "See whether it runs. The server's log says why the link ended.",
    },
  }));
}
