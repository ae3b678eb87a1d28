/** Replies of shards wait for synchronous replicas. Those of the door do too, or are listed here with a reason. */
import { expect, test } from 'vitest';
import { isForAnyDoor } from '../../../src/commands/table/command.ts';
import { fullNames, Place, placeOf, rows } from '../../../src/commands/table/table.ts';
import { passesReplyGate } from '../../../src/door/local-commands.ts';

const ungated = {
  'are about the connection': `
    asking auth client discard echo hello himport|discard himport|discardall himport|prepare multi ping quit readonly
    readwrite reset select unwatch`,
  'are about subscribers, and their messages pass the gate': `
    psubscribe publish pubsub punsubscribe spublish ssubscribe subscribe sunsubscribe unsubscribe`,
  'are about the node, its files or its role': `
    acl backup bgrewriteaof bgsave cluster command config failover ft.config function|kill group lastsave module psync
    replconf replicaof role save script|debug script|kill sentinel shutdown slaveof sync time`,
  'wait for replicas themselves': 'wait waitaof',
  'diagnose the node, also while its replicas hang': `
    activity commandlog debug hotkeys info latency memory|doctor memory|malloc-stats memory|purge memory|stats monitor
    slowlog`,
};

const doorIds = [...rows.keys()].filter((id) => placeOf[id] === Place.door);

test('each command of the door passes the reply gate, or shows no data', () => {
  const listed = new Set(Object.values(ungated).flatMap((names) => names.trim().split(/\s+/)));
  const isListed = (name: string) => listed.has(name) || listed.has(name.split('|')[0]!) || name.endsWith('|help');
  const names = doorIds.filter((id) => passesReplyGate[id] === 0).map((id) => fullNames[id]!);
  expect(names.filter((name) => !isListed(name))).toEqual([]);
  expect(names).not.toContain('cluster|countkeysinslot');
});

test('the main thread executes those that pass it, since only that knows the replicas', () => {
  expect(
    doorIds.filter((id) => passesReplyGate[id] === 1 && isForAnyDoor(rows[id]!)).map((id) => fullNames[id]),
  ).toEqual([]);
});
