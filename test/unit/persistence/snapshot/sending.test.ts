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

/** Returns the verdict after each of some megabytes, each of which the receiver holds up for a time. */
function verdicts(...heldMs: number[]): string {
  let nowMs = 0;
  const pace = new ReceiverPace({ uptimeMs: () => nowMs });
  return heldMs
    .map((ms) => {
      pace.note(snapshotPausingBytes + 2 ** 20);
      nowMs += ms;
      pace.note(snapshotPausingBytes);
      nowMs += 1000;
      return pace.isSlow ? 's' : '-';
    })
    .join('');
}

const times = (count: number, ms: number): number[] => Array<number>(count).fill(ms);

it('a receiver counts as slow until it has taken more than buffers do, and a short pause changes nothing', () => {
  expect(verdicts(...times(16, 0), 100, ...times(20, 1))).toBe('s'.repeat(15) + '-'.repeat(22));
  expect(verdicts(...times(16, 0), 100, 100, 0)).toBe(`${'s'.repeat(15)}--ss`);
});

it('a receiver that takes its bytes in lumps stays slow', () => {
  expect(verdicts(...times(10, 0).flatMap(() => [...times(7, 0), 2000]))).toBe('s'.repeat(80));
});
