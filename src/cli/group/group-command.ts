/** Runs `tessera group …`. */
import { setTimeout as delay } from 'node:timers/promises';
import { withClient } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { stopNodes } from '../local/stop-nodes.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { collectGroup, contact, primaryOf, seedsOf, wayTo } from './collect-group.ts';
import { drawGroup } from './draw-group.ts';
import type { ChangeRequest, GroupRequest } from './requests.ts';
import { compareFiles } from './group-files.ts';
import { createGroup, startGroup } from './local-group.ts';

/** How long the members get to follow a new primary before the group is drawn as it is. */
const settlingMsMax = 10_000;
const askAgainMs = 100;

/** Resolves with whether all is well. */
export async function runGroup(request: GroupRequest, terminal: Terminal): Promise<boolean> {
  if (request.action === 'status') {
    const status = await collectGroup(seedsOf(request), [], { readsFiles: true });
    for (const line of request.asJson ? [JSON.stringify(status, undefined, 2)] : drawGroup(status, terminal))
      terminal.say(line);
    return status.isWell;
  }
  if (request.action === 'operate') {
    // These commands read RDB files, which the others need no code for.
    const { operateGroup } = await import('./operate-group.ts');
    return await operateGroup(request, terminal);
  }
  if ('prunes' in request) return await compareFiles(request, terminal);
  if (request.action === 'create') await createGroup(request, terminal);
  else if ('member' in request) await changeGroup(request, terminal);
  else if (request.action === 'start') await startGroup(request.dir, terminal);
  else await stopNodes(request.dir, 'group', terminal);
  return true;
}

/** Sends GROUP ADD, REMOVE or FAILOVER to the primary, and draws the group as it is afterwards. */
async function changeGroup(request: ChangeRequest, terminal: Terminal): Promise<void> {
  const first = await contact(seedsOf(request));
  const { members } = first.answer.group;
  const { name: primary, address, access } = primaryOf(first);
  const words = ['GROUP', request.action.toUpperCase(), ...(request.member === undefined ? [] : [request.member])];
  await withClient(address, { ...access, silenceMsMax: 0 }, (client) => client.call(...words)).catch(
    (failure: unknown) => {
      throw new CommandError(`${words.join(' ')} on ${primary}: ${reasonOf(failure)}`, { cause: failure });
    },
  );
  const staying = members.filter((member) => request.action !== 'remove' || member.address !== request.member);
  const seeds = staying
    .map((member) => wayTo(member.address, first, staying))
    .map(([where, how]) => ({ address: where, access: how }));
  const endMs = performance.now() + (members.every(({ isReachable }) => isReachable) ? settlingMsMax : 0);
  let status = await collectGroup(seeds);
  while (request.action === 'failover' && !status.isWell && performance.now() < endMs)
    status = await delay(askAgainMs).then(() => collectGroup(seeds));
  for (const line of drawGroup(status, terminal)) terminal.say(line);
}
