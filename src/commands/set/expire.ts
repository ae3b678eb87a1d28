/** SEXPIRE, SPEXPIRE, SEXPIREAT, SPEXPIREAT, SPERSIST and what tells these times. They are to members of sets what HEXPIRE is to fields. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { memberErrors, numMembersNotPositive } from '../../protocol/member-errors.ts';
import type { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { ExpiryChange } from '../hash/expire.ts';
import { FieldBlock } from '../hash/field-block.ts';
import { readFieldTime } from '../hash/field-time.ts';
import { beginEffect, noteChange, removeEmptied } from '../log-change.ts';
import type { ShardCommand } from '../table/command.ts';
import { shardRow } from './family.ts';
import { findForRemoval, readMember } from './members.ts';

const noMember = -2;
const noExpiry = -1;
const notMet = 0;
const isSet = 1;
const isRemoved = 2;

const member = new ListpackValue();
const inHand = new ExpiryChange(new FieldBlock(1, numMembersNotPositive, memberErrors), 'members', memberErrors.absent);

export const sexpire = expireRow('sexpire', 'seconds from now', 'seconds', 1000, true);
export const spexpire = expireRow('spexpire', 'milliseconds from now', 'milliseconds', 1, true);
export const sexpireat = expireRow('sexpireat', 'a time in seconds', 'unix-time-seconds', 1000, false);
export const spexpireat = expireRow('spexpireat', 'a time in milliseconds', 'unix-time-milliseconds', 1, false);

export const sttl = ttlRow('sttl', 'in how many seconds members expire', 1000, true);
export const spttl = ttlRow('spttl', 'in how many milliseconds members expire', 1, true);
export const sexpiretime = ttlRow('sexpiretime', 'when members expire, in seconds since 1970', 1000, false);
export const spexpiretime = ttlRow('spexpiretime', 'when members expire, in milliseconds since 1970', 1, false);

export const spersist = shardRow('spersist', {
  arity: -5, flags: ['write', 'fast'], keys: 'RW update',
  since: '8.12.0', summary: 'Removes the expiry of members of a set.', syntax: 'SPERSIST key MEMBERS nummembers member [member ...]',
  complexity: 'O(N) with N members',
  execute(call) {
    const entry = findForRemoval(call, 1);
    if (entry === wrongTypeEntry || !inHand.block.readLast(call, 2)) return;
    inHand.atMs = 0;
    changeEach(call, entry, persistMember);
  },
});

function expireRow(name: string, what: string, unit: string, unitMs: number, isRelative: boolean): ShardCommand {
  return shardRow(name, {
    arity: -6, flags: ['write', 'fast'], keys: 'RW update',
    since: '8.12.0', summary: `Sets the expiry of members of a set to ${what}.`,
    syntax: `${name.toUpperCase()} key ${unit} [NX | XX | GT | LT] MEMBERS nummembers member [member ...]`, complexity: 'O(N) with N members',
    execute(call) {
      const entry = findForRemoval(call, 1);
      if (entry === wrongTypeEntry) return;
      inHand.atMs = readFieldTime(call, 2, unitMs, isRelative ? call.countedFromMs : 0, name);
      if (!call.failed && inHand.read(call)) changeEach(call, entry, expireMember);
    },
  });
}

function ttlRow(name: string, what: string, unitMs: number, isRelative: boolean): ShardCommand {
  return shardRow(name, {
    arity: -5, flags: ['readonly', 'fast'], keys: 'RO access',
    since: '8.12.0', summary: `Tells ${what}.`, syntax: `${name.toUpperCase()} key MEMBERS nummembers member [member ...]`,
    complexity: 'O(N) with N members',
    tips: isRelative ? ['nondeterministic_output'] : [],
    execute(call) {
      const entry = findCollection(call, 1, ValueType.set);
      const { block } = inHand;
      if (entry === wrongTypeEntry || !block.readLast(call, 2)) return;
      call.reply.array(block.count);
      for (let i = block.first; i < call.argc; i++) call.reply.integer(timeOf(call, entry, i, unitMs, isRelative ? call.nowMs : 0));
    },
  });
}

/** Seconds are rounded up. */
function timeOf(call: Call, entry: number, i: number, unitMs: number, fromMs: number): number {
  const { sets } = call.keyspaceOf(1);
  if (entry === 0 || !sets.hasLive(entry, readMember(call, i, member), call.nowMs)) return noMember;
  const atMs = sets.expiryOf(entry, member);
  return atMs === 0 ? noExpiry : Math.ceil((atMs - fromMs) / unitMs);
}

