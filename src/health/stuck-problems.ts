/** Finds in INFO that a node has queued work which no thread executes (server/threads/stuck-shards.ts). */
import type { Fields } from './info-fields.ts';
import type { Problem } from './problem.ts';

export function stuckProblems(info: Fields): Problem[] {
  if (!(Number(info.get('stuck_shards')) > 0)) return [];
  const detail = 'No thread executes the commands of some shards. Restart it, and report the line in its log as a bug.';
  return [{ code: 'stuck', level: 'down', scope: 'node', summary: 'the node is stuck', detail }];
}
