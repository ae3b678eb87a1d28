/** Runs `stop` for a cluster or a group: stops each process in order that has proved to be a node of the directory. */
import { addressText } from '../cluster/cluster-view.ts';
import { withClient } from '../connect.ts';
import { readLocalNodes } from './local-nodes.ts';
import type { Kind, LocalNode } from './local-nodes.ts';
import { stateOfNode, untilGone } from './local-process.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';

/** The time does not count while a node saves its data. */
const stopMsMax = 60_000;
const askAgainMs = 10_000;

export async function stopNodes(dir: string, kind: Kind, { say, complain }: Terminal): Promise<void> {
  const nodes = readLocalNodes(dir, kind);
  const outcomes = await Promise.all(nodes.map(stopNode));
  for (const { name, text, isFine } of outcomes) (isFine ? say : complain)(`  ${name}  ${text}`);
  if (outcomes.some(({ isFine }) => !isFine)) throw new CommandError('not all nodes are stopped');
}

async function stopNode(node: LocalNode): Promise<{ readonly name: string; readonly text: string; readonly isFine: boolean }> {
  const name = addressText(node.host, node.port);
  const state = await stateOfNode(node);
  if (state.is === 'stopped') return { name, text: 'did not run', isFine: true };
  if (state.is === 'foreign') return { name, text: `is left alone: ${state.reason}`, isFine: false };
  process.kill(state.pid, 'SIGTERM');
  const isGone = await untilStopped(state.is === 'running' ? state.node : node, state.pid);
  return isGone ? { name, text: 'stopped', isFine: true } : { name, text: `still runs after ${stopMsMax / 1000} s (process ${state.pid}); see ${node.logPath}`, isFine: false };
}

async function untilStopped(node: LocalNode, pid: number): Promise<boolean> {
  for (let endMs = performance.now() + stopMsMax; performance.now() < endMs;) {
    if (await untilGone(pid, askAgainMs)) return true;
    const info = await withClient(node, node.access, (client) => client.text('INFO', 'persistence')).catch(() => '');
    if (info.includes('rdb_bgsave_in_progress:1')) endMs = performance.now() + stopMsMax;
  }
  return false;
}
