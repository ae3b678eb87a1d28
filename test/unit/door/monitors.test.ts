import { expect, it, vi } from 'vitest';
import { maxRingCommandBytes } from '../../../src/base/capacities.ts';
import { Interest } from '../../../src/channel/audience.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { DoorRig } from './door-rig.ts';

it('a command that was shown on its way to a shard is not shown again by the door, and the next one is', async () => {
  const rig = new DoorRig(2, { doorCount: 2 });
  const shown: string[] = [];
  rig.control.audience.setInterest(Interest.commands, 0, true);
  rig.onNews = () => shown.push('by a shard');
  rig.onShownAtOnce = (line) => shown.push(line.split('"')[1]!);
  const client = rig.connect();
  // A large command waits for its line. Meanwhile shards stop publishing.
  client.sendBytes(Buffer.concat([encodeRequest('PUBLISH', 'news', 'x'.repeat(maxRingCommandBytes)), encodeRequest('SELECT', '0')]));
  await rig.settle();
  vi.spyOn(rig.door.refusals, 'isLoading', 'get').mockReturnValue(true);
  for (let i = 0; i < 4; i++) await rig.drain();
  expect(client.received).toBe(':0\r\n+OK\r\n');
  expect(shown).toEqual(['by a shard', 'SELECT']);
});

it('the last commands of a client whose connection is lost do not overtake its earlier ones', async () => {
  const rig = new DoorRig(2);
  const shown: string[] = [];
  rig.control.audience.setInterest(Interest.commands, 0, true);
  rig.onNews = () => shown.push('in order');
  rig.onShownAtOnce = () => shown.push('at once');
  const client = rig.connect();
  client.send(`GET ${rig.keyOf(0)}`, 'ECHO last');
  await rig.settle();
  client.disconnect();
  for (let i = 0; i < 4; i++) await rig.drain();
  expect(shown).toEqual(['in order', 'in order']);
});
