/** Runs `tessera cluster status`, which draws the cluster or prints everything about it as JSON. */
import type { StatusRequest } from './requests.ts';
import { viewCluster } from './cluster-view.ts';
import type { Collected } from './cluster-view.ts';
import type { Access } from '../connect.ts';
import { collectCluster, recallCluster } from './collect-cluster.ts';
import { drawCluster } from './draw-cluster.ts';
import { keptLine, readLocalMembers } from '../local/local-nodes.ts';
import { stateOfNode } from '../local/local-process.ts';
import type { Terminal } from '../terminal.ts';

/** Shows the status and returns whether the cluster is well. Throws CommandError if nothing can be found out. */
export async function showStatus({ from, access, asJson, showsShards }: StatusRequest, terminal: Terminal): Promise<boolean> {
  const view = viewCluster('dir' in from ? await collectLocal(from.dir, access) : await collectCluster([{ address: from, access }]));
  if (asJson) terminal.say(JSON.stringify(view, undefined, 2));
  else for (const line of drawCluster(view, { ...terminal, showsShards })) terminal.say(line);
  return view.isWell;
}

/** Asks the nodes of a directory. A login that the user gives takes precedence over those in their configuration. */
async function collectLocal(dir: string, access: Access): Promise<Collected> {
  const nodes = readLocalMembers(dir).map((node) => ({ ...node, access: { ...node.access, ...access } }));
  const states = await Promise.all(nodes.map(stateOfNode));
  const running = states.flatMap((state) => (state.is === 'running' ? [state.node] : []));
  if (running.length === 0) return recallCluster(nodes, 'it does not run');
  return await collectCluster(running.map((node) => ({ address: node, access: node.access, id: keptLine(node)?.id })));
}
