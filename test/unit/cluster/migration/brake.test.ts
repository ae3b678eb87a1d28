/** The brake on the writers of migrating slots. */
import { expect, test } from 'vitest';
import { Brake } from '../../../../src/cluster/migration/brake.ts';

const allowedBytes = 1000;

test.each([150, 5000, 100_000])('writers of %i bytes a step get half of a link of 100', (writtenBytes) => {
  const brake = new Brake();
  const stepCount = 100_000;
  let sum = 0;
  for (let step = 0; step < stepCount; step++) {
    const bytes = brake.isOn ? 0 : writtenBytes;
    sum += bytes;
    brake.noteWritten(bytes);
    brake.noteApplied(100);
    brake.look(true, allowedBytes);
  }
  expect(sum / stepCount).toBeCloseTo(50, -0.5);
});

test('writers wait only while the destination is behind, and owe nothing afterwards', () => {
  const brake = new Brake();
  const states = [true, false, true].map((isBehind, i) => {
    brake.noteWritten(i === 0 ? 100 * allowedBytes : allowedBytes);
    brake.look(isBehind, allowedBytes);
    return brake.isOn;
  });
  expect(states).toEqual([true, false, false]);
});
