/** Runs `start` for a cluster or a group: starts the nodes of a directory that are not running, and waits until all work together again. */
import { addressText } from '../cluster/cluster-view.ts';
import { launch, type Settle } from './launcher.ts';
import type { LocalNode } from './local-nodes.ts';
import { stateOfNode } from './local-process.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';

export async function startStopped(all: readonly LocalNode[], { say }: Terminal, settle: Settle): Promise<void> {
  const { nodes, stopped } = await findStopped(all);
  if (stopped.length === 0) return say(`All ${nodes.length} nodes run already.`);
  say(`Starting ${stopped.map(({ host, port }) => addressText(host, port)).join(', ')}`);
  for (const line of await launch(stopped, (_, signal, pids) => settle(nodes, signal, pids))) say(line);
}

/** Returns all nodes, and those of them that are not running. A running node has the address at which it answers. */
async function findStopped(nodes: readonly LocalNode[]): Promise<{ readonly nodes: readonly LocalNode[]; readonly stopped: readonly LocalNode[] }> {
  const states = await Promise.all(nodes.map(stateOfNode));
  for (const [index, state] of states.entries()) {
    const name = addressText(nodes[index]!.host, nodes[index]!.port);
    if (state.is === 'foreign') throw new CommandError(`${name} cannot start: ${state.reason}`);
    if (state.is === 'silent') throw new CommandError(`${name} runs (process ${state.pid}), but does not answer: ${state.reason}`);
  }
  return {
    nodes: states.map((state, index) => (state.is === 'running' ? state.node : nodes[index]!)),
    stopped: nodes.filter((_, index) => states[index]!.is === 'stopped'),
  };
}
