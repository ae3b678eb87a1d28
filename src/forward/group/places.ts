/** Which commands a member of a group leaves to the primary, and what it has to know of those that change the connection. */
import { CommandFlag, type CommandRow } from '../../commands/table/command.ts';
import { flagsOf, fullNames, Place, placeOf, rows } from '../../commands/table/table.ts';
import { subscriptionChangeOf } from './remote-subscriptions.ts';
import type { Subscriptions } from '../../messages/subscriptions.ts';
import type { TrackingMode } from '../../messages/tracking.ts';
import type { Request } from '../../protocol/request.ts';

export const watchId = fullNames.indexOf('watch');
export const selectId = fullNames.indexOf('select');
export const sentinelId = fullNames.indexOf('sentinel');
export const trackingId = fullNames.indexOf('client|tracking');
export const prepareId = fullNames.indexOf('himport|prepare');
export const cachingId = fullNames.indexOf('client|caching');
const trackingIds = new Set([trackingId, ...['caching', 'getredir', 'trackinginfo'].map((word) => fullNames.indexOf(`client|${word}`))]);

/** The groups whose door commands are about the member or the connection. */
const ownGroups = new Set(['connection', 'server', 'cluster', 'transactions']);

/** The channels on which a Sentinel announces changes, and the patterns by which clients ask for them. */
const sentinelChannel = /^(?:switch-master|(?:[-+]|\[-\+\]|\[\+-\])(?:switch-master|[so]down|sentinel|reboot|(?:slave|replica)(?:-reconf-done)?))$/;

/** Holds 1 for each command that the primary executes. */
export const isForPrimary = Uint8Array.from(rows, (row, id) => Number(needsPrimary(row, id)));

/** Holds 1 for each of those for which a client is redirected if it wants that. As in Valkey, messages are not among them. */
export const isRedirected = Uint8Array.from(rows, (_, id) => Number(isForPrimary[id] === 1 && !has(id, CommandFlag.pubsub) && !trackingIds.has(id)));

/** Holds 1 for each command that a transaction can take along to the primary. */
export const travelsInTransaction = Uint8Array.from(rows, (row, id) => {
  if (isForPrimary[id] === 1) return Number(subscriptionChangeOf[id] === undefined);
  return Number('needsOnlySession' in row || (!has(id, CommandFlag.admin) && ['server', 'transactions'].includes(row.text.group)));
});

/** Holds 1 for each command that a replica answers from its own data after READONLY. Scripts are loaded on the primary alone. */
export const isReplicaRead = Uint8Array.from(fullNames, (name, id) => Number(has(id, CommandFlag.readonly) && !name.startsWith('eval')));

export const countsSubscribers = Uint8Array.from(fullNames, (name) => Number(name.startsWith('pubsub|')));

/** Whether a SUBSCRIBE or one of its kind names only channels of Sentinel, for which each member speaks itself. */
export function namesSentinelChannels(request: Request): boolean {
  for (let i = 1; i < request.argc; i++) if (request.length(i) > 32 || !sentinelChannel.test(request.text(i))) return false;
  return true;
}

export function hearsOnlySentinel({ channels, patterns, shardChannels }: Subscriptions): boolean {
  return [...channels, ...patterns, ...shardChannels].every((name) => sentinelChannel.test(name));
}

/** Returns how a client's keys are tracked once the primary has accepted a CLIENT TRACKING; undefined if they are not. */
export function trackingModeOf(request: Request, before: TrackingMode<unknown> | undefined): TrackingMode<never> | undefined {
  const words = new Set<string>();
  const prefixes = new Set<string>();
  let redirectId = 0;
  for (let i = 2; i < request.argc; i++) {
    const word = request.text(i).toLowerCase();
    words.add(word);
    if (word === 'redirect' && ++i < request.argc) redirectId = Number(request.text(i));
    if (word === 'prefix' && ++i < request.argc) prefixes.add(request.text(i));
  }
  if (words.has('bcast') && prefixes.size === 0) prefixes.add('');
  return words.has('off') ? undefined : {
    door: -1, redirect: undefined, redirectId, isBroadcast: words.has('bcast'), prefixes: [...new Set([...before?.prefixes ?? [], ...prefixes])],
    option: words.has('optin') ? 'optin' : words.has('optout') ? 'optout' : 'none', isNoLoop: words.has('noloop'), isBroken: false,
  };
}

/** Returns the command that turns such tracking on. */
export function trackingWords({ redirectId, isBroadcast, prefixes, option, isNoLoop }: TrackingMode<unknown>): Buffer[] {
  return [
    'CLIENT', 'TRACKING', 'on', ...(redirectId === 0 ? [] : ['REDIRECT', String(redirectId)]), ...(isBroadcast ? ['BCAST'] : []),
    ...prefixes.flatMap((prefix) => ['PREFIX', prefix]), ...(option === 'none' ? [] : [option]), ...(isNoLoop ? ['NOLOOP'] : []),
  ].map((word) => Buffer.from(word, 'latin1'));
}

function needsPrimary(row: CommandRow, id: number): boolean {
  if (placeOf[id] === Place.container) return false;
  if (has(id, CommandFlag.write | CommandFlag.blocking) || trackingIds.has(id)) return true;
  // DEBUG DIGEST and its kind are about the member's own data, and SCRIPT KILL looks for the script here first.
  if (has(id, CommandFlag.admin) || row.tips?.includes('response_policy:one_succeeded') === true) return false;
  return placeOf[id] !== Place.door || !ownGroups.has(row.text.group);
}

function has(id: number, flags: number): boolean {
  return (flagsOf[id]! & flags) !== 0;
}
