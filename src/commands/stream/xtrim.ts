/** XTRIM: takes entries away from the beginning of a stream. */
import { ValueType } from '../../keyspace/entry.ts';
import { assureRoomToTrim, trimStream } from '../../keyspace/streams/stream-trim.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { CommandOptions } from '../call/options.ts';
import { logTrim } from './trim-effect.ts';
import { TrimOptions } from './trim-options.ts';
import { shardRow } from './family.ts';

const FIRST_OPTION = 2;
const options = new CommandOptions();
const trim = new TrimOptions(options);

export const xtrim = shardRow('xtrim', {
  arity: -4, flags: ['write'], keys: 'RW delete',
  since: '5.0.0', summary: 'Removes entries from the beginning of a stream.',
  syntax: 'XTRIM key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED]',
  complexity: 'O(N) with N entries that go', extent: Extent.excess,
  tips: ['nondeterministic_output'],
  execute(call) {
    trim.forget();
    if (!options.read(call, FIRST_OPTION) || !trim.settle(call, call.keyspaceOf(1).limits, true)) return;
    const entry = findCollectionForWrite(call, 1, ValueType.stream);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.integer(0);
    const { streams } = call.keyspaceOf(1);
    assureRoomToTrim(streams, streams.headOf(entry), trim.trimming);
    const removed = trimStream(streams, streams.headOf(entry), trim.trimming);
    if (removed > 0) {
      call.changes += removed;
      logTrim(call, trim);
    }
    call.reply.integer(removed);
  },
});
