/** A PUBLISH in door 1 waits for door 2, whose turns the test can hold back. */
import { expect, it } from 'vitest';
import { Figure } from '../../../src/channel/door-figures.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { DoorRig } from './door-rig.ts';

function open() {
  let heldTurns: (() => void)[] | undefined;
  const rig = new DoorRig(1, {
    doorCount: 3,
    schedule: () => (door, turn) => void (door === 2 && heldTurns !== undefined ? heldTurns.push(turn) : setImmediate(turn)),
  });
  const publisher = rig.connect('tcp', 1);
  const finish = async (): Promise<void> => { for (let i = 0; i < 3; i++) await rig.drain(); };
  return {
    rig, publisher, finish,
    listener: rig.connect('tcp', 2),
    tickTwice() { for (let i = 0; i < 2; i++) rig.doors[1]!.rollCall.tick(); },
    stall() { heldTurns = []; },
    goOn() {
      for (const turn of heldTurns!) setImmediate(turn);
      heldTurns = undefined;
    },
    async waits(line: string): Promise<boolean> {
      publisher.send(line);
      const { reason } = publisher.session.wait;
      await finish();
      return reason === Wait.doors;
    },
  };
}

it('a PUBLISH counts a subscriber whose door reads it late, and one call serves a pipeline', async () => {
  const { rig, publisher, listener, finish, stall, goOn } = open();
  stall();
  publisher.send('INCR a', 'PUBLISH news 1', 'PUBLISH news 2');
  await finish();
  expect(publisher.received).toBe(':1\r\n');
  listener.send('SUBSCRIBE news');
  goOn();
  await finish();
  expect([publisher.received, rig.control.rollCalls.newest]).toEqual([':1\r\n:1\r\n:1\r\n', 1]);
});

it('a door that does not answer holds up one call, and no other until it is back', async () => {
  const { publisher, finish, stall, goOn, waits, tickTwice } = open();
  stall();
  expect(await waits('PUBLISH news 1')).toBe(true);
  tickTwice();
  await finish();
  expect([publisher.received, await waits('PUBLISH news 2')]).toEqual([':0\r\n', false]);
  goOn();
  await finish();
  expect(await waits('PUBLISH news 3')).toBe(true);
});

it('the only door that runs makes no call', async () => {
  const { rig, waits } = open();
  rig.control.figures.ofDoors[2]![Figure.isRunning] = 0;
  expect(await waits('PUBLISH news 1')).toBe(false);
});

it.each([[true, ':1'], [false, ':0']])('a call waits for new connections, but not for ever (they arrive: %s)', async (arrive, reply) => {
  const { rig, publisher, finish, waits, tickTwice } = open();
  const { promise, resolve } = Promise.withResolvers<void>();
  rig.control.figures.ofDoors[2]![Figure.isRunning] = 0;
  Object.assign(rig.arrivals, { arePending: () => true, gather: () => promise });
  expect([await waits('PUBLISH news 1'), publisher.received]).toEqual([true, '']);
  if (arrive) {
    rig.connect('tcp', 1).send('SUBSCRIBE news');
    resolve();
  } else {
    tickTwice();
  }
  await finish();
  expect([publisher.received.trim(), await waits('PUBLISH news 2')]).toEqual([reply, arrive]);
});

it('a client with a steady stream of messages needs no call until a SUBSCRIBE', async () => {
  const { listener, waits } = open();
  for (let i = 0; i < 250; i++) await waits(`PUBLISH news${i} 1`);
  expect(await waits('PUBLISH other 1')).toBe(false);
  listener.send('SUBSCRIBE any');
  expect(await waits('PUBLISH other 1')).toBe(true);
});

it.each(['a pause', 'a SUBSCRIBE'])('a busy channel needs no call until %s', async (end) => {
  const { listener, waits, tickTwice } = open();
  for (let i = 0; i < 32; i++) await waits('PUBLISH news 1');
  expect([await waits('PUBLISH news 1'), await waits('PUBLISH other 1')]).toEqual([false, true]);
  if (end === 'a pause') tickTwice();
  else listener.send('SUBSCRIBE any');
  expect(await waits('PUBLISH news 1')).toBe(true);
});
