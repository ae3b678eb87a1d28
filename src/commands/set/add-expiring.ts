/** SADDEX: adds members with one expiry, on conditions about them. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { invalidMemberCount, memberConditionConflict, memberErrors } from '../../protocol/member-errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { createCollection, findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { CommandOptions } from '../call/options.ts';
import { FieldBlock } from '../hash/field-block.ts';
import { readFieldTime } from '../hash/field-time.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { assureRoomForExpiries, logExpiryChanges, tellMembers } from './expire.ts';
import { shardRow } from './family.ts';
import { inBatch, readMember } from './members.ts';

/** What a call asks for. */
class Request {
  readonly block = new FieldBlock(1, invalidMemberCount, { ...memberErrors, incomplete: errors.wrongArityAtAll });
  /** The time that is given, in milliseconds since 1970; -1 without one. */
  atMs = -1;
  keepsExpiries = false;
  /** Whether all members have to be there (true) or none (false). */
  wantsMembers: boolean | undefined;

  takeTime(call: Call, i: number, unitMs: number, fromMs: number): number {
    if (this.atMs !== -1 || this.keepsExpiries) call.fail(errors.keepTtlConflict);
    else if (i === call.argc) call.fail(errors.expireMissing);
    else this.atMs = readFieldTime(call, i, unitMs, fromMs, 'saddex');
    return i;
  }

  takeCondition(call: Call, wantsMembers: boolean): void {
    if (this.wantsMembers !== undefined) call.fail(memberConditionConflict);
    this.wantsMembers = wantsMembers;
  }
}

const inHand = new Request();
const member = new ListpackValue();
const members = new AddressList();
const options = new CommandOptions<Request>({ unknown: (call, i) => errors.unknownArgument(call.latin1(i)) })
  .on('members', 0, ({ block }, call, i) => block.read(call, i))
  .on('ex', 0, (request, call, i) => request.takeTime(call, i + 1, 1000, call.countedFromMs))
  .on('px', 0, (request, call, i) => request.takeTime(call, i + 1, 1, call.countedFromMs))
  .on('exat', 0, (request, call, i) => request.takeTime(call, i + 1, 1000, 0))
  .on('pxat', 0, (request, call, i) => request.takeTime(call, i + 1, 1, 0))
  .on('keepttl', 0, (request, call) => {
    if (request.atMs !== -1 || request.keepsExpiries) call.fail(errors.keepTtlConflict);
    request.keepsExpiries = true;
  })
  .on('mnx', 0, (request, call) => request.takeCondition(call, false))
  .on('mxx', 0, (request, call) => request.takeCondition(call, true));

export const saddex = shardRow('saddex', {
  arity: -5, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '8.12.0', summary: 'Adds members to a set and sets their expiry.',
  syntax: 'SADDEX key [MNX | MXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL] ' +
    'MEMBERS nummembers member [member ...]',
  complexity: 'O(N) with N members',
  execute(call) {
    if (!read(call, inHand)) return;
    const entry = findCollectionForWrite(call, 1, ValueType.set);
    if (entry === wrongTypeEntry) return;
    if (!inBatch(call, entry, isMet, inHand.block.count)) return call.reply.integer(0);
    if (inHand.atMs !== -1 && inHand.atMs <= call.nowMs) removeAll(call, entry, inHand);
    else addAll(call, entry, inHand);
    call.reply.integer(1);
  },
});

function read(call: Call, request: Request): boolean {
  request.block.first = 0;
  request.atMs = -1;
  request.keepsExpiries = false;
  request.wantsMembers = undefined;
  if (!options.read(call, 2, request)) return false;
  if (request.block.first === 0) call.fail(memberErrors.absent);
  return !call.failed;
}

function isMet(call: Call, entry: number): boolean {
  const { block, wantsMembers } = inHand;
  if (wantsMembers === undefined) return true;
  const { sets } = call.keyspaceOf(1);
  for (let i = block.first; i < block.end; i++) {
    if ((entry !== 0 && sets.has(entry, readMember(call, i, member))) !== wantsMembers) return false;
  }
  return true;
}

/** Members whose time has come when they are added are only removed. */
function removeAll(call: Call, entry: number, { block, atMs }: Request): void {
  members.clear();
  if (entry !== 0) inBatch(call, entry, removeEach, block.count);
  if (members.length > 0) logExpiryChanges(call, entry, members, atMs);
}

function removeEach(call: Call, entry: number): void {
  const { sets } = call.keyspaceOf(1);
  const { first, end } = inHand.block;
  for (let i = first; i < end; i++) if (sets.remove(entry, readMember(call, i, member))) members.push(i);
}

function addAll(call: Call, found: number, { block }: Request): void {
  const keyspace = call.keyspaceOf(1);
  if (found !== 0) assureRoomForExpiries(call, found, block.count);
  const entry = found === 0 ? createCollection(call, 1, ValueType.set) : found;
  inBatch(call, entry, addEach, block.count);
  keyspace.settleExpiries(call.db, call.slotOf(1), entry);
  log(call, inHand);
  call.changes += block.count;
}

function addEach(call: Call, entry: number): void {
  const { sets } = call.keyspaceOf(1);
  const { block, atMs, keepsExpiries } = inHand;
  members.clear();
  for (let i = block.first; i < block.end; i++) {
    const isNew = sets.add(entry, readMember(call, i, member));
    if (atMs !== -1 || !(isNew || keepsExpiries)) sets.setExpiry(entry, member, Math.max(atMs, 0));
    members.push(i);
  }
}

/** Leaves the command as the effect, with the time at which the members expire. */
function log(call: Call, { block, atMs, keepsExpiries }: Request): void {
  noteChange(call, 1, KeyEvent.sadd);
  tellMembers(call, members);
  if (atMs !== -1) {
    noteChange(call, 1, KeyEvent.sexpire);
    tellMembers(call, members);
  }
  const { effects } = call;
  beginEffect(call, 1, 'SADDEX', block.count + 3 + (atMs === -1 ? 0 : 2) + (keepsExpiries ? 1 : 0));
  if (atMs !== -1) {
    effects.text('PXAT');
    effects.integer(atMs);
  }
  if (keepsExpiries) effects.text('KEEPTTL');
  effects.text('MEMBERS');
  effects.integer(block.count);
  for (let i = block.first; i < block.end; i++) effects.bytes(call.bytes, call.offset(i), call.length(i));
}
