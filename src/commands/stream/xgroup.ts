/** XGROUP: groups of consumers, made and unmade. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { consumerSeen } from '../../keyspace/streams/consumer-times.ts';
import { GroupWord, readLong64, writeLong64 } from '../../keyspace/streams/group-records.ts';
import { HeadWord } from '../../keyspace/streams/stream-head.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { onDisk, peekValue } from '../call/extent.ts';
import { handledElement } from '../call/weights.ts';
import { logVerbatim, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { oneKey } from '../table/key-specs.ts';
import { createStream } from './create-stream.ts';
import { logGroupId, logSeen } from './group-effects.ts';
import { isCharacter, readId, readIdOrEdge } from './stream-ids.ts';
import { xgroupHelp } from './stream-help.ts';
import { containerRow, helpRow, shardRow } from './family.ts';

const KEY_AT = 2;
const GROUP_AT = 3;
const ID_AT = 4;
const CONSUMER_AT = 4;
const FIRST_OPTION = 5;
const SETID_ARGC_MOST = 7;
const CREATE_ARGC_MOST = 8;
const DOLLAR = 0x24;
const UNKNOWN = -1n;
const names = { keyAt: KEY_AT, groupAt: GROUP_AT, consumerAt: CONSUMER_AT };

const id = new StreamId();

/** What CREATE and SETID ask for, besides the id. */
interface GroupSettings {
  entriesRead: bigint;
  makesStream: boolean;
}

const syntaxError = (call: Call): string => errors.subcommandSyntax(call.latin1(1), 'xgroup');
const setIdOptions = new CommandOptions<GroupSettings>({ unknown: syntaxError }).on('entriesread', 1, takeEntriesRead);
const createOptions = new CommandOptions<GroupSettings>({ unknown: syntaxError })
  .on('entriesread', 1, takeEntriesRead)
  .on('mkstream', 0, (settings) => { settings.makesStream = true; });

/** The stream and the group that a subcommand is about; 0 for what there is not. */
interface Subject {
  head: number;
  group: number;
}

const found: Subject = { head: 0, group: 0 };

export const xgroup = containerRow('xgroup', {
  since: '5.0.0', summary: 'Holds the commands about groups of consumers.', syntax: 'XGROUP', complexity: 'As of the subcommand',
  subcommands: [
    shardRow('create', {
      arity: -5, flags: ['write', 'denyoom'], keys: oneKey('RW insert', KEY_AT), weigh: weighLookUp,
      since: '5.0.0', summary: 'Makes a group of consumers.',
      syntax: 'XGROUP CREATE key group <id | $> [MKSTREAM] [ENTRIESREAD entries-read]',
      execute: create,
    }),
    shardRow('createconsumer', {
      arity: 5, flags: ['write', 'denyoom'], keys: oneKey('RW insert', KEY_AT), weigh: weighLookUp,
      since: '6.2.0', summary: 'Makes a consumer of a group.', syntax: 'XGROUP CREATECONSUMER key group consumer',
      execute: createConsumer,
    }),
    shardRow('delconsumer', {
      arity: 5, flags: ['write'], keys: oneKey('RW delete', KEY_AT), weigh: weighGroup,
      since: '5.0.0', summary: 'Removes a consumer and what is pending for it.', syntax: 'XGROUP DELCONSUMER key group consumer',
      execute: deleteConsumer,
    }),
    shardRow('destroy', {
      arity: 4, flags: ['write'], keys: oneKey('RW delete', KEY_AT), weigh: weighGroup,
      since: '5.0.0', summary: 'Removes a group of consumers.', syntax: 'XGROUP DESTROY key group',
      complexity: 'O(N) with N pending entries of the group',
      execute: destroy,
    }),
    helpRow('XGROUP', '5.0.0', xgroupHelp),
    shardRow('setid', {
      arity: -5, flags: ['write'], keys: oneKey('RW update', KEY_AT), weigh: weighLookUp,
      since: '5.0.0', summary: 'Sets the id behind which a group is given new entries.',
      syntax: 'XGROUP SETID key group <id | $> [ENTRIESREAD entries-read]',
      execute: setId,
    }),
  ],
});

