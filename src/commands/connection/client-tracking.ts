/** CLIENT TRACKING and its relatives: which keys a client is told of when they change, so that it can keep them in a cache of its own. */
import * as errors from '../../protocol/errors.ts';
import * as messageErrors from '../../protocol/message-errors.ts';
import type { TrackingMode } from '../../messages/tracking.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import type { ClientName } from '../call/doors.ts';
import { CommandOptions } from '../call/options.ts';
import { askOtherMembers, hasOtherMembers, isGroupId, sumOfReplies } from '../call/other-members.ts';

interface Asked {
  /** Who is to be told instead, and that client if this door has it. */
  target: ClientName | undefined;
  redirect: Client | undefined;
  isBroadcast: boolean;
  isOptIn: boolean;
  isOptOut: boolean;
  isNoLoop: boolean;
  readonly prefixes: string[];
}

const options = new CommandOptions<Asked, AnyDoorCall>()
  .on('redirect', 1, takeRedirect)
  .on('prefix', 1, (asked, call, i) => { asked.prefixes.push(call.latin1(i)); })
  .on('bcast', 0, (asked) => { asked.isBroadcast = true; })
  .on('optin', 0, (asked) => { asked.isOptIn = true; })
  .on('optout', 0, (asked) => { asked.isOptOut = true; })
  .on('noloop', 0, (asked) => { asked.isNoLoop = true; });

export function track(call: AnyDoorCall): Promise<void> | void {
  const asked: Asked = { target: undefined, redirect: undefined, isBroadcast: false, isOptIn: false, isOptOut: false, isNoLoop: false, prefixes: [] };
  if (!options.read(call, 3, asked)) return undefined;
  if (!/^(on|off)$/i.test(call.latin1(2))) return call.fail(errors.syntax);
  if (asked.target !== undefined && asked.redirect === undefined) return trackInOtherDoor(call, asked, asked.target);
  return void switchTracking(call, asked, call.server.tracking.door);
}

async function trackInOtherDoor(call: AnyDoorCall, asked: Asked, target: ClientName): Promise<void> {
  const { session, server: { doors } } = call;
  const door = await doorOf(call, target);
  const hasMoved = (session.modes.tracking?.door ?? door) !== door;
  const isHere = door === call.server.tracking.door;
  const isOn = await call.server.door.changeListening(() => {
    if (isHere) asked.redirect = call.server.door.sessions.byName(target);
    if (door >= 0 && !session.connection.isClosed && (!isHere || asked.redirect !== undefined)) return switchTracking(call, asked, door);
    call.fail(messageErrors.noRedirectTarget);
    return false;
  });
  const { tracking: mode } = session.modes;
  if (!isOn || isHere || mode === undefined) return;
  await doors.ask('takeGuest', { id: session.id, index: session.index, mode: { ...mode, redirect: undefined } }, target, hasMoved);
}

/** Resolves with the number of a client's door, or with -1. The client of another member is here once that has opened a link for it. */
async function doorOf(call: AnyDoorCall, target: ClientName): Promise<number> {
  const { doors } = call.server;
  if (mayBeElsewhere(call, target.id)) {
    const replies = await askOtherMembers(call, ['GROUP', 'BIND', String(target.id)].map((word) => Buffer.from(word)));
    // A link may still bear the name of a client that has gone.
    if (sumOfReplies(replies) === 0) return Math.max(...await doors.ask('claimTarget', { id: target.id, member: undefined, isOwn: true }));
  }
  return Math.max(...await doors.ask('claimTarget', target));
}

function mayBeElsewhere(call: AnyDoorCall, id: number): boolean {
  return hasOtherMembers(call) && isGroupId(id);
}

/** Answers the command. Returns whether it has turned tracking on, for which `door` keeps the keys. */
function switchTracking(call: AnyDoorCall, asked: Asked, door: number): boolean {
  const { session, server: { tracking } } = call;
  const word = call.latin1(2).toLowerCase();
  const refusal = word === 'off' ? undefined : refusalOf(asked, session.modes.tracking);
  if (refusal !== undefined || !tracking.hasRoomFor(asked.prefixes)) {
    call.fail(refusal ?? messageErrors.tooManyChannels);
    return false;
  }
  if (word === 'off') tracking.end(session);
  else {
    tracking.begin(session, {
      door,
      redirect: asked.redirect,
      redirectId: asked.target?.id ?? 0,
      isBroadcast: asked.isBroadcast,
      prefixes: asked.isBroadcast && asked.prefixes.length === 0 ? [''] : asked.prefixes,
      option: asked.isOptIn ? 'optin' : asked.isOptOut ? 'optout' : 'none',
      isNoLoop: asked.isNoLoop,
      isBroken: false,
    });
  }
  call.reply.ok();
  return word === 'on';
}

