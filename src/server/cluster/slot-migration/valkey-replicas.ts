/**
 * A Valkey takes slots whether or not its replicas have the keys. So a source that has sent all keys to one reads its
 * INFO, over a second connection, until the replicas that could be elected have acknowledged them.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { findLaggingReplica, type ReplicaLink } from '../../../cluster/migration/replicas.ts';
import { errorOf, valueOf } from '../../../forward/replies.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import type { JobHost, Peer } from './job.ts';
import { openQuestionLink } from './question-link.ts';

const question = encodeRequest('INFO', 'replication');
const askAgainMs = 100;

/** Resolves with why the migration has to fail, or with undefined once the replicas have what `destination` has now. */
export async function awaitValkeyReplicas(host: JobHost, destination: Peer): Promise<string | undefined> {
  if (host.cluster.electableReplicas(destination.id).length === 0) return undefined;
  let refusal = 'it does not answer';
  const link = openQuestionLink(host, destination, (reason) => (refusal = reason ?? refusal));
  const endMs = host.now() + host.replicaWaitMs;
  const timer = setTimeout(() => link.close(), 2 * host.replicaWaitMs);
  try {
    for (let offset: number | undefined; ; await delay(askAgainMs)) {
      const replies = await link.call(question, 1);
      const failure = Array.isArray(replies) ? errorOf(replies[0]) : refusal;
      if (failure !== undefined) return `the destination does not tell how far its replicas are: ${failure}`;
      const info = String(valueOf((replies as Buffer[])[0]!));
      offset ??= Number(/master_repl_offset:(\d+)/.exec(info)?.[1] ?? Infinity);
      const lagging = findLaggingReplica(host.cluster.electableReplicas(destination.id), linksIn(info), offset);
      if (lagging === undefined || host.now() >= endMs) return lagging?.reason;
    }
  } finally {
    clearTimeout(timer);
    link.close();
  }
}

function linksIn(info: string): ReplicaLink[] {
  const lines = info.matchAll(/^slave\d+:ip=([^,]*),port=(\d+),state=(\w+),offset=(\d+)/gm);
  return Array.from(lines, ([, ip = '', port, state, offset]) => ({
    nodeId: '',
    ip,
    port: Number(port),
    offset: state === 'online' ? Number(offset) : -1,
  }));
}
