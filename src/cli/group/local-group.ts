/** Runs `tessera group create` and `start`, for a group in a directory of this machine. */
import { setTimeout as delay } from 'node:timers/promises';
import { addressText } from '../cluster/cluster-view.ts';
import { createNodes } from '../local/create-nodes.ts';
import { type LocalNode, readLocalNodes } from '../local/local-nodes.ts';
import { nextSteps } from '../local/next-steps.ts';
import { startStopped } from '../local/start-nodes.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { collectGroup, type GroupStatus, isCopyingData } from './collect-group.ts';
import { drawGroup } from './draw-group.ts';
import type { CreateGroupRequest } from './requests.ts';

const askAgainMs = 100;
/** The time does not count while replicas copy the data. */
const wellMsMax = 120_000;
/** Waiting does not end these problems, and the group serves with them. */
const lastingProblems = ['out-of-memory'];

export async function createGroup(request: CreateGroupRequest, terminal: Terminal): Promise<void> {
  const { memberCount, hasWitness, basePort } = request;
  const ports = Array.from({ length: memberCount }, (_, index) => basePort + index);
  const places = ports.map((port) => ({ port, group: { ports }, isWitness: hasWitness && port === ports.at(-1) }));
  await createNodes('group', request, places, terminal, async (nodes, signal) => {
    terminal.say('Waiting until they have elected a primary');
    return ['', ...drawGroup(await untilWell(nodes, signal), terminal)];
  });
}

export async function startGroup(dir: string, terminal: Terminal): Promise<void> {
  await startStopped(readLocalNodes(dir, 'group'), terminal, async (nodes, signal) => {
    terminal.say('Waiting until there is a primary, and its replicas are in sync');
    return ['', ...drawGroup(await untilWell(nodes, signal), terminal), '', ...nextSteps(nodes[0]!, dir, terminal.paint)];
  });
}

/** Waits until there is a primary, and those of `nodes` that are members answer and are in sync. */
async function untilWell(nodes: readonly LocalNode[], signal: AbortSignal): Promise<GroupStatus> {
  const addresses = new Set(nodes.map(({ host, port }) => addressText(host, port)));
  const seeds = nodes.map((node) => ({ address: node, access: node.access }));
  for (let endMs = performance.now() + wellMsMax; ; await delay(askAgainMs, undefined, { signal })) {
    const status = await collectGroup(seeds, lastingProblems);
    const own = status.members.filter(({ address }) => addresses.has(address));
    // Once members have been added or removed, being well may depend on more than this directory.
    const hasChanged = own.length < Math.max(status.members.length, nodes.length);
    if (status.isWell || (hasChanged && status.primary !== null && own.every(({ isReachable }) => isReachable))) {
      return await collectGroup(seeds);
    }
    if (isCopyingData(status)) endMs = performance.now() + wellMsMax;
    if (performance.now() > endMs) throw new CommandError(`the group is not healthy after ${wellMsMax / 1000} s:\n    ${status.problems.join('\n    ')}`);
  }
}
