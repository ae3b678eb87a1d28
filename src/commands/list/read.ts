/** LLEN, LINDEX, LRANGE: reading a list. */
import { ValueType } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { replyElement, replyElements, value } from './elements.ts';
import { shardRow } from './family.ts';
import { weighIndexed } from './weights.ts';

export const llen = shardRow('llen', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '1.0.0', summary: 'Counts the elements of a list.', syntax: 'LLEN key',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.list);
    if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : call.keyspaceOf(1).lists.length(entry));
  },
});

export const lindex = shardRow('lindex', {
  arity: 3, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes, weigh: weighIndexed,
  since: '1.0.0', summary: 'Returns the element at an index of a list.', syntax: 'LINDEX key index',
  complexity: 'O(log N) with N the length of the list',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.list);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.nil();
    const index = call.int(2);
    if (Number.isNaN(index)) return call.fail(errors.notInteger);
    const { lists } = call.keyspaceOf(1);
    const length = lists.length(entry);
    const at = index < 0 ? index + length : index;
    if (!(at >= 0 && at < length)) return call.reply.nil();
    lists.seek(entry, at, lists.cursor);
    lists.cursor.read(value);
    replyElement(call.reply, value);
  },
});

export const lrange = shardRow('lrange', {
  arity: 4, flags: ['readonly'], keys: 'RO access',
  since: '1.0.0', summary: 'Returns the elements of a range of a list.', syntax: 'LRANGE key start stop',
  complexity: 'O(log N + M) with N the length of the list and M elements returned',
  extent: Extent.range,
  execute(call) {
    const [start, stop] = [call.int(2), call.int(3)];
    if (Number.isNaN(start) || Number.isNaN(stop)) return call.fail(errors.notInteger);
    const entry = findCollection(call, 1, ValueType.list);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.array(0);
    const { lists } = call.keyspaceOf(1);
    const length = lists.length(entry);
    const first = Math.max(0, start < 0 ? start + length : start);
    const last = Math.min(length - 1, stop < 0 ? stop + length : stop);
    if (first > last) return call.reply.array(0);
    lists.seek(entry, first, lists.cursor);
    replyElements(call.reply, lists.cursor, last - first + 1, true);
  },
});
