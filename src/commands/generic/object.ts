/** OBJECT and its subcommands. */
import { Setting } from '../../channel/control.ts';
import { frequencyOf, idleSeconds } from '../../keyspace/access-clock.ts';
import { accessClock, encodingOf, isCompressed, isOnDisk, keyLength, StringEncoding, typeOfKey, valueLength, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import type { ShardCommand } from '../table/command.ts';
import { oneKey } from '../table/key-specs.ts';
import { containerRow, helpRow, shardRow } from './family.ts';

/** The names of the encodings of strings, in the order of StringEncoding. */
const stringEncodings: readonly string[] = ['int', 'embstr', 'raw'];
/** Redis keeps a key and its text in one piece while they have at most so many bytes together. */
const embeddedBytesMax = 41;

export const object = containerRow('object', {
  since: '2.2.3', summary: 'Holds the commands about how values are kept.', syntax: 'OBJECT', complexity: 'As of the subcommand',
  subcommands: [
    row('encoding', '2.2.3', 'Tells how a value is kept.', replyEncoding),
    row('freq', '4.0.0', 'Tells how often a key is used, on a logarithmic scale.', replyFrequency),
    helpRow('OBJECT', '6.2.0', [
      'ENCODING <key>',
      '    Return the kind of internal representation used in order to store the value',
      '    associated with a <key>.',
      'FREQ <key>',
      '    Return the access frequency index of the <key>. The returned integer is',
      '    proportional to the logarithm of the recent access frequency of the key.',
      'IDLETIME <key>',
      '    Return the idle time of the <key>, that is the approximated number of',
      '    seconds elapsed since the last access to the key.',
      'REFCOUNT <key>',
      '    Return the number of references of the value associated with the specified',
      '    <key>.',
    ]),
    row('idletime', '2.2.3', 'Tells for how many seconds a key has not been used.', replyIdleTime),
    row('refcount', '2.2.3', 'Tells how many references a value has.', (call) => call.reply.integer(1)),
  ],
});

function row(name: string, since: string, summary: string, answer: (call: Call, entry: number) => void): ShardCommand {
  return shardRow(name, {
    arity: 3, flags: ['readonly'], keys: oneKey('RO', 2), quickArgc: 3,
    since, summary, syntax: `OBJECT ${name.toUpperCase()} key`,
    tips: ['nondeterministic_output'],
    leavesValues: true,
    execute(call) {
      const entry = call.findUntouched(2, false);
      if (entry === 0) call.reply.nil();
      else answer(call, entry);
    },
  });
}

export function encodingName(keyspace: Keyspace, entry: number): string {
  const { arena } = keyspace;
  const type = typeOfKey(arena, entry);
  if (type !== ValueType.string) return keyspace.kindOfType(type).encodingName(entry);
  const encoding = encodingOf(arena, entry);
  // The length of a text on disk is not known here, but only long ones are there.
  const length = isOnDisk(arena, entry) ? Infinity : isCompressed(arena, entry) ? keyspace.compressed.length(entry) : valueLength(arena, entry);
  const isLong = keyLength(arena, entry) + length > embeddedBytesMax;
  return stringEncodings[encoding === StringEncoding.embstr && isLong ? StringEncoding.raw : encoding]!;
}

function replyEncoding(call: Call, entry: number): void {
  call.reply.bulkString(encodingName(call.keyspaceOf(2), entry));
}

function replyFrequency(call: Call, entry: number): void {
  if (!call.control.countsUses(call.db)) return call.fail(errors.lfuNotSelected);
  call.reply.integer(frequencyOf(accessClock(call.keyspaceOf(2).arena, entry), call.nowMs, call.control.settings[Setting.lfuDecayMinutes]!));
}

function replyIdleTime(call: Call, entry: number): void {
  if (call.control.countsUses(call.db)) return call.fail(errors.lfuSelected);
  call.reply.integer(idleSeconds(accessClock(call.keyspaceOf(2).arena, entry), call.nowMs));
}
