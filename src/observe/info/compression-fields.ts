/** Writes what INFO tells of compressed values; nothing while value-compression is off and there are none. */
import { formatBytesHuman } from '../../base/memory-size.ts';
import type { CompressionFigure } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

export function compressionFields({ source, replication }: InfoContext): readonly Field[] {
  const shards = source.pool.keyspaces.flatMap(({ compressed }) => compressed ?? []);
  const keyCount = shards.reduce((total, { count }) => total + count, 0);
  if (keyCount === 0 && !source.config.values['value-compression']) return [];
  const sum = (name: CompressionFigure): number => shards.reduce((total, shard) => total + shard.figure(name), 0);
  const savedBytes = Math.max(0, sum('savedBytes'));
  const plainReplicas = replication.replicas.filter(
    ({ needsPlainMemory }) => needsPlainMemory === true && savedBytes > 0,
  );
  const addresses = plainReplicas.map(({ ip, port }) => `${ip}:${port}`).join(',');
  return [
    ['compressed_keys', keyCount],
    ['compressed_bytes', sum('bytes')],
    ['compression_saved_bytes', savedBytes],
    ['compression_saved_bytes_human', formatBytesHuman(savedBytes)],
    ['compression_dictionaries', shards[0]?.dictionaryCount ?? 0],
    ['compressions', sum('compressions')],
    ['compressions_without_gain', sum('failures')],
    ['decompressions', sum('decompressions')],
    ...(addresses === '' ? [] : [['replicas_without_compression', addresses] as const]),
  ];
}
