import { expect, it } from 'vitest';
import { ScratchBuffer } from '../../../src/base/scratch-buffer.ts';
import { dropUnusedMemory } from '../../../src/base/spare-memory.ts';

it('values of megabytes share one buffer, which goes once it has not been used for a while', () => {
  const scratch = new ScratchBuffer();
  const first = scratch.of(1e6);
  dropUnusedMemory();
  expect(scratch.of(4e6) === first).toBe(true);
  for (let i = 0; i < 2; i++) dropUnusedMemory();
  expect(scratch.of(1e6) === first).toBe(false);
  expect(scratch.of(9e6).length).toBe(9e6);
});
