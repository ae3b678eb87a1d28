/** A backup that was fetched by a user who may not run ACL LIST, and so has the auxiliary field `tessera-withheld`. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { withheldFact } from '../../src/persistence/rdb/saved-settings.ts';
import { ask, claimPorts, killMembers, settled, startMember } from '../group/members.ts';
import { makeTempDir } from '../support/temp-dir.ts';

afterEach(killMembers);

const sample = join(import.meta.dirname, 'withheld', 'dump.rdb');

test('the field has the name that backup commands look for', () => {
  expect(readFileSync(sample, 'latin1')).toContain(`${String.fromCharCode(0xfa, withheldFact.length)}${withheldFact}`);
});

test('a new group gets its keys, and no users', async () => {
  const [ports, dir] = [await claimPorts(1), makeTempDir()];
  copyFileSync(sample, join(dir, 'dump.rdb'));
  const member = await startMember(ports[0]!, ports, {}, { dir, shards: 1 });
  await settled([member]);
  expect([await ask(member, 'GET', 'a'), await ask(member, 'ACL', 'USERS')]).toEqual(['1', ['default']]);
});