function takeRedirect(asked: Asked, call: AnyDoorCall, i: number): void {
  if (asked.target !== undefined) return call.fail(messageErrors.oneRedirect);
  const id = call.int(i);
  if (Number.isNaN(id)) return call.fail(errors.notInteger);
  const { door, doors } = call.server;
  // A client of another member of the group names clients by their ids there.
  asked.target = { id, member: call.session.who.relayed?.member };
  asked.redirect = door.sessions.byName({ ...asked.target, isOwn: mayBeElsewhere(call, id) });
  if (asked.redirect === undefined && doors.count === 1 && !mayBeElsewhere(call, id)) call.fail(messageErrors.noRedirectTarget);
}

function refusalOf({ isBroadcast, isOptIn, isOptOut, prefixes }: Asked, before: TrackingMode<unknown> | undefined): string | undefined {
  if (!isBroadcast && prefixes.length > 0) return messageErrors.prefixNeedsBroadcast;
  if (before !== undefined && before.isBroadcast !== isBroadcast) return messageErrors.broadcastSwitched;
  if (isBroadcast && (isOptIn || isOptOut)) return messageErrors.optionsWithBroadcast;
  if (isOptIn && isOptOut) return messageErrors.bothOptions;
  if ((isOptIn && before?.option === 'optout') || (isOptOut && before?.option === 'optin')) return messageErrors.optionsSwitched;
  return isBroadcast ? collisionOf(prefixes, before?.prefixes ?? []) : undefined;
}

/** Returns the text of an error if two prefixes overlap, since the client would be told twice of a key. */
function collisionOf(prefixes: readonly string[], existing: readonly string[]): string | undefined {
  // In the order of texts, all that begin with a prefix follow it.
  const overlapping = new Set<string>();
  let root: string | undefined;
  for (const text of [...prefixes, ...existing].toSorted()) {
    if (root !== undefined && text.startsWith(root)) overlapping.add(root).add(text);
    else root = text;
  }
  const at = prefixes.findIndex((text) => overlapping.has(text));
  if (at < 0) return undefined;
  const prefix = prefixes[at]!;
  const old = existing.find((other) => overlap(prefix, other));
  if (old !== undefined) return messageErrors.prefixExists(prefix, old);
  return messageErrors.prefixTwice(prefix, prefixes.slice(at + 1).find((next) => overlap(prefix, next))!);
}

function overlap(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}

/** Executes CLIENT CACHING, which holds for the next command. */
export function cacheNext(call: AnyDoorCall): void {
  const { tracking } = call.session.modes;
  const word = call.latin1(2).toLowerCase();
  if (tracking === undefined) return call.fail(errors.clientCachingWithoutTracking);
  if (word !== 'yes' && word !== 'no') return call.fail(errors.syntax);
  if (word === 'yes' && tracking.option !== 'optin') return call.fail(messageErrors.cachingYes);
  if (word === 'no' && tracking.option !== 'optout') return call.fail(messageErrors.cachingNo);
  call.session.modes.isCachingSwitched = true;
  call.reply.ok();
}

export function showRedirect({ reply, session }: AnyDoorCall): void {
  reply.integer(session.modes.tracking?.redirectId ?? -1);
}

export function showTracking({ reply, session: { modes: { tracking, isCachingSwitched } } }: AnyDoorCall): void {
  const flags = tracking === undefined ? ['off'] : [
    'on',
    ...(tracking.isBroadcast ? ['bcast'] : []),
    ...(tracking.option === 'optin' ? ['optin', ...(isCachingSwitched ? ['caching-yes'] : [])] : []),
    ...(tracking.option === 'optout' ? ['optout', ...(isCachingSwitched ? ['caching-no'] : [])] : []),
    ...(tracking.isNoLoop ? ['noloop'] : []),
    ...(tracking.isBroken ? ['broken_redirect'] : []),
  ];
  reply.map(3);
  reply.bulkString('flags');
  reply.set(flags.length);
  for (const flag of flags) reply.bulkString(flag);
  reply.bulkString('redirect');
  reply.integer(tracking?.redirectId ?? -1);
  reply.bulkString('prefixes');
  const prefixes = tracking?.prefixes ?? [];
  reply.array(prefixes.length);
  for (const prefix of prefixes) reply.bulkLatin1(prefix);
}
