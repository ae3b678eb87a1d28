/** Writes what INFO tells of values that are on disk; nothing where all are in memory. */
import { formatBytesHuman } from '../../base/memory-size.ts';
import type { InfoSource, ShardColdValues } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

export function coldFields({ source, sampler }: InfoContext): readonly Field[] {
  const shards = coldValuesOf(source);
  if (shards.length === 0) return [];
  const sum = (figure: (shard: ShardColdValues) => number): number => shards.reduce((total, shard) => total + figure(shard), 0);
  const waits = sum(({ waitCount }) => waitCount);
  const diskReads = waits + sum(({ ahead }) => ahead.readCount);
  const diskMs = sum(({ waitedMs, ahead }) => waitedMs + ahead.readMs);
  const bytes = sum(({ aliveBytes }) => aliveBytes);
  return [
    ['cold_keys', sum(({ valueCount }) => valueCount)],
    ['cold_bytes', bytes],
    ['cold_bytes_human', formatBytesHuman(bytes)],
    ['cold_file_bytes', sum(({ fileBytes }) => fileBytes)],
    ['cold_written_bytes', sum(({ writtenBytes }) => writtenBytes)],
    ['maxmemory_cold', source.config.values['maxmemory-cold']],
    ['cold_reads', sum(({ readCount }) => readCount)],
    ['cold_reads_from_disk', diskReads],
    ['cold_reads_in_place', waits],
    ['instantaneous_cold_reads_per_sec', Math.floor(sampler.coldReads.perSecond)],
    ['cold_read_usec_avg', Math.round(diskReads === 0 ? 0 : diskMs * 1000 / diskReads)],
    ['cold_read_usec_max', Math.round(Math.max(...shards.map(({ longestWaitMs, ahead }) => Math.max(longestWaitMs, ahead.longestReadMs))) * 1000)],
    ['cold_last_write_status', shards.some(({ errno }) => errno !== 0) ? 'err' : 'ok'],
  ];
}

/** Returns the figures of the shards; none where all values are in memory. */
function coldValuesOf({ pool }: InfoSource): readonly ShardColdValues[] {
  return pool.keyspaces.flatMap(({ cold }) => cold ?? []);
}