/** Makes the row of a subcommand. Those that insert something need memory. */
function create(call: Call): void {
  const settings = { entriesRead: UNKNOWN, makesStream: false };
  if (!createOptions.read(call, FIRST_OPTION, settings)) return;
  const subject = lookUp(call, settings.makesStream, false);
  if (subject === undefined) return;
  if (call.argc > CREATE_ARGC_MOST) return call.fail(syntaxError(call));
  if (!readGroupId(call, subject.head, readId)) return;
  if (subject.group !== 0) return call.fail(streamErrors.groupBusy);
  limitEntriesRead(settings, call, subject.head);
  createGroup(call, subject.head, settings);
  call.changes++;
  logCreate(call, subject.head === 0, settings);
  call.reply.ok();
}

/** Makes the group, and its stream if there is none, or neither. */
function createGroup(call: Call, head: number, { entriesRead }: GroupSettings): void {
  const keyspace = call.keyspaceOf(KEY_AT);
  const { streams } = keyspace;
  const entry = head === 0 ? createStream(call, KEY_AT) : 0;
  try {
    const group = streams.groups.create(head || streams.headOf(entry), call.bytes, call.offset(GROUP_AT), call.length(GROUP_AT));
    id.store(streams.arena.i32, group * 2 + GroupWord.lastId);
    writeLong64(streams.arena.i32, group * 2 + GroupWord.entriesRead, entriesRead);
  } catch (error) {
    if (entry !== 0) keyspace.remove(call.db, call.slotOf(KEY_AT), entry);
    throw error;
  }
}

/** These subcommands look a group or a consumer up, and touch no entry. */
function weighLookUp(): number {
  return handledElement;
}

/** Bounds the removal of a group or of one of its consumers. */
function weighGroup(call: Call): number {
  const entry = peekValue(call, KEY_AT, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams } = call.keyspaceOf(KEY_AT);
  const group = streams.groups.find(streams.headOf(entry), call.bytes, call.offset(GROUP_AT), call.length(GROUP_AT));
  return group === 0 ? 0 : (streams.groups.pendingCount(group) + streams.groups.consumerCount(group)) * handledElement;
}

function setId(call: Call): void {
  const settings = { entriesRead: UNKNOWN, makesStream: false };
  if (!setIdOptions.read(call, FIRST_OPTION, settings)) return;
  const subject = lookUp(call, false, true);
  if (subject === undefined) return;
  if (call.argc > SETID_ARGC_MOST) return call.fail(syntaxError(call));
  if (!readGroupId(call, subject.head, readIdOrEdge)) return;
  limitEntriesRead(settings, call, subject.head);
  const { i32 } = call.keyspaceOf(KEY_AT).arena;
  id.store(i32, subject.group * 2 + GroupWord.lastId);
  writeLong64(i32, subject.group * 2 + GroupWord.entriesRead, settings.entriesRead);
  call.changes++;
  logGroupId(call, KEY_AT, GROUP_AT, subject.group, KeyEvent.xgroupSetId);
  call.reply.ok();
}

function destroy(call: Call): void {
  const subject = lookUp(call, false, false);
  if (subject === undefined) return;
  if (subject.group === 0) return call.reply.integer(0);
  call.keyspaceOf(KEY_AT).streams.groups.destroy(subject.head, subject.group);
  call.changes++;
  logVerbatim(call, 'XGROUP', KeyEvent.xgroupDestroy, KEY_AT);
  call.reply.integer(1);
}

function createConsumer(call: Call): void {
  const subject = lookUp(call, false, true);
  if (subject === undefined) return;
  const { groups } = call.keyspaceOf(KEY_AT).streams;
  const [offset, length] = [call.offset(CONSUMER_AT), call.length(CONSUMER_AT)];
  if (groups.findConsumer(subject.group, call.bytes, offset, length) !== 0) return call.reply.integer(0);
  const consumer = groups.createConsumer(subject.group, call.bytes, offset, length);
  call.changes++;
  logVerbatim(call, 'XGROUP', KeyEvent.xgroupCreateConsumer, KEY_AT);
  if (consumerSeen(call.keyspaceOf(KEY_AT).arena, consumer, call.nowMs)) logSeen(call, names);
  call.reply.integer(1);
}

