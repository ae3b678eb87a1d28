/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. Queued commands are kept in the door (door/transactions/transaction.ts), watches in the shards. */
import { expiryFlag, fieldExpiryFlag } from '../../keyspace/entry.ts';
import { WatchedKey } from '../../keyspace/watches.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import type { CommandRow, FlagName } from '../table/command.ts';
import { allKeys } from '../table/key-specs.ts';
import { executeTransaction, leaveTransaction } from './exec.ts';
import { anyDoorRow, shardRow } from './family.ts';

const always: readonly FlagName[] = ['noscript', 'loading', 'stale', 'fast', 'allow_busy'];
const watched = new WatchedKey();

const multi = anyDoorRow('multi', {
  arity: 1, flags: always,
  since: '1.2.0', summary: 'Begins a transaction.', syntax: 'MULTI',
  isImmediate: true, needsOnlySession: true, beginsTransaction: true, inTransaction: { answer: errors.nestedMulti },
  execute({ session, reply }) {
    session.beginTransaction();
    reply.ok();
  },
});

const exec = shardRow('exec', {
  arity: 1, flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  since: '1.2.0', summary: 'Executes all commands of the transaction.', syntax: 'EXEC',
  complexity: 'Depends on commands in the transaction',
  carriesCommands: true, whenRedirected: leaveTransaction, inTransaction: 'runs',
  // EXEC itself is quick. The door tells if a run carries a slow command.
  quickArgc: 255,
  execute: executeTransaction,
});

const discard = anyDoorRow('discard', {
  arity: 1, flags: always,
  since: '2.0.0', summary: 'Forgets the transaction.', syntax: 'DISCARD', complexity: 'O(N), when N is the number of queued commands',
  isImmediate: true, needsOnlySession: true, inTransaction: 'runs',
  execute(call) {
    if (call.session.transaction === undefined) return call.fail(errors.discardWithoutMulti);
    call.server.door.discardTransaction(call.session);
    call.reply.ok();
  },
});

const watch = shardRow('watch', {
  arity: -2, flags: always, keys: allKeys('RO'),
  since: '2.2.0', summary: 'Has the next transaction depend on keys staying as they are.', syntax: 'WATCH key [key ...]',
  complexity: 'O(1) for every key.',
  leavesWatches: true, inTransaction: { answer: errors.watchInTransaction },
  execute: watchKeys,
});

const unwatch = anyDoorRow('unwatch', {
  arity: 1, flags: always,
  since: '2.2.0', summary: 'Forgets all watched keys.', syntax: 'UNWATCH',
  isImmediate: true, needsOnlySession: true, isAboutClients: true,
  execute({ session, server, reply }) {
    server.door.unwatch(session);
    reply.ok();
  },
});

export const transactionCommands: readonly CommandRow[] = [discard, exec, multi, unwatch, watch];

/** Watches keys. One whose time is over is removed first: it cannot be over again. */
function watchKeys(call: Call): void {
  for (let i = 1; i < call.argc; i++) {
    const entry = call.peek(i);
    const keyspace = call.keyspaceOf(i);
    const offset = call.offset(i);
    const length = call.length(i);
    watched.at(call.db, call.knownHash(i) ?? keyspace.hashOf(call.bytes, offset, length), call.bytes, offset, length);
    const mayExpire = entry !== 0 && (keyspace.arena.i32[entry * 2]! & (expiryFlag | fieldExpiryFlag)) !== 0;
    keyspace.watches.add(call.connection, watched, mayExpire);
  }
  call.host.watchesChanged();
  call.reply.ok();
}
