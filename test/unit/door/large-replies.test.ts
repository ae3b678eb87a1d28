/** A pipeline with large replies is executed as fast as its client reads them, and at once if the client does not read. */
import { expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { DoorRig } from './door-rig.ts';

const [valueBytes, count] = [100_000, 200];

async function open() {
  const rig = new DoorRig(1, { doorsExecute: true });
  const client = rig.connect();
  rig.connect().send(`SETRANGE k ${valueBytes - 1} x`);
  await rig.drain();
  client.readSlowly();
  client.send(...Array.from({ length: count }, () => 'GET k'));
  for (let i = 0; i < 20; i++) await rig.drain();
  return { rig, client, connection: client.session.connection };
}

it('replies do not pile up while their client reads', async () => {
  const { rig, client, connection } = await open();
  let mostBytes = 0;
  for (let i = 0; i < 1000 && connection.output.pendingBytes > 0; i++) {
    mostBytes = Math.max(mostBytes, connection.output.pendingBytes);
    client.readSlowly();
    await rig.drain();
  }
  expect(client.received.length).toBeGreaterThan(count * valueBytes);
  expect(mostBytes).toBeLessThan((count * valueBytes) / 2);
});

it('a client that does not read has all its commands executed', async () => {
  const { rig, connection } = await open();
  expect(connection.input.length).toBeGreaterThan(0);
  await until('the pipeline is executed', async () => {
    rig.nowMs += 1000;
    await rig.drain();
    return connection.output.pendingBytes > count * valueBytes;
  });
});
