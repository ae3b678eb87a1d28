/** Bounds on the work of those commands of streams that options or the stream can make long (`weigh` of their rows). */
import { ValueType } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { copiedBytesPerElement, onDisk, peekValue, removedElement } from '../call/extent.ts';
import { elementsOfValue } from '../call/weights.ts';
import { isCharacter, parseId } from './stream-ids.ts';

const [maxlenWord, minidWord, countWord] = [wordBytes('maxlen'), wordBytes('minid'), wordBytes('count')];
const [delrefWord, ackedWord, idleWord] = [wordBytes('delref'), wordBytes('acked'), wordBytes('idle')];
const [claimWord, groupWord, streamsWord] = [wordBytes('claim'), wordBytes('group'), wordBytes('streams')];
const [star, tilde, equals, dollar, greater] = [0x2a, 0x7e, 0x3d, 0x24, 0x3e];
/** What an entry counts as that is returned, and may become pending. */
const elementsOfEntry = 64;
/** Entries go with their whole node, so several count as one element. */
const entriesPerElement = 4;
const minId = new StreamId();

/** Bounds XADD by what it may trim. A field that is spelled like an option only makes the bound larger. */
export function weighAdd(call: Call): number {
  let excess = 0;
  let asksGroups = false;
  for (let i = 2; i < call.argc - 3 && !(i === 2 && isCharacter(call, i, star)); i++) {
    if (call.is(i, maxlenWord) || call.is(i, minidWord)) excess = Math.max(excess, excessOf(call, i));
    else asksGroups ||= call.is(i, delrefWord) || call.is(i, ackedWord);
  }
  return asksGroups && excess > 0 ? excess * elementsOfGroups(call) : Math.ceil(excess / entriesPerElement);
}

/** Bounds XDELEX and XACKDEL, which may ask each group about each id. */
export function weighRemoval(call: Call): number {
  return call.argc * elementsOfGroups(call);
}

/** Bounds XAUTOCLAIM, which looks at `attemptsPerEntry` pending entries for each that it may return. */
export function weighClaim(call: Call, defaultCount: number, attemptsPerEntry: number): number {
  let count = 0;
  for (let i = 6; i < call.argc - 1; i++) if (call.is(i, countWord) && call.int(i + 1) > count) count = call.int(i + 1);
  const largestBytes = call.keyspaceOf(1).arena.largestElementBytes;
  return (count || defaultCount) * (attemptsPerEntry * removedElement + largestBytes / copiedBytesPerElement);
}

/** Bounds XREAD and XREADGROUP by their COUNT, or else by the lengths of their streams. CLAIM may have to sort all pending entries first. */
export function weighRead(call: Call): number {
  let count = Infinity;
  let isGroup = false;
  let at = 1;
  for (; at < call.argc - 1 && !call.is(at, streamsWord); at++) {
    if (call.is(at, claimWord)) return Infinity;
    if (call.is(at, countWord)) count = call.int(at + 1) > 0 ? call.int(at + 1) : Infinity;
    if (!call.is(at, groupWord)) continue;
    isGroup = true;
    at += 2;
  }
  const keyCount = (call.argc - at - 1) >> 1;
  let elements = 0;
  for (let key = at + 1; key <= at + keyCount; key++) {
    // More entries may be pending than the stream still has.
    if (isGroup && !isCharacter(call, key + keyCount, greater)) elements += count * removedElement;
    if (!isCharacter(call, key + keyCount, dollar)) elements += elementsOfEntries(call, key, count);
  }
  return elements;
}

/** Bounds XRANGE and XREVRANGE. */
export function weighRange(call: Call): number {
  return elementsOfEntries(call, 1, call.argc === 6 && call.int(5) >= 0 ? call.int(5) : Infinity);
}

