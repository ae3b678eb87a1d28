/** The users and directives in a member's file are in force after a start, in place of those of its configuration. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { say } from '../forward/support.ts';
import { open } from '../group-clients/support.ts';
import { claimPorts, never, startMember } from '../group/members.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

it("a member opens its group's settings", async () => {
  const [port] = await claimPorts(1) as [number];
  const dir = makeTempDir();
  writeFileSync(join(dir, `group-${port}.json`), readFileSync(new URL('group-settings/group-22501.json', import.meta.url), 'utf8').replaceAll('127.0.0.1:22501', `127.0.0.1:${port}`));
  const client = await open(await startMember(port, [port], { ...never, requirepass: 'own', 'database-maxmemory': '2 1gb noeviction' }, { dir, shards: 1 }));
  expect(await say(client, 'AUTH own', 'AUTH sésame', 'CONFIG GET maxmemory-policy', 'CONFIG GET notify-keyspace-events', 'CONFIG GET database-maxmemory', 'ACL USERS')).toEqual([
    expect.stringMatching(/^-WRONGPASS/), '+OK', expect.stringMatching(/ allkeys-lfu$/), expect.stringMatching(/ xE$/), expect.stringMatching(/\$\d+ 1 2147483648 allkeys-lru$/), '*2 $3 app $7 default',
  ]);
  await until('the member leads', async () => await client.call('DBSIZE') === 0);
  expect(await say(client, 'AUTH app word', 'SET é% 1', 'GET app:a', 'GET other')).toEqual(['+OK', '+OK', '$-1', expect.stringMatching(/^-NOPERM/)]);
});
