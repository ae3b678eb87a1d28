/** Runs `tessera cluster create`, `start`, `stop` and `status`. */
import type { ClusterRequest } from './requests.ts';
import { createCluster, startCluster } from './local-cluster.ts';
import { showStatus } from './show-status.ts';
import { stopNodes } from '../local/stop-nodes.ts';
import type { Terminal } from '../terminal.ts';

/** Resolves with whether all is well. */
export async function runCluster(request: ClusterRequest, terminal: Terminal): Promise<boolean> {
  if (request.action === 'status') return await showStatus(request, terminal);
  if (request.action === 'create') await createCluster(request, terminal);
  else if (request.action === 'start') await startCluster(request.dir, terminal);
  else await stopNodes(request.dir, 'cluster', terminal);
  return true;
}