/** Bounds XPENDING. The summary goes through the group's consumers, and IDLE may go through all pending entries. */
export function weighPending(call: Call): number {
  const group = peekGroup(call, 1);
  if (group === 0 || group === onDisk) return group === 0 ? 0 : Infinity;
  const { groups } = call.keyspaceOf(1).streams;
  if (call.argc < 6) return elementsOfRecords(call, 1, groups.consumerCount(group));
  const pendingCount = groups.pendingCount(group);
  const hasIdle = call.argc >= 8 && call.is(3, idleWord);
  const count = Math.max(0, call.int(hasIdle ? 7 : 5) || 0);
  return (hasIdle ? pendingCount : 0) + elementsOfRecords(call, 1, Math.min(count, pendingCount));
}

/** Bounds XINFO CONSUMERS. */
export function weighConsumers(call: Call): number {
  const group = peekGroup(call, 2);
  if (group === 0 || group === onDisk) return group === 0 ? 0 : Infinity;
  return elementsOfRecords(call, 2, call.keyspaceOf(2).streams.groups.consumerCount(group));
}

/** Bounds XINFO GROUPS. */
export function weighGroups(call: Call): number {
  const entry = peekValue(call, 2, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams } = call.keyspaceOf(2);
  return elementsOfRecords(call, 2, streams.groups.count(streams.headOf(entry)));
}

/** Bounds XINFO STREAM. It returns two entries, unless it is FULL or has to go through the stream's producers. */
export function weighStream(call: Call): number {
  const entry = peekValue(call, 2, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams } = call.keyspaceOf(2);
  const isShort = call.argc === 3 && streams.producers.stateOf(streams.headOf(entry)) === 0;
  return elementsOfRecords(call, 2, 2) + (isShort ? 0 : elementsOfValue(call, 2, Infinity));
}

/** Bounds XCFGSET, which forgets all that the stream's producers have sent. */
export function weighSettings(call: Call): number {
  const entry = peekValue(call, 1, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams } = call.keyspaceOf(1);
  return streams.producers.blockCount(streams.headOf(entry)) === 0 ? 0 : Infinity;
}

/** Returns the group that is named behind key argument `key`; else 0 or `onDisk`. */
function peekGroup(call: Call, key: number): number {
  const entry = peekValue(call, key, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry;
  const { streams } = call.keyspaceOf(key);
  return streams.groups.find(streams.headOf(entry), call.bytes, call.offset(key + 1), call.length(key + 1));
}

/** Returns what it takes to tell of `count` groups, consumers or pending entries, each with a name of any length. */
function elementsOfRecords(call: Call, key: number, count: number): number {
  const { largestElementBytes, largestFlatBytes } = call.keyspaceOf(key).arena;
  return count * (elementsOfEntry + Math.max(largestElementBytes, largestFlatBytes) / copiedBytesPerElement);
}

function elementsOfEntries(call: Call, key: number, count: number): number {
  const entry = peekValue(call, key, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams, arena } = call.keyspaceOf(key);
  return Math.min(count, streams.length(entry)) * (elementsOfEntry + arena.largestElementBytes / copiedBytesPerElement);
}

/** Returns about how many entries lie before the threshold behind argument `i`. */
function excessOf(call: Call, i: number): number {
  const entry = peekValue(call, 1, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams, limits } = call.keyspaceOf(1);
  const at = isCharacter(call, i + 1, tilde) || isCharacter(call, i + 1, equals) ? i + 2 : i + 1;
  const length = streams.length(entry);
  if (call.is(i, maxlenWord)) return call.int(at) >= 0 ? length - call.int(at) : 0;
  if (!parseId(call, at, minId)) return 0;
  return Math.min(length, streams.nodeCountUpTo(streams.headOf(entry), minId) * (limits.streamNodeMaxEntries || length) || 0);
}

/** Returns what it takes to remove an entry and to ask all groups about it. */
function elementsOfGroups(call: Call): number {
  const entry = peekValue(call, 1, ValueType.stream);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const { streams } = call.keyspaceOf(1);
  return removedElement * (1 + streams.groups.count(streams.headOf(entry)));
}
