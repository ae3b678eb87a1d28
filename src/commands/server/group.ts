/** GROUP: the members of a group, and who leads it. */
import { wordBytes } from '../../protocol/ascii.ts';
import { loading, notInteger, syntax } from '../../protocol/errors.ts';
import * as errors from '../../protocol/group-errors.ts';
import { loadUsers } from '../acl/rows.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { Group } from '../call/group.ts';
import type { FlagName } from '../table/command.ts';
import { containerRow, doorRow, helpRow } from './family.ts';

const since = '8.0.0';
const force = wordBytes('force');
const prune = wordBytes('prune');
const changing: readonly FlagName[] = ['admin', 'noscript', 'stale', 'no_multi'];
const betweenMembers: readonly FlagName[] = ['admin', 'noscript', 'loading', 'stale', 'allow_busy', 'no_multi', 'skip_slowlog'];
const begin = wordBytes('begin');
const end = wordBytes('end');

export const group = containerRow('group', {
  since, summary: 'Holds the commands about the group of this server.', syntax: 'GROUP', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('add', {
      arity: 3, flags: changing,
      since, summary: 'Adds a member to the group.', syntax: 'GROUP ADD host:port',
      execute: (call) => change(call, (own) => own.add(call.text(2))),
    }),
    doorRow('apply', {
      arity: -2, flags: changing,
      since, summary: "Makes the users and directives in this member's files the group's.", syntax: 'GROUP APPLY [PRUNE]',
      execute(call) {
        if (call.argc > 3 || (call.argc === 3 && !call.is(2, prune))) return call.fail(syntax);
        return change(call, ({ files }) => files.apply(call.session, call.argc === 3));
      },
    }),
    doorRow('bind', {
      arity: 3, flags: betweenMembers, isInternal: true,
      since, summary: 'Makes a client of a member known to the primary, which is to send it invalidations.', syntax: 'GROUP BIND client-id',
      execute: async (call) => call.reply.integer(Number((await call.server.doors.ask('bindClient', call.int(2))).includes(true))),
    }),
    doorRow('declare', {
      arity: 3, flags: betweenMembers, isInternal: true,
      since, summary: "Has the primary take what has changed in another member's files.", syntax: 'GROUP DECLARE declaration',
      execute: (call) => change(call, ({ files }) => files.take(call.session, call.latin1(2))),
    }),
    doorRow('diff', {
      arity: 2, flags: changing,
      since, summary: "Tells where this member's files differ from what runs.", syntax: 'GROUP DIFF', tips: ['nondeterministic_output'],
      async execute(call) {
        const files = call.server.group?.files;
        if (files === undefined) return call.fail(withoutGroup(call));
        await files.refresh();
        const report = files.report();
        if (report === undefined) return call.fail(errors.noSharedSettings);
        // A rollback is run by the older version's `group restart`, which stops only for an error.
        return call.reply.bulkString(JSON.stringify({ ...report, error: report.error || files.rollbackRefusal() }));
      },
    }),
    doorRow('failover', {
      arity: -2, flags: changing,
      since, summary: 'Has another member become the primary.', syntax: 'GROUP FAILOVER [host:port | FORCE]',
      execute(call) {
        if (call.argc > 3) return call.fail(syntax);
        if (call.argc === 3 && call.is(2, force)) return change(call, (own) => own.takeOver());
        return change(call, (own) => own.handOver(call.argc === 3 ? call.text(2) : undefined));
      },
    }),
    doorRow('handover', {
      arity: 4, flags: betweenMembers, isInternal: true,
      since, summary: 'Has a member keep its clients through a change of the primary.', syntax: 'GROUP HANDOVER <BEGIN | END> epoch',
      execute: (call) => change(call, async ({ handover }) => {
        if (!call.is(2, begin) && !call.is(2, end)) return syntax;
        return Number.isNaN(call.int(3)) ? notInteger : void await handover![call.is(2, begin) ? 'begin' : 'end'](call.int(3));
      }),
    }),
    helpRow('GROUP', since, [
      'ADD <host:port>',
      '    On the primary: add a server that was started with the members and itself as its group.',
      'APPLY [PRUNE]',
      "    Make the users and directives in this member's files the group's. PRUNE also removes those that they do not name.",
      'DIFF',
      "    Return where this member's files differ from what runs, as JSON.",
      'FAILOVER [<host:port>]',
      '    On the primary: hand the role to a replica that is in sync.',
      'FAILOVER FORCE',
      '    On a member of a group without a primary: stand for election, and lose the writes that it lacks.',
      'REMOVE <host:port>',
      '    On the primary: remove a member.',
      'STATUS',
      '    Return the members, who leads and who is in sync, as JSON.',
    ]),
    doorRow('remove', {
      arity: 3, flags: changing,
      since, summary: 'Removes a member from the group.', syntax: 'GROUP REMOVE host:port',
      execute: (call) => change(call, (own) => own.remove(call.text(2))),
    }),
    doorRow('status', {
      arity: 2, flags: ['noscript', 'loading', 'stale', 'allow_busy'], acl: ['dangerous'],
      since, summary: 'Tells the members of the group, who leads, and who is in sync.', syntax: 'GROUP STATUS', tips: ['nondeterministic_output'],
      execute(call) {
        const own = call.server.group;
        return own === undefined ? call.fail(withoutGroup(call)) : call.reply.bulkString(JSON.stringify(own.view()));
      },
    }),
    doorRow('tell', {
      arity: -2, flags: betweenMembers,
      since, summary: 'Exchanges statuses between the members of a group.', syntax: 'GROUP TELL [status]',
      execute(call) {
        const own = call.server.group;
        if (own === undefined) return call.fail(withoutGroup(call));
        const status = call.argc > 3 ? undefined : own.tell(call.session, call.argc === 3 ? call.latin1(2) : undefined);
        return status === undefined ? call.fail(errors.malformedStatus) : call.reply.bulkString(status);
      },
    }),
    doorRow('users', {
      arity: 3, flags: betweenMembers, isInternal: true,
      since, summary: "Has the primary load the content of another member's ACL file.", syntax: 'GROUP USERS content',
      execute: (call) => (call.server.group === undefined ? call.fail(withoutGroup(call)) : loadUsers(call, call.bytes(2))),
    }),
  ],
});

async function change(call: DoorCall, carryOut: (own: Group) => Promise<string | undefined>): Promise<void> {
  const own = call.server.group;
  const refusal = own === undefined ? withoutGroup(call) : await carryOut(own);
  if (refusal === undefined) call.reply.ok();
  else call.fail(refusal);
}

/** A member takes part in its group only once its data is loaded. */
function withoutGroup({ server: { config, door } }: DoorCall): string {
  return door.loading && config.values.group.length > 0 ? loading : errors.noGroup;
}
