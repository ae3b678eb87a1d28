/**
 * SENTINEL: what clients that are made for Redis Sentinel ask in order to find the primary. Each member of a group answers as one Sentinel of it
 * would. Outside a group the command is unknown.
 */
import * as errors from '../../protocol/errors.ts';
import * as forwardErrors from '../../protocol/forward-errors.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { GroupView } from '../call/group.ts';
import { doorRow } from './family.ts';
import {
  type Fields, primaryFields, quorumOf, replicaFields, replicasOf, sentinelFields, type SentinelView, sentinelViewOf,
} from './sentinel-fields.ts';

type Answer = (reply: ReplyWriter, view: SentinelView) => void;

const replicas: Answer = (reply, view) => writeList(reply, replicasOf(view).map((member) => replicaFields(view, member)));
const masters: Answer = (reply, view) => writeList(reply, view.primary === undefined ? [] : [primaryFields(view, view.primary)]);
const master: Answer = (reply, view) => (view.primary === undefined ? reply.error(view.trouble) : writeFields(reply, primaryFields(view, view.primary)));
const sentinels: Answer = (reply, view) =>
  writeList(reply, view.members.filter(({ name }) => name !== view.me).map((member) => sentinelFields(view, member)));
const myId: Answer = (reply, { lastHeard, me }) => reply.bulkString(lastHeard(me).runId);

/** The subcommands, and whether each takes the group's name. */
const subcommands = new Map<string, readonly [answer: Answer, isNamed: boolean]>([
  ['get-master-addr-by-name', [address, true]], ['get-primary-addr-by-name', [address, true]], ['master', [master, true]], ['primary', [master, true]],
  ['masters', [masters, false]], ['primaries', [masters, false]], ['replicas', [replicas, true]], ['slaves', [replicas, true]], ['sentinels', [sentinels, true]],
  ['ckquorum', [checkQuorum, true]], ['myid', [myId, false]],
]);

export const sentinel = doorRow('sentinel', {
  arity: -1, flags: ['noscript', 'loading', 'stale'], acl: ['connection'],
  since: '2.8.4', summary: 'Tells clients that are made for Sentinel of a group\'s members.',
  syntax: 'SENTINEL <GET-MASTER-ADDR-BY-NAME name | MASTER name | MASTERS | REPLICAS name | SLAVES name | SENTINELS name | CKQUORUM name | MYID>',
  refusal: (_, { config }, request) => (config.values.group.length > 0 ? undefined : unknown(request.argc, (i) => request.text(i))),
  execute(call: DoorCall) {
    const { groupObserver: group, config } = call.server;
    // The member has yet to find itself in its list.
    if (group === undefined) return call.fail(errors.loading);
    if (call.argc === 1) return call.fail(errors.wrongArity('sentinel'));
    const word = call.latin1(1).toLowerCase();
    const [answer, isNamed] = subcommands.get(word) ?? [];
    if (answer === undefined) return call.fail(forwardErrors.noSentinelSubcommand(call.latin1(1)));
    if (call.argc !== (isNamed ? 3 : 2)) return call.fail(errors.wrongArity(`sentinel|${word}`));
    const view = sentinelViewOf(group, config.values['group-timeout']);
    if (!isNamed || call.latin1(2) === view.name) return answer(call.reply, view);
    return answer === address ? call.reply.nilArray() : call.fail(forwardErrors.noSuchMaster);
  },
});

function unknown(argc: number, textOf: (i: number) => string): string {
  return errors.unknownCommand(textOf(0), Array.from({ length: Math.min(argc - 1, 64) }, (_, i) => textOf(i + 1)));
}

/** At a nil, clients ask the next Sentinel. */
function address(reply: ReplyWriter, { primary }: GroupView): void {
  if (primary === undefined) return reply.nilArray();
  reply.array(2);
  reply.bulkString(primary.host);
  return reply.bulkString(String(primary.port));
}

function checkQuorum(reply: ReplyWriter, view: GroupView): void {
  const count = view.members.filter(({ isReachable, canVote }) => isReachable && canVote !== false).length;
  if (count < quorumOf(view) || view.state === 'no-majority') return reply.error(forwardErrors.noQuorum(count));
  return reply.simple(`OK ${count} usable Sentinels. Quorum and failover authorization can be reached`);
}

function writeList(reply: ReplyWriter, list: readonly Fields[]): void {
  reply.array(list.length);
  for (const fields of list) writeFields(reply, fields);
}

function writeFields(reply: ReplyWriter, fields: Fields): void {
  const entries = Object.entries(fields);
  reply.map(entries.length);
  for (const word of entries.flat()) reply.bulkString(String(word));
}
