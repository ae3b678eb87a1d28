/** Has a door put the effects of its batches in order for a stream. */
import type { ShardLinks } from '../../door/shards/shard-links.ts';
import { doorAsStreamReader, StreamLog, type StreamLogHandle } from '../../effects/stream-log.ts';
import { BatchOrder } from '../../replication/batch-order.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';

export function orderBatches({ gate, door, control }: ShardLinks, { logs, doorLogs }: StreamHandle): void {
  const attach = (handle: StreamLogHandle): StreamLog => StreamLog.attach(handle, doorAsStreamReader(control));
  gate.onWhole = new BatchOrder(logs.map(attach), attach(doorLogs[door]!)).add;
}
