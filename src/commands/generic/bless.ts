/** BLESS: keys that stay when memory is full, whatever maxmemory-policy says. */
import { KeyEvent } from '../../effects/key-events.ts';
import { isBlessed } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { readCursor } from '../call/scan-arguments.ts';
import { logVerbatim } from '../log-change.ts';
import { oneKey } from '../table/key-specs.ts';
import { containerRow, shardRow } from './family.ts';
import { foundKeys, isAlive } from './found-keys.ts';
import { walkKeys } from './scan.ts';

const KEY_AT = 2;
/** The only mark that there is. */
const mark = 'NO-EVICT';
const markWord = wordBytes(mark.toLowerCase());
const defaultCount = 1024;
/** A call looks at so many times as many keys as it should find, if few are blessed. */
const looksPerKeyMax = 10;

export const bless = containerRow('bless', {
  since: '8.12.0', summary: 'Holds the commands about keys that are never evicted.', syntax: 'BLESS', complexity: 'As of the subcommand',
  subcommands: [
    shardRow('clear', {
      arity: 4, flags: ['write', 'fast'], acl: ['dangerous'], keys: oneKey('RW', KEY_AT),
      since: '8.12.0', summary: 'Lets a key be evicted again.', syntax: 'BLESS CLEAR key NO-EVICT',
      leavesValues: true,
      execute: (call) => change(call, false),
    }),
    shardRow('get', {
      arity: 3, flags: ['fast'], keys: oneKey('RO', KEY_AT),
      since: '8.12.0', summary: 'Tells whether a key is never evicted.', syntax: 'BLESS GET key',
      leavesValues: true,
      execute(call) {
        const entry = call.findUntouched(KEY_AT, false);
        if (entry === 0) return call.fail(errors.noSuchKey);
        const has = isBlessed(call.keyspaceOf(KEY_AT).arena, entry);
        call.reply.array(has ? 1 : 0);
        if (has) call.reply.bulkString(mark);
        return undefined;
      },
    }),
    shardRow('scan', {
      arity: -4, flags: [],
      since: '8.12.0', summary: 'Walks through the keys that are never evicted.', syntax: 'BLESS SCAN cursor NO-EVICT [COUNT count]',
      complexity: 'O(N) with N keys to look at in this call',
      tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'], place: 'every-shard',
      execute: scan,
    }),
    shardRow('set', {
      arity: 4, flags: ['write', 'denyoom', 'fast'], acl: ['dangerous'], keys: oneKey('RW', KEY_AT),
      since: '8.12.0', summary: 'Has a key never be evicted.', syntax: 'BLESS SET key NO-EVICT',
      execute: (call) => change(call, true),
    }),
  ],
});

function change(call: Call, isWanted: boolean): void {
  if (!namesMark(call, KEY_AT + 1)) return call.fail(errors.syntax);
  const entry = call.findForWrite(KEY_AT);
  if (entry === 0) return call.fail(errors.noSuchKey);
  const hasChanged = call.keyspaceOf(KEY_AT).blessings.set(call.db, entry, isWanted);
  if (hasChanged) {
    logVerbatim(call, 'BLESS', isWanted ? KeyEvent.bless : KeyEvent.unbless, KEY_AT);
    call.changes++;
  }
  return call.reply.integer(hasChanged ? 1 : 0);
}

function scan(call: Call): void {
  const cursor = readCursor(call, 2);
  if (cursor === undefined) return undefined;
  const hasCount = call.argc === 6 && call.latin1(4).toLowerCase() === 'count';
  if (!namesMark(call, 3) || !(call.argc === 4 || hasCount)) return call.fail(errors.syntax);
  const count = hasCount ? call.int(5) : defaultCount;
  if (Number.isNaN(count)) return call.fail(errors.notInteger);
  if (count < 1) return call.fail(errors.outOfRangeBetween(1, 2n ** 63n - 1n));
  const keyspaces = [...call.heldKeyspaces()];
  const keyCount = keyspaces.reduce((sum, keyspace) => sum + keyspace.keyCount(call.db), 0);
  const blessedCount = keyspaces.reduce((sum, keyspace) => sum + keyspace.blessings.count(call.db), 0);
  const looks = Math.ceil(count * Math.min(looksPerKeyMax, keyCount / blessedCount));
  foundKeys.begin();
  call.reply.array(2);
  call.reply.bulkInteger(blessedCount === 0 ? 0 : walkKeys(call, cursor, looks));
  foundKeys.keep(call, isAliveAndBlessed, 0);
  call.reply.array(foundKeys.length);
  return foundKeys.replyEach(call);
}

function isAliveAndBlessed(call: Call, slot: number, entry: number): boolean {
  return isBlessed(call.keyspaceOfSlot(slot).arena, entry) && isAlive(call, slot, entry);
}

function namesMark(call: Call, i: number): boolean {
  return call.is(i, markWord);
}
