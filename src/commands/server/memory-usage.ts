/** MEMORY USAGE: the bytes of shard memory that a key takes with its value. */
import { isCollection } from '../../keyspace/entry.ts';
import { shownBytes } from '../../keyspace/expanded-bytes.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { oneKey } from '../table/key-specs.ts';
import { shardRow } from './family.ts';

const key = 2;
/** Entries know their size, so the number of samples changes nothing. */
const options = new CommandOptions().on('samples', 1, (_, call, i) => {
  const count = call.int(i);
  if (Number.isNaN(count)) call.fail(errors.notInteger);
  else if (count < 0) call.fail(errors.syntax);
});
const uncompressed = options.flag('uncompressed');

export const memoryUsage = shardRow('usage', {
  arity: -3, flags: ['readonly'], keys: oneKey('RO', key), quickArgc: 5, weigh,
  since: '4.0.0', summary: 'Tells how much memory a key takes.', syntax: 'MEMORY USAGE key [SAMPLES count]',
  complexity: 'O(N) where N is the number of samples.',
  execute(call) {
    if (!options.read(call, key + 1)) return;
    const keyspace = call.keyspaceOf(key);
    const entry = keyspace.find(call.db, call.slotOf(key), call.bytes, call.offset(key), call.length(key));
    if (entry === 0) call.reply.nil();
    else call.reply.integer(shownBytes(keyspace, entry, call.isRestricted || uncompressed.at !== 0));
  },
});

/** The size without compression is a sum over the nodes of a list or a stream. */
function weigh(call: Call): number {
  const keyspace = call.keyspaceOf(key);
  const entry = call.findToWeigh(key);
  const kind = entry !== 0 && isCollection(keyspace.arena, entry) ? keyspace.kindOf(entry) : undefined;
  return kind?.savedBytes === undefined ? 0 : kind.blockCount(entry);
}
