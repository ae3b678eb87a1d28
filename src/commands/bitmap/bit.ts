/** SETBIT and GETBIT: one bit of a string. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { logVerbatim } from '../log-change.ts';
import { bytesToReach } from '../call/added-bytes.ts';
import type { Call } from '../call/call.ts';
import { growString } from '../string/grow-string.ts';
import { elementsOfGrowth } from '../call/weights.ts';
import { readBitPosition } from './bit-position.ts';
import { shardRow } from './family.ts';

export const setbit = shardRow('setbit', {
  arity: 4, flags: ['write', 'denyoom'], keys: 'RW access update',
  weigh: (call) => elementsOfGrowth(call, Math.floor(call.int(2) / 8) + 1),
  addedBytes: (call) => bytesToReach(call, call.int(2) / 8),
  since: '2.2.0', summary: 'Sets or clears a bit of a string value, which grows as needed; returns what the bit was.',
  syntax: 'SETBIT key offset value',
  movesValue: true,
  execute: setBit,
});

export const getbit = shardRow('getbit', {
  arity: 3, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '2.2.0', summary: 'Returns a bit of a string value; bits behind its end are 0.', syntax: 'GETBIT key offset',
  execute(call) {
    const position = readBitPosition(call, 2, 0);
    if (position < 0) return;
    const entry = call.findForRead(1);
    if (entry === 0) return call.reply.integer(0);
    const keyspace = call.keyspaceOf(1);
    if (!call.hasType(keyspace, entry, ValueType.string)) return;
    const { arena } = keyspace;
    const at = Math.floor(position / 8);
    const byte = at < valueLength(arena, entry) ? arena.u8[valueOffset(arena, entry) + at]! : 0;
    call.reply.integer((byte >>> (7 - position % 8)) & 1);
  },
});

function setBit(call: Call): void {
  const position = readBitPosition(call, 2, 0);
  if (position < 0) return;
  const bit = call.int(3);
  if (bit !== 0 && bit !== 1) return call.fail(errors.bitValue);
  const entry = call.findForWrite(1);
  const keyspace = call.keyspaceOf(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const at = Math.floor(position / 8);
  const bytes = entry === 0 ? 0 : valueLength(arena, entry);
  const grown = growString(call, 1, entry, Math.max(bytes, at + 1));
  const byteAt = valueOffset(arena, grown) + at;
  const shift = 7 - position % 8;
  const old = (arena.u8[byteAt]! >>> shift) & 1;
  if (old !== bit) arena.u8[byteAt]! ^= 1 << shift;
  if (old !== bit || at >= bytes) {
    call.changes++;
    logVerbatim(call, 'SETBIT', KeyEvent.setbit);
  }
  call.reply.integer(old);
}
