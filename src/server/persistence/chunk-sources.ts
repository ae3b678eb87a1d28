/** Where a file is read into chunks: in a shard's worker, or in a thread of its own, which leaves all workers free to store. */
import { statSync } from 'node:fs';
import { loadThreadBytesMin } from '../../base/capacities.ts';
import type { LoadSource, ReadOutcome } from '../../persistence/chunk-reading.ts';
import type { DumpPlan } from '../../persistence/load-dump.ts';
import type { Failure } from '../../persistence/file-error.ts';
import type { ShardOrder } from '../../shard/shard-orders.ts';
import type { Host } from '../host.ts';
import { insist } from '../insist.ts';
import { startThread } from '../threads/start-thread.ts';
import { resultOf, throwFailure } from './carry-out.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'noteDefect' | 'pool' | 'workers'>;

export interface ChunkSource {
  /** Throws PersistenceError. */
  read(memory: SharedArrayBuffer, forMs: number): Promise<ReadOutcome>;
  close(): Promise<unknown>;
}

/** `shard` is the one whose worker reads, unless a thread does. */
export async function openSource(host: Surroundings, source: LoadSource, shard: number): Promise<ChunkSource> {
  const isLarge = 'dump' in source && source.arrival === undefined && statSync(source.dump.path).size >= loadThreadBytesMin;
  return (isLarge ? await inThread(host, source.dump) : undefined) ?? inWorker(host, source, shard);
}

function inWorker(host: Surroundings, source: LoadSource, shard: number): ChunkSource {
  const order = async (given: ShardOrder): Promise<unknown> => resultOf(await host.workers.orderOne(shard, given));
  let begun: Promise<unknown> | undefined;
  return {
    async read(memory, forMs) {
      await (begun ??= order({ order: 'begin-read', source }));
      return await order({ order: 'read-chunk', memory, forMs }) as ReadOutcome;
    },
    close: () => insist(host, 'the end of a load', () => order({ order: 'end-read' })),
  };
}

/** Returns undefined if the system refuses the thread. */
async function inThread({ pool, workers }: Surroundings, dump: DumpPlan): Promise<ChunkSource | undefined> {
  let thread: ReturnType<typeof startThread> | undefined;
  const close = async (): Promise<unknown> => await thread?.destroy().catch(() => undefined);
  try {
    thread = startThread('snapshot');
    await thread.run(undefined, { name: 'prepare' });
  } catch (error) {
    await close();
    if (workers.startFailures.take(error)) return undefined;
    throw error;
  }
  const read = async (memory: SharedArrayBuffer): Promise<ReadOutcome> => {
    const outcome = await thread.run({ dump, shardCount: pool.links.length, memory }, { name: 'readChunk' }) as ReadOutcome | Failure;
    if ('failure' in outcome) throwFailure(outcome);
    return outcome as ReadOutcome;
  };
  return { read, close };
}
