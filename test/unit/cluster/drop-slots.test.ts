/** The deletion of the keys of slots that have gone to another node. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { dropSlots } from '../../../src/server/cluster/drop-slots.ts';
import { InternalClient } from '../../../src/server/doors/internal-client.ts';
import { DoorRig } from '../door/door-rig.ts';

test('keys stay if their slot may no longer be emptied by the time they are listed', async () => {
  const lost = new Set([1, 2]);
  const execute = vi.spyOn(InternalClient.prototype, 'executeAll').mockResolvedValue([]);
  onTestFinished(() => execute.mockRestore());
  execute.mockImplementationOnce(() => {
    lost.delete(1);
    return Promise.resolve([[Buffer.from('one')], [Buffer.from('two')]]);
  });
  await dropSlots(new DoorRig(1).door, [1, 2], (slot) => lost.has(slot));
  expect(String(execute.mock.lastCall![0])).toBe(String(encodeRequest('DEL', 'two')));
});
