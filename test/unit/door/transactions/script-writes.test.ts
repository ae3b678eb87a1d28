/** What stops writes in the middle of a transaction stops none of it, not even its scripts. */
import { expect, it } from 'vitest';
import { Setting } from '../../../../src/channel/control.ts';
import { readOnlyReplica, tooFewReplicas, writeRefusals } from '../../../../src/protocol/replication-errors.ts';
import { DoorRig } from '../door-rig.ts';

const increment = `EVAL "return redis.call('INCR', KEYS[1])" 1 n`;
const declared = `EVAL "#!lua\\nreturn redis.call('INCR', KEYS[1])" 1 n`;
const reasons = [
  ['a failed snapshot', Setting.snapshotStopsWrites, 1],
  ['too few replicas', Setting.clientWriteRefusal, writeRefusals.indexOf(tooFewReplicas)],
  ['a new role', Setting.clientWriteRefusal, writeRefusals.indexOf(readOnlyReplica)],
] as const;

/** Returns the reply to EXEC. The reason begins once the door has admitted that, or else with the first new key. */
async function execute(setting: number, value: number, when: 'before' | 'midway', lines: string[]): Promise<string> {
  const rig = new DoorRig(1);
  const client = rig.connect();
  const keyspace = rig.node.keyspaces[0]!;
  const install = keyspace.install.bind(keyspace);
  const stopWrites = (): void => void (rig.control.settings[setting] = value);
  keyspace.install = (...args) => {
    stopWrites();
    install(...args);
  };
  client.send('MULTI', ...lines, 'EXEC');
  await rig.settle();
  if (when === 'before') stopWrites();
  for (let step = 0; step <= lines.length; step++) await rig.drain();
  return client.received.replace(/^\+OK\r\n(\+QUEUED\r\n)*/, '');
}

it.each(reasons)('with %s, scripts write if the plain writes beside them do', async (_, setting, value) => {
  const reply = await execute(setting, value, 'before', ['INCR n', increment, declared, 'INCR n']);
  expect(reply).toBe('*4\r\n:1\r\n:2\r\n:3\r\n:4\r\n');
});

it.each(reasons)('with %s, either all scripts write or none', async (_, setting, value) => {
  expect(await execute(setting, value, 'midway', [increment, increment])).toBe('*2\r\n:1\r\n:2\r\n');
  expect(await execute(setting, value, 'before', [increment, increment])).toMatch(/^\*2\r\n-.*\r\n-.*\r\n$/);
});

it('a snapshot that fails between the steps of a transaction stops no script', async () => {
  const reply = await execute(Setting.snapshotStopsWrites, 1, 'midway', ['INCR n', 'CLIENT LIST ID 99', increment]);
  expect(reply).toBe('*3\r\n:1\r\n$0\r\n\r\n:2\r\n');
});
