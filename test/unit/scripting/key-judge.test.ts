/** Which keys that a script was not called with its commands may use in a cluster. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Setting, SlotAccess } from '../../../src/channel/control.ts';
import * as errors from '../../../src/protocol/script-errors.ts';
import { ShardRig } from '../shard/shard-rig.ts';

test.each([
  ['while the cluster is down', SlotAccess.downForWrites, errors.clusterIsReadOnly],
  ['on a replica', SlotAccess.reads, errors.notLocalKey],
])('a script that may only read a key %s does not write to it once it has read it', (_, access, error) => {
  const rig = new ShardRig(true);
  const { settings, slotAccess } = rig.control;
  settings[Setting.clusterEnabled] = 1;
  slotAccess[keySlot(Buffer.from('{a}1'), 0, 4)] = access;
  const script = "redis.call('GET', '{a}1') redis.call('SET', '{a}1', 'x')";
  // Only scripts with keys may read on a replica: their clients have said READONLY.
  rig.requestWords([['EVAL', script, '1', 'other'].map((word) => Buffer.from(word))], {}, 3);
  rig.drain();
  expect([rig.take()[0]!.text, rig.log.written]).toEqual([expect.stringContaining(error), 0]);
});
