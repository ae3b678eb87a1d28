import { expect, test } from 'vitest';
import { figuresOf } from '../../../src/cli/cluster/node-figures.ts';
import { upgradeWarning } from '../../../src/cli/cluster/upgrade-room.ts';
import { tesseraCommit, tesseraVersion } from '../../../src/config/version.ts';

/** 80,000 small hashes in a build from before collections kept their sizes. */
const full = {
  tessera_version: tesseraVersion,
  tessera_commit: 'a83a7058',
  db0: 'keys=80000,expires=0',
  used_memory: '6192704',
  maxmemory: '6291456',
  maxmemory_policy: 'noeviction',
};

const warningOf = (fields: object) => upgradeWarning('a:1', figuresOf(new Map(Object.entries({ ...full, ...fields }))));

test('a full node of another build gets a warning', () => {
  expect(warningOf({})).toBe(
    'a:1 may need up to 6.52M for its data after an upgrade, and has maxmemory 6.00M with noeviction: ' +
      'raise that first, or writes may get OOM',
  );
  expect(warningOf({ maxmemory_policy: 'volatile-lru' })).toContain('OOM');
});

test.each([
  { tessera_commit: tesseraCommit },
  { maxmemory: '0' },
  { maxmemory: '6832704' },
  { maxmemory_policy: 'allkeys-lru' },
])('a node with %j gets none', (fields) => {
  expect(warningOf(fields)).toBeUndefined();
});
