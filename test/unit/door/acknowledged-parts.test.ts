/** A reply that is larger than a record leaves in parts, and the first one may acknowledge a write. */
import { expect, it } from 'vitest';
import { DoorRig } from './door-rig.ts';

it('no part of a reply leaves before the writes that it acknowledges are kept', async () => {
  const rig = new DoorRig(1, { logged: true });
  const client = rig.connect();
  const value = 'x'.repeat(30_000);
  client.send(`SET key ${value}`, ...Array.from({ length: 12 }, () => 'GET key'));
  await rig.drain();
  const [log] = rig.logs;
  expect(client.received).toBe('');
  log!.setConsumed(log!.written);
  log!.setDurable(log!.written);
  rig.door.planTurn();
  await rig.settle();
  expect(client.received).toBe(`+OK\r\n${`$${value.length}\r\n${value}\r\n`.repeat(12)}`);
});