function deleteConsumer(call: Call): void {
  const subject = lookUp(call, false, true);
  if (subject === undefined) return;
  const { groups } = call.keyspaceOf(KEY_AT).streams;
  const consumer = groups.findConsumer(subject.group, call.bytes, call.offset(CONSUMER_AT), call.length(CONSUMER_AT));
  if (consumer === 0) return call.reply.integer(0);
  const pending = groups.pendingCountOf(consumer);
  groups.removeConsumer(subject.group, consumer);
  call.changes++;
  logVerbatim(call, 'XGROUP', KeyEvent.xgroupDelConsumer, KEY_AT);
  call.reply.integer(pending);
}

function takeEntriesRead(settings: GroupSettings, call: Call, i: number): void {
  const entriesRead = call.int64(i);
  if (entriesRead === undefined) return call.fail(errors.notInteger);
  // A counter that has overflowed is replayed as it is.
  if (entriesRead < UNKNOWN && call.nowMs !== 0) return call.fail(streamErrors.entriesReadNegative);
  settings.entriesRead = entriesRead;
}

/** A group cannot have read more entries than were added. Effects are replayed as they are. */
function limitEntriesRead(settings: GroupSettings, call: Call, head: number): void {
  const added = head === 0 ? 0n : BigInt.asUintN(64, readLong64(call.keyspaceOf(KEY_AT).arena.i32, head * 2 + HeadWord.entriesAdded));
  if (settings.entriesRead > added && call.nowMs !== 0) settings.entriesRead = added;
}

/**
 * Finds the stream and the group. The key must be there unless it is to be made, and the group if it is needed: undefined after an
 * error.
 */
function lookUp(call: Call, makesStream: boolean, needsGroup: boolean): Subject | undefined {
  const entry = findCollectionForWrite(call, KEY_AT, ValueType.stream);
  if (entry === wrongTypeEntry) return undefined;
  found.head = found.group = 0;
  if (entry === 0) return makesStream ? found : refuse(call, streamErrors.groupNeedsKey);
  const { streams } = call.keyspaceOf(KEY_AT);
  const head = streams.headOf(entry);
  const group = streams.groups.find(head, call.bytes, call.offset(GROUP_AT), call.length(GROUP_AT));
  if (group === 0 && needsGroup) return refuse(call, streamErrors.noGroup(call.latin1(GROUP_AT), call.latin1(KEY_AT)));
  found.head = head;
  found.group = group;
  return found;
}

/** Sets `id` to the one the group is to go on from. */
function readGroupId(call: Call, head: number, read: typeof readId): boolean {
  if (!isCharacter(call, ID_AT, DOLLAR)) return read(call, ID_AT, id);
  if (head === 0) id.setZero();
  else id.load(call.keyspaceOf(KEY_AT).arena.i32, head * 2 + HeadWord.lastId);
  return true;
}

/** Leaves the effect of XGROUP CREATE, with the id that `$` stands for. */
function logCreate(call: Call, makesStream: boolean, { entriesRead }: GroupSettings): void {
  const { effects } = call;
  if (!effects.enabled) return;
  if (makesStream) noteChange(call, KEY_AT, KeyEvent.unnamed);
  noteChange(call, KEY_AT, KeyEvent.xgroupCreate);
  effects.command(call.db, 'XGROUP', 4 + (makesStream ? 1 : 0) + (entriesRead === UNKNOWN ? 0 : 2));
  effects.text('CREATE');
  for (const i of [KEY_AT, GROUP_AT]) effects.bytes(call.bytes, call.offset(i), call.length(i));
  effects.text(id.toString());
  if (makesStream) effects.text('MKSTREAM');
  if (entriesRead === UNKNOWN) return;
  effects.text('ENTRIESREAD');
  effects.text(String(entriesRead));
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
