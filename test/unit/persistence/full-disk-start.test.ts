/** A start writes again what a failed sync may have dropped. A log must not go on behind such bytes if there was no room for that. */
import { expect, test } from 'vitest';
import { linkLine } from '../../../src/effects/checksum-line.ts';
import { aof } from './aof-text.ts';
import { FaultyFiles } from './faulty-files.ts';
import { incrementPath } from './log-rig.ts';
import { allKeys, startNode } from './model-node.ts';

const [first, second] = [incrementPath(0, 1, 1), incrementPath(0, 1, 2)];

/** Returns the files of one shard that has synced nothing, in one increment or in two that are linked. */
function unsyncedFiles(isLinked: boolean): FaultyFiles {
  const files = new FaultyFiles(1);
  startNode(files, 1);
  files.put(first, Buffer.concat([aof('SET a 1'), ...isLinked ? [linkLine] : []]));
  if (!isLinked) return files;
  const manifest = first.replace('1.incr.aof', 'manifest');
  files.put(second, linkLine);
  files.put(manifest, Buffer.from(`${files.content(manifest)}file appendonly.aof.2.incr.aof seq 2 type i\n`));
  return files;
}

test.each([false, true])('a log that cannot be written again is loaded, and does not go on (linked: %s)', (isLinked) => {
  const files = unsyncedFiles(isLinked);
  files.faults = { fail: (operation, path) => (operation === 'write' && path === first ? 'ENOSPC' : undefined) };
  const node = startNode(files, 1);
  expect([Object.values(allKeys(node)), node.targets]).toEqual([['1'], [undefined]]);
  files.faults = {};
  expect(startNode(files, 1).targets).toEqual([{ generation: 1, sequence: isLinked ? 2 : 1 }]);
});

test('a log goes on if it only cannot grow', () => {
  const files = unsyncedFiles(false);
  files.faults = { capacityBytes: files.usedBytes };
  expect(startNode(files, 1).targets).toEqual([{ generation: 1, sequence: 1 }]);
});
