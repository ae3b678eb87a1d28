/** A run between MULTI and EXEC is judged as its commands are one by one. */
import { expect, it } from 'vitest';
import { Setting } from '../../../../src/channel/control.ts';
import { SlotOwner } from '../../../../src/cluster/slot-table.ts';
import { readOnlyReplica, writeRefusals } from '../../../../src/protocol/replication-errors.ts';
import { DoorRig } from '../door-rig.ts';

it.each(['LMPOP 0 a LEFT', 'ZMPOP x a MIN', 'MSETEX 0 a b'])("a cluster's replica does not queue %s", async (line) => {
  const rig = new DoorRig(2, { doorsExecute: true });
  rig.door.situations = new Uint8Array(16384).fill(SlotOwner.myPrimary);
  rig.control.settings[Setting.clientWriteRefusal] = writeRefusals.indexOf(readOnlyReplica);
  const client = rig.connect();
  client.send('MULTI', line, 'EXEC');
  await rig.drain();
  expect(client.received).toMatch(/^\+OK\r\n-READONLY .*\r\n-EXECABORT .*\r\n$/);
});
