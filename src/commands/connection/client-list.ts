/** CLIENT LIST, INFO, KILL: looking at clients and closing them. */
import * as errors from '../../protocol/errors.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import type { ClientFilter } from '../call/doors.ts';
import { askOtherMembers, isGroupId, sumOfReplies } from '../call/other-members.ts';
import { type IdRule, readClientFilter } from './client-filter.ts';
import { ownLine } from './client-line.ts';

const listIds: IdRule = { least: -Infinity, error: errors.invalidClientId, endsAtAnyWord: false };
const killIds: IdRule = { least: 1, error: errors.clientIdNotPositive, endsAtAnyWord: true };

export function list(call: AnyDoorCall): Promise<void> | undefined {
  const filter = readClientFilter(call, listIds);
  if (filter === undefined) return undefined;
  const own = ownLine(call);
  return Promise.all([matching(call, filter), askByIds(call, filter)]).then(([lines, replies]) => {
    for (const [line, id] of replies.join('').matchAll(/^id=(\d+) .*/gm)) lines.set(Number(id), line);
    if (filter.skipsMe === true) lines.delete(call.session.id);
    else if (lines.has(call.session.id)) lines.set(call.session.id, own);
    // Clients that are named by id come in the order, and as often, as they were named.
    const ids = filter.ids?.filter((id) => lines.has(id)) ?? [...lines.keys()];
    return call.reply.verbatim('txt', ids.map((id) => `${lines.get(id)}\n`).join(''));
  });
}

export function info(call: AnyDoorCall): void {
  call.reply.verbatim('txt', `${ownLine(call)}\n`);
}

export function kill(call: AnyDoorCall): Promise<void> | undefined {
  if (call.argc === 3) return killByAddress(call, call.latin1(2));
  const filter = readClientFilter(call, killIds);
  if (filter === undefined) return undefined;
  if (filter.ids === undefined) return close(call, filter).then((count) => call.reply.integer(count));
  return Promise.all([close(call, filter), askByIds(call, filter)]).then(([count, replies]) => call.reply.integer(count + sumOfReplies(replies)));
}

/** In a group, clients that are named by their ids may be at any member. All other filters are about this one. */
function askByIds(call: AnyDoorCall, { ids }: ClientFilter): Promise<string[]> | string[] {
  return ids?.every(isGroupId) === true && ids.some((id) => id !== call.session.id) ? askOtherMembers(call) : [];
}

/** Returns the lines of the clients that match, by their ids, the oldest first. */
async function matching({ server }: AnyDoorCall, filter: ClientFilter): Promise<Map<number, string>> {
  return new Map((await server.doors.ask('listClients', filter)).flat().toSorted(([a], [b]) => a - b));
}

async function killByAddress(call: AnyDoorCall, address: string): Promise<void> {
  const [id] = (await matching(call, { ids: undefined, skipsMe: false, tests: [{ name: 'addr', value: address, excludes: false }] })).keys();
  if (id === undefined) return call.fail(errors.noSuchClient);
  await close(call, { ids: [id], skipsMe: false, tests: [] });
  return call.reply.ok();
}

async function close({ server, session }: AnyDoorCall, filter: ClientFilter): Promise<number> {
  return (await server.doors.ask('killClients', filter, session.id)).reduce((sum, count) => sum + count, 0);
}
