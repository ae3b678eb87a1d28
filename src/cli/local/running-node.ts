/** Finds the server that `status` and `doctor` ask when they are given a directory. */
import { addressText } from '../cluster/cluster-view.ts';
import type { Endpoint } from '../connect.ts';
import type { Target } from '../server-arguments.ts';
import { CommandError } from '../usage.ts';
import { readLocalMembers } from './local-nodes.ts';
import { stateOfNode } from './local-process.ts';

/** A login that the user gives wins over that in the node's configuration. Throws CommandError if no node answers. */
export async function runningNode(target: Target): Promise<Endpoint> {
  if (!('dir' in target)) return target;
  const reasons: string[] = [];
  for (const node of readLocalMembers(target.dir, 'group or cluster')) {
    const state = await stateOfNode({ ...node, access: { ...node.access, ...target.access } });
    if (state.is === 'running') {
      const { host, port, access } = state.node;
      return { name: addressText(host, port), address: { host, port }, access, db: undefined };
    }
    reasons.push(`${addressText(node.host, node.port)}: ${state.is === 'stopped' ? 'it does not run' : state.reason}`);
  }
  throw new CommandError([`no node of ${target.dir} answers`, ...reasons].join('\n    '));
}
