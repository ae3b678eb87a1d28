/** The clock moves on behind a slow command, also within a part, so that keys expire in a pipeline as they do in Redis. */
import { afterEach, expect, test, vi } from 'vitest';
import { DoorRig } from '../door/door-rig.ts';
import { spyOnHandler } from './spy-on-handler.ts';

afterEach(() => { vi.restoreAllMocks(); });

/** Returns shards on which each SORT takes 30 ms. */
function open(): { rig: DoorRig; a: string; b: string } {
  const rig = new DoorRig(2);
  spyOnHandler('sort').mockImplementation((call) => {
    rig.nowMs += 30;
    call.reply.ok();
  });
  return { rig, a: rig.keyOf(0), b: rig.keyOf(1) };
}

test('in one run', async () => {
  const { rig, a } = open();
  const client = rig.connect();
  client.send(`SET ${a} 1 PX 50`);
  await rig.drain();
  client.send(`SORT ${a}`, `PTTL ${a}`, `SORT ${a}`, `GET ${a}`);
  await rig.drain();
  expect(client.received).toBe('+OK\r\n+OK\r\n:20\r\n+OK\r\n$-1\r\n');
});

test('from one shard of a pipeline to the next', async () => {
  const { rig, a, b } = open();
  const client = rig.connect();
  client.send(`SORT ${a}`, `MSET ${a} 1 ${b} 1`, `PEXPIRE ${b} 50`, `SORT ${a}`, `PTTL ${b}`, `SORT ${a}`, `EXISTS ${b}`);
  for (let i = 0; i < 7; i++) await rig.drain();
  expect(client.received).toBe('+OK\r\n+OK\r\n:1\r\n+OK\r\n:20\r\n+OK\r\n:0\r\n');
});

test('but not within a transaction', async () => {
  const { rig, a } = open();
  const client = rig.connect();
  client.send('MULTI', `SET ${a} 1 PX 20`, `SORT ${a}`, `GET ${a}`, 'EXEC', `GET ${a}`);
  for (let i = 0; i < 2; i++) await rig.drain();
  expect(client.received.slice(client.received.indexOf('*'))).toBe('*3\r\n+OK\r\n+OK\r\n$1\r\n1\r\n$-1\r\n');
});
