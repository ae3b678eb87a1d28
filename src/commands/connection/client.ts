/** CLIENT and its subcommands. */
import type { FlagName } from '../table/command.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { actAs } from './auth.ts';
import { clientHelp } from './client-help.ts';
import { info, kill, list } from './client-list.ts';
import { addCapabilities, importSource, noEvict, noTouch, pause, setInfo, setReplies, unblock, unpause } from './client-modes.ts';
import { importGuard } from './client-import-guard.ts';
import { setName } from './client-name.ts';
import { relay } from './client-relay.ts';
import { cacheNext, showRedirect, showTracking, track } from './client-tracking.ts';
import { anyDoorRow, clientRow, containerRow, doorRow, helpRow } from './family.ts';

const own: readonly FlagName[] = ['noscript', 'loading', 'stale'];
const admin: readonly FlagName[] = ['admin', 'noscript', 'loading', 'stale'];
const perClient = 'O(N) with N connections';

export const client = containerRow('client', {
  since: '2.4.0', summary: 'Holds the commands about connections.', syntax: 'CLIENT', complexity: 'As of the subcommand',
  subcommands: [
    anyDoorRow('act-as', {
      arity: 4, flags: [...admin, 'no_multi'],
      since: '9.0.0', summary: 'Has a node that forwards scripts take on the rights of its client.', syntax: 'CLIENT ACT-AS username rules',
      isInternal: true,
      execute: actAs,
    }),
    clientRow('caching', {
      arity: 3, flags: own, needsOnlySession: true, isImmediate: true,
      since: '6.0.0', summary: 'Tells whether the keys of the next command are tracked.', syntax: 'CLIENT CACHING <YES | NO>',
      execute: cacheNext,
    }),
    clientRow('capa', {
      arity: -3, flags: [...own, 'allow_busy'],
      since: '8.0.0', summary: 'Tells what the client can do.', syntax: 'CLIENT CAPA capability [capability ...]',
      execute: addCapabilities,
    }),
    clientRow('getname', {
      arity: 2, flags: own, changesNothing: true,
      since: '2.6.9', summary: 'Tells the name of the connection.', syntax: 'CLIENT GETNAME',
      execute: getName,
    }),
    clientRow('getredir', {
      arity: 2, flags: own, changesNothing: true,
      since: '6.0.0', summary: 'Tells which client gets the invalidation messages.', syntax: 'CLIENT GETREDIR',
      execute: showRedirect,
    }),
    helpRow('CLIENT', '5.0.0', clientHelp),
    clientRow('id', {
      arity: 2, flags: own, changesNothing: true,
      since: '5.0.0', summary: 'Tells the id of the connection.', syntax: 'CLIENT ID',
      execute: (call) => call.reply.integer(call.session.id),
    }),
    anyDoorRow('import-guard', {
      arity: -3, flags: [...own, 'no_multi'],
      since: '9.0.0', summary: 'Keeps an import from overwriting what clients write.',
      syntax: 'CLIENT IMPORT-GUARD <ON | <ARM | CHECK | CLAIM | RESUME> index [index ...]>',
      isInternal: true,
      execute: importGuard,
    }),
    clientRow('import-source', {
      arity: 3, flags: own,
      since: '8.1.0', summary: 'Tells whether the connection imports data.', syntax: 'CLIENT IMPORT-SOURCE <ON | OFF>',
      execute: importSource,
    }),
    clientRow('info', {
      arity: 2, flags: own,
      since: '6.2.0', summary: 'Shows the connection as CLIENT LIST does.', syntax: 'CLIENT INFO',
      tips: ['nondeterministic_output'],
      execute: info,
    }),
    clientRow('kill', {
      arity: -3, flags: admin,
      since: '2.4.0', summary: 'Closes connections.',
      syntax: 'CLIENT KILL <ip:port | <[ID client-id] | [TYPE NORMAL | MASTER | SLAVE | REPLICA | PUBSUB] | [USER username] | [ADDR ip:port] | [LADDR ip:port] | [SKIPME YES | NO] | [MAXAGE maxage]> [[ID client-id] [TYPE NORMAL | MASTER | SLAVE | REPLICA | PUBSUB] [USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME YES | NO] [MAXAGE maxage] ...]>',
      complexity: perClient,
      execute: kill,
    }),
    clientRow('list', {
      arity: -2, flags: admin,
      since: '2.4.0', summary: 'Lists connections.',
      syntax: 'CLIENT LIST [TYPE NORMAL | MASTER | REPLICA | PUBSUB] [ID client-id [client-id ...]]', complexity: perClient,
      tips: ['nondeterministic_output'],
      execute: list,
    }),
    clientRow('no-evict', {
      arity: 3, flags: admin,
      since: '7.0.0', summary: 'Keeps the connection when others are closed to save memory.', syntax: 'CLIENT NO-EVICT <ON | OFF>',
      execute: noEvict,
    }),
    clientRow('no-touch', {
      arity: 3, flags: own,
      since: '7.2.0', summary: 'Leaves the access times of keys alone.', syntax: 'CLIENT NO-TOUCH <ON | OFF>',
      execute: noTouch,
    }),
    doorRow('pause', {
      arity: -3, flags: admin,
      since: '3.0.0', summary: 'Holds commands back for a time.', syntax: 'CLIENT PAUSE timeout [WRITE | ALL]',
      execute: pause,
    }),
    anyDoorRow('relay', {
      arity: -10, flags: [...admin, 'no_multi', 'no_auth', 'allow_busy'],
      since: '9.0.0', summary: 'Has a connection between members of a group stand for a client.',
      syntax: 'CLIENT RELAY member client-id username connection-name index protover no-touch keeps-watch ' +
        '[address resumes [revision]]',
      isInternal: true, inSubscription: true,
      execute: relay,
    }),
    clientRow('reply', {
      arity: 3, flags: own,
      since: '3.2.0', summary: 'Tells whether replies are sent.', syntax: 'CLIENT REPLY <ON | OFF | SKIP>',
      execute: setReplies,
    }),
    clientRow('setinfo', {
      arity: 4, flags: own,
      since: '7.2.0', summary: 'Names the library of the client.', syntax: 'CLIENT SETINFO <LIB-NAME libname | LIB-VER libver>',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: setInfo,
    }),
    clientRow('setname', {
      arity: 3, flags: own,
      since: '2.6.9', summary: 'Names the connection.', syntax: 'CLIENT SETNAME connection-name',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute(call) { if (setName(call, 2)) call.reply.ok(); },
    }),
    // In a transaction the commands before it are executed first, since their changes are told by the rules that held for them.
    anyDoorRow('tracking', {
      arity: -3, flags: own,
      since: '6.0.0', summary: 'Has the client told when keys change that it keeps in a cache.',
      syntax: 'CLIENT TRACKING <ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]',
      complexity: 'O(1). Some options may introduce additional complexity.',
      listening: 'begins',
      execute: track,
    }),
    clientRow('trackinginfo', {
      arity: 2, flags: own,
      since: '6.2.0', summary: 'Tells how keys are tracked for the connection.', syntax: 'CLIENT TRACKINGINFO',
      execute: showTracking,
    }),
    anyDoorRow('unblock', {
      arity: -3, flags: admin,
      since: '5.0.0', summary: 'Ends the waiting of a blocked connection.', syntax: 'CLIENT UNBLOCK client-id [TIMEOUT | ERROR]',
      complexity: 'O(log N) with N connections',
      execute: unblock,
    }),
    doorRow('unpause', {
      arity: 2, flags: admin,
      since: '6.2.0', summary: 'Ends a pause.', syntax: 'CLIENT UNPAUSE', complexity: 'O(N) with N connections that wait',
      execute: unpause,
    }),
  ],
});

function getName({ session, reply }: AnyDoorCall): void {
  if (session.who.name === '') reply.nil();
  else reply.bulkLatin1(session.who.name);
}