/** Changes each member of the block, answers with what `changeOne` says, and leaves the effect. */
function changeEach(call: Call, entry: number, changeOne: typeof expireMember): void {
  const { block: { first, count, end }, changed, atMs } = inHand;
  if (entry !== 0) assureRoomForExpiries(call, entry, count);
  changed.clear();
  call.reply.array(count);
  for (let i = first; i < end; i++) call.reply.integer(changeOne(call, entry, i));
  if (changed.length > 0) logExpiryChanges(call, entry, changed, atMs);
}

function expireMember(call: Call, entry: number, i: number): number {
  const { sets } = call.keyspaceOf(1);
  if (entry === 0 || !sets.has(entry, readMember(call, i, member))) return noMember;
  if (!inHand.mayReplace(sets.expiryOf(entry, member))) return notMet;
  inHand.changed.push(i);
  if (inHand.atMs <= call.nowMs) {
    sets.remove(entry, member);
    return isRemoved;
  }
  sets.setExpiry(entry, member, inHand.atMs);
  return isSet;
}

function persistMember(call: Call, entry: number, i: number): number {
  const { sets } = call.keyspaceOf(1);
  if (entry === 0 || !sets.has(entry, readMember(call, i, member))) return noMember;
  if (sets.expiryOf(entry, member) === 0) return noExpiry;
  sets.setExpiry(entry, member, 0);
  inHand.changed.push(i);
  return isSet;
}

/** More than a member takes among those that expire, and what a set takes anew as it becomes one whose members do. */
const expiryBytesMax = 256;
const leastBytes = 2 ** 20;

/** Throws ArenaFullError unless `count` members can be given an expiry, so that either all are or none. */
export function assureRoomForExpiries(call: Call, entry: number, count: number): void {
  const keyspace = call.keyspaceOf(1);
  const { sets } = keyspace;
  keyspace.assureRoom(leastBytes + count * expiryBytesMax + (sets.hasExpiries(entry) ? 0 : sets.length(entry) * 64 + sets.usedBytes(entry) * 2));
}

/** Leaves the effect of members having been given a time, 0 for none, or removed if it has come, and settles the key. */
export function logExpiryChanges(call: Call, entry: number, members: AddressList, atMs: number): void {
  const isRemoval = atMs !== 0 && atMs <= call.nowMs;
  noteChange(call, 1, isRemoval ? KeyEvent.srem : atMs === 0 ? KeyEvent.spersist : KeyEvent.sexpire);
  tellMembers(call, members);
  if (isRemoval) {
    beginEffect(call, 1, 'SREM', 1 + members.length);
  } else {
    beginEffect(call, 1, atMs === 0 ? 'SPERSIST' : 'SPEXPIREAT', members.length + (atMs === 0 ? 3 : 4));
    if (atMs !== 0) call.effects.integer(atMs);
    call.effects.text('MEMBERS');
    call.effects.integer(members.length);
  }
  for (let at = 0; at < members.length; at++) call.effects.bytes(call.bytes, call.offset(members.at(at)), call.length(members.at(at)));
  removeEmptied(call, 1, entry);
  call.changes += members.length;
}

/** Names the members that the last event is about to subscribers who want to know them. */
export function tellMembers(call: Call, members: AddressList): void {
  const { news } = call;
  if (news?.takesFields !== true) return;
  for (let at = 0; at < members.length; at++) news.field(call.bytes, call.offset(members.at(at)), call.length(members.at(at)));
}
