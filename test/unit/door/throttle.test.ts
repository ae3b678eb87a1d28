/** Clients whose user may only send so many commands a second, on a clock that the test moves. */
import { expect, test, vi } from 'vitest';
import { advanceClocks } from '../../../src/base/clock.ts';
import { DoorRig, type RigClient } from './door-rig.ts';

const noRates = { connectionsPerAddress: 0, commandsPerAddress: 0, commandsPerUser: 0, refuses: false };

function answered(client: RigClient): number {
  return client.received.split('+PONG\r\n').length - 1;
}

async function pass(rig: DoorRig, ms: number): Promise<void> {
  rig.nowMs += ms;
  advanceClocks(0);
  await rig.settle();
}

test('those who wait go on by turns, each as soon as the rate allows, and all at once when the limit is gone', async () => {
  const rig = new DoorRig();
  rig.door.throttle.rates = { ...noRates, commandsPerUser: 10 };
  const clients = [rig.connect(), rig.connect(), rig.connect()];
  for (const client of clients) client.send(...Array<string>(20).fill('PING'));
  await rig.settle();
  expect(clients.map(answered)).toEqual([10, 0, 0]);
  await pass(rig, 99);
  expect(clients.map(answered)).toEqual([10, 0, 0]);
  const counts: number[][] = [];
  await pass(rig, 1);
  for (let i = 0; i < 6; i++) {
    counts.push(clients.map(answered));
    await pass(rig, 100);
  }
  expect(counts.at(-1)!.reduce((sum, count) => sum + count, 0)).toBe(16);
  expect(counts.at(-1)).toEqual([12, 2, 2]);
  expect(rig.door.throttle.throttled()).toMatchObject([{ kind: 'user', name: 'default' }]);
  rig.door.throttle.rates = noRates;
  await rig.settle();
  expect(clients.map(answered)).toEqual([20, 20, 20]);
});

test.each([false, true])('each command of a run counts, also in a transaction; refused: %s', async (refuses) => {
  const rig = new DoorRig(3, { doorsExecute: true });
  const perSecond = 20_000;
  rig.door.throttle.rates = { ...noRates, commandsPerUser: perSecond, refuses };
  const client = rig.connect();
  const increments = Array<string>(497).fill('INCR a');
  const served = () => client.received.match(/^[:+]/gm)!.length;
  using tryLock = vi.spyOn(rig.control.locks, 'tryLock');
  for (let sent = 0; sent < perSecond + 2000; sent += 1000) {
    client.send('MULTI', ...increments, 'DISCARD', 'PING', ...increments, 'INCR a', 'INCR a', 'INCR a');
    await rig.settle();
  }
  expect([served(), client.received.match(/^-/gm)?.length]).toEqual([perSecond, refuses ? 2000 : undefined]);
  expect(tryLock.mock.calls.length).toBeLessThan(perSecond / 10);
  await pass(rig, 50);
  await rig.settle();
  expect(served()).toBe(refuses ? perSecond : perSecond + 1000);
});

test('whoever is quiet and was never too fast is forgotten', async () => {
  const rig = new DoorRig();
  const { throttle } = rig.door;
  throttle.rates = { ...noRates, connectionsPerAddress: 2 };
  expect(['a', 'a', 'a', 'b'].map((address) => throttle.connectionWaitMs(address))).toEqual([0, 0, 500, 0]);
  rig.nowMs += 5000;
  throttle.tidy();
  expect(throttle.throttled()).toMatchObject([{ name: 'a', connectionCount: 1 }]);
  expect(throttle.connectionWaitMs('b')).toBe(0);
});
