/** Runs `tessera cluster create` and `start`, for a cluster in a directory of this machine. */
import type { CreateRequest } from './requests.ts';
import { addressText } from './cluster-view.ts';
import { createNodes } from '../local/create-nodes.ts';
import { formCluster, untilAgreed } from './form-cluster.ts';
import { keptLines, type LocalNode, readLocalMembers } from '../local/local-nodes.ts';
import { hasSlots } from './members.ts';
import { isMyself } from '../replies.ts';
import { nextSteps } from '../local/next-steps.ts';
import { evenRanges, rangesText } from '../slot-ranges.ts';
import { startStopped } from '../local/start-nodes.ts';
import { tableLines } from '../table.ts';
import type { Terminal } from '../terminal.ts';

/** A cluster with fewer primaries than these, and without a witness, has no majority left to declare one of them failed. */
const nodeCountForMajority = 3;

export async function createCluster(request: CreateRequest, terminal: Terminal): Promise<void> {
  const { nodeCount, replicaCount, hasWitness, basePort, baseBusPort } = request;
  const copyCount = nodeCount * (1 + replicaCount);
  const places = Array.from({ length: copyCount + Number(hasWitness) }, (_, index) => ({
    port: basePort + index, busPort: baseBusPort + index, isWitness: index === copyCount,
  }));
  await createNodes('cluster', request, places, terminal, async (nodes, signal, pids) => {
    terminal.say('Joining them, and waiting until all agree');
    await formCluster(nodes, signal, nodeCount, hasWitness);
    return ['', ...nodeTable(nodes, request, pids, terminal)];
  });
  if (nodeCount < nodeCountForMajority && !hasWitness) {
    terminal.say('\nWith fewer than 3 nodes there is no majority that could tell that one has failed. --witness adds a vote.');
  }
}

export async function startCluster(dir: string, terminal: Terminal): Promise<void> {
  const all = readLocalMembers(dir);
  const misfit = findMisfit(all);
  await startStopped(all, terminal, async (nodes, signal) => {
    // The nodes would never agree, and have to run for the commands that repair this.
    if (misfit !== undefined) return [`WARNING: ${misfit}. "tessera cluster status" shows the rest.`];
    terminal.say('Waiting until all nodes agree');
    await untilAgreed(nodes, signal);
    return ['The cluster is ok.', '', ...nextSteps(nodes[0]!, dir, terminal.paint)];
  });
}

/** Says which node has lost its nodes.conf or was removed, or which member the nodes remember as replaced. */
function findMisfit(nodes: readonly LocalNode[]): string | undefined {
  const views = nodes.map(keptLines);
  const stranger = nodes.find((_, at) => !views[at]!.some(hasSlots));
  if (stranger !== undefined && views.flat().some(hasSlots)) {
    const name = addressText(stranger.host, stranger.port);
    return `${name} is no member of the cluster until "tessera cluster add" joins it`;
  }
  const ownIds = new Set(views.flat().filter(isMyself).map(({ id }) => id));
  const replaced = views.flat().find(({ id, flags }) => flags.includes('noaddr') && !ownIds.has(id));
  return replaced && `the member ${replaced.id.slice(0, 8)} is gone, and "tessera cluster remove" takes it out`;
}

function nodeTable(nodes: readonly LocalNode[], { nodeCount, hasWitness }: CreateRequest, pids: readonly number[], { width, paint }: Terminal): string[] {
  const ranges = evenRanges(nodeCount);
  const share = (index: number): string => {
    if (index < nodeCount) return rangesText([ranges[index]!]);
    return hasWitness && index === nodes.length - 1 ? 'witness' : `replica of ${nodes[index % nodeCount]!.port}`;
  };
  const rows = nodes.map(({ host, port }, index) => [['bold', addressText(host, port)] as const, share(index), String(pids[index])]);
  return tableLines([{ title: 'NODE' }, { title: 'SLOTS' }, { title: 'PROCESS' }], rows, width, paint);
}
