/** CLIENT LIST, INFO, KILL: looking at clients and closing them. */
import * as errors from '../../protocol/errors.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import type { ClientFilter } from '../call/doors.ts';
import { askOtherMembers, isGroupId, sumOfReplies } from '../call/other-members.ts';
import { type IdRule, readClientFilter, testOf } from './client-filter.ts';
import { clientLine, ownLine } from './client-line.ts';

const listIds: IdRule = { least: -Infinity, error: errors.invalidClientId, endsAtAnyWord: false };
const killIds: IdRule = { least: 1, error: errors.clientIdNotPositive, endsAtAnyWord: true };

export function list(call: AnyDoorCall): Promise<void> | void {
  const filter = readClientFilter(call, listIds);
  if (filter === undefined) return undefined;
  const own = ownLine(call);
  const here = matchingHere(call, filter)?.toSorted((a, b) => a.id - b.id);
  if (here !== undefined) {
    const lineOf = (client: Client): string => (client === call.session ? own : clientLine(client, call.nowMs));
    return replyLines(call, filter, new Map(here.map((client) => [client.id, lineOf(client)])));
  }
  return Promise.all([matching(call, filter), askByIds(call, filter)]).then(([lines, replies]) => {
    for (const [line, id] of replies.join('').matchAll(/^id=(\d+) .*/gm)) lines.set(Number(id), line);
    if (lines.has(call.session.id)) lines.set(call.session.id, own);
    return replyLines(call, filter, lines);
  });
}

function replyLines(call: AnyDoorCall, filter: ClientFilter, lines: Map<number, string>): void {
  if (filter.skipsMe === true) lines.delete(call.session.id);
  let text = '';
  // Clients that are named by id come in the order, and as often, as they were named.
  for (const id of filter.ids ?? lines.keys()) if (lines.has(id)) text += `${lines.get(id)}\n`;
  call.reply.verbatim('txt', text);
}

/** Returns the clients that match, unless other doors or members have to be asked. */
function matchingHere(call: AnyDoorCall, filter: ClientFilter): Client[] | undefined {
  const { doors, door } = call.server;
  return doors.count > 1 || namesOthers(call, filter) ? undefined : door.sessions.clients(testOf(filter, call.nowMs));
}

export function info(call: AnyDoorCall): void {
  call.reply.verbatim('txt', `${ownLine(call)}\n`);
}

export function kill(call: AnyDoorCall): Promise<void> | void {
  if (call.argc === 3) return killByAddress(call, call.latin1(2));
  const filter = readClientFilter(call, killIds);
  if (filter === undefined) return undefined;
  if (matchingHere(call, filter)?.length === 0) return call.reply.integer(0);
  return Promise.all([close(call, filter), askByIds(call, filter)]).then(([count, replies]) => call.reply.integer(count + sumOfReplies(replies)));
}

/** In a group, clients that are named by their ids may be at any member. All other filters are about this one. */
function askByIds(call: AnyDoorCall, filter: ClientFilter): Promise<string[]> | string[] {
  return namesOthers(call, filter) ? askOtherMembers(call) : [];
}

function namesOthers({ session }: AnyDoorCall, { ids }: ClientFilter): boolean {
  return ids?.every(isGroupId) === true && ids.some((id) => id !== session.id);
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
