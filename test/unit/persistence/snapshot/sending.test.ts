import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { expect, it } from 'vitest';
import { snapshotPausingBytes } from '../../../../src/base/capacities.ts';
import { PortOutput } from '../../../../src/persistence/snapshot/port-output.ts';
import { ReceiverPace } from '../../../../src/persistence/snapshot/receiver-pace.ts';

it('no block is overwritten before its receiver has answered it', async () => {
  const { port1, port2 } = new MessageChannel();
  const output = new PortOutput(port1);
  const sent = Array.from({ length: 50 }, (_, i) => i);
  let block: Buffer = Buffer.alloc(256 * 1024);
  for (const byte of sent) block = output.put(block.fill(byte));
  expect(sent.map(() => (receiveMessageOnPort(port2)!.message as Uint8Array).at(-1))).toEqual(sent);
  await output.abandon();
});

it('a receiver is slow while it stays behind, and not for a pause', () => {
  const pace = new ReceiverPace();
  const after = (count: number, bytes: number) => Array.from({ length: count }, () => pace.isSlow(bytes)).at(-1);
  const full = snapshotPausingBytes;
  expect([after(20, full), after(1, 0), after(20, full)]).toEqual([false, false, false]);
  expect([after(20, full), after(20, 0), after(20, 0)]).toEqual([true, true, false]);
});
