/** The disk: its space, the snapshots and rewrites that use it, and waits for it. */
import { commandUses, senderText } from '../shares.ts';
import type { Watch } from '../watch.ts';
import { bytesText, commandText, countText, durationText, sentences, timeText } from '../wording.ts';
import { burden, counter, type Measurement, megabyte, type Resource } from './resource.ts';

const fillSecondsMin = 300;
const saveSecondsMin = 10;
const makeRoom = 'Writes are rejected once the AOF or a snapshot cannot be written. Free space in dir, or enlarge it.';

export const disk: Resource = {
  name: 'disk',
  utilization: [space, saves],
  saturation: [
    waits,
    counter('aof_delayed_fsync', {
      code: 'slow-syncs',
      level: 'warning',
      summary: 'the disk is slow to sync',
      remedy: 'A power failure could lose over a second of writes. Find what else uses the disk, or use a faster one.',
    }),
  ],
  errors: [failures],
  trend: [filling],
  largestShare(watch) {
    const [aofBytes, coldReads] = [watch.perSecond('aof_current_size'), watch.perSecond('cold_reads_from_disk')];
    return sentences(
      aofBytes > 0 && `The AOF grows by ${bytesText(aofBytes)} a second.`,
      coldReads > 0 && `${coldReads} cold values are read each second.`,
    );
  },
  explains: ['slow-disk'],
};

function space(watch: Watch): Measurement | [] {
  const { freeBytes, sizeBytes = 0 } = watch.last.host?.disk ?? {};
  if (freeBytes === undefined || sizeBytes === 0) return [];
  // A snapshot or a rewrite needs room for a second copy of the data.
  const neededBytes = Math.max(watch.now('used_memory'), Math.min(sizeBytes / 10, 1024 * megabyte));
  return {
    text: `${bytesText(freeBytes)} of ${bytesText(sizeBytes)} are free`,
    finding: freeBytes < neededBytes && {
      code: 'disk-nearly-full',
      level: 'warning',
      summary: 'the disk has little room left',
      remedy: makeRoom,
    },
  };
}

function saves(watch: Watch): Measurement {
  const [snapshots, rewrites] = [watch.increase('rdb_saves'), watch.increase('aof_rewrites')];
  const use = commandUses(watch).find(({ name }) => ['save', 'bgsave', 'bgrewriteaof'].includes(name));
  return {
    text: `${countText(snapshots, 'snapshot')} and ${countText(rewrites, 'AOF rewrite')} during the watch`,
    finding: Math.max(snapshots, rewrites, use?.calls ?? 0) >= Math.max(2, watch.seconds / saveSecondsMin) && {
      code: 'constant-saving',
      level: burden(watch),
      summary: 'all data is written to disk again and again',
      cause:
        use &&
        sentences(
          `${commandText(use.name)} was called ${countText(use.calls, 'time')}.`,
          senderText(watch, use.name, use.calls),
        ),
      remedy: use
        ? 'Have that client save less often.'
        : 'Raise the times of save, or auto-aof-rewrite-percentage and auto-aof-rewrite-min-size.',
    },
  };
}

/** Health reports waits that are too long (request-latency.ts). Shorter ones may still be most of the latency. */
function waits(watch: Watch): Measurement | [] {
  const [count, us] = [watch.increase(['requeststat_disk', 'count']), watch.increase(['requeststat_disk', 'usec'])];
  if (count === 0) return [];
  return {
    text: `${countText(count, 'request')} waited for the disk, ${timeText(us / count)} on average`,
    finding: us / count >= 500 &&
      us >= watch.increase(['requeststat_total', 'usec']) / 2 && {
        code: 'slow-disk',
        level: 'note',
        summary: 'most of the latency comes from the disk',
        remedy: 'That is the price of appendfsync always, and of reading cold values.',
      },
  };
}

/** Health reports these failures (node-problems.ts). */
function failures(watch: Watch): Measurement {
  const failed = [
    ...watch.fields(/^(aof|rdb|cold)_last_\w+_status$/).filter((field) => watch.info.get(field) === 'err'),
    ...watch.fields(/_consecutive_failures$/).filter((field) => watch.now(field) > 0),
  ];
  return {
    text:
      failed.length === 0
        ? 'no failed writes'
        : failed.map((field) => `${field} is ${watch.info.get(field)}`).join(', '),
  };
}

function filling(watch: Watch): Measurement | [] {
  const perSecond = watch.trend((_, { host }) => -(host?.disk?.freeBytes ?? NaN));
  if (perSecond === 0) return [];
  const seconds = watch.last.host!.disk!.freeBytes / perSecond;
  // A snapshot or a rewrite ends, and then frees the space of the file that it replaces.
  const isSaving = watch.mean('rdb_bgsave_in_progress') + watch.mean('aof_rewrite_in_progress') > 0;
  return {
    text: `free space shrinks by ${bytesText(perSecond)} a second`,
    finding: seconds < fillSecondsMin &&
      !isSaving && {
        code: 'disk-filling',
        level: 'warning',
        summary: `the disk will be full in ${durationText(seconds)}`,
        remedy: makeRoom,
      },
  };
}
