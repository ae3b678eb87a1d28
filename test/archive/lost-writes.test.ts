/** An AOF that has lost writes, through a failed sync or a power loss, gets them back from memory or from the archive. */
import { statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ask } from '../group/members.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../support/system-faults.ts';
import { until } from '../support/until.ts';
import { makeDirectoryBucket } from './buckets.ts';
import { uploaded, write } from './support.ts';

const logging = { appendonly: 'yes', appendfsync: 'everysec', save: '' };
const healing = () => ({ ...makeDirectoryBucket().config, ...logging, 'archive-restore-if-empty': 'yes' });
const logOf = ({ dir }: Server): string => join(dir, 'appendonlydir/gen-1/shard-0/appendonly.aof.1.incr.aof');

/** Has the sync of a write to the key `during` fail. Resolves with what repairs the disk. */
async function failSync(server: Server): Promise<() => void> {
  // A sync of earlier writes must not be the one that fails.
  await (await connect(server)).pipeline([['SET', 'before', 1], ['WAITAOF', 1, 0, 0]]);
  const repair = inject(server, 'aof-syncs-fail');
  expect(await ask(server, 'SET', 'during', 1)).toBe('OK');
  await until('the files are given up', () => server.log.includes('A failed sync may have left a hole'));
  return repair;
}

test.runIf(canInjectFaults)('the pages that a failed sync has lost are written again before writes go on', async () => {
  const server = await startTessera({ shards: 1, config: logging, environment: faultEnvironment() });
  const repair = await failSync(server);
  writeFileSync(logOf(server), Buffer.alloc(statSync(logOf(server)).size));
  expect(await ask(server, 'SET', 'refused', 1)).not.toBe('OK');
  repair();
  await until('writes are accepted', async () => await ask(server, 'SET', 'later', 1) === 'OK');
  await server.stop();
  const again = await startTessera({ shards: 1, config: logging, dir: server.dir });
  expect(await ask(again, 'EXISTS', 'during', 'later')).toBe(2);
  await again.kill();
});

test.runIf(canInjectFaults)('a write that was uploaded after its sync had failed comes back from the archive', async () => {
  const config = healing();
  const server = await startTessera({ shards: 1, config, environment: faultEnvironment() });
  await write(server, 'SET', 'before', 1);
  await ask(server, 'CONFIG', 'SET', 'archive-interval', 3600);
  const { size } = statSync(logOf(server));
  await failSync(server);
  await ask(server, 'CONFIG', 'SET', 'archive-interval', 1);
  await uploaded(server);
  await server.kill();
  truncateSync(logOf(server), size);
  const again = await startTessera({ shards: 1, config, dir: server.dir });
  expect(await ask(again, 'EXISTS', 'before', 'during')).toBe(2);
  await again.kill();
});

test("neither a torn end nor another shard's later writes make up for an archived write", async () => {
  const [config, long] = [healing(), 'x'.repeat(300)];
  const server = await startTessera({ shards: 2, config });
  // The key b belongs to shard 0, and a to shard 1.
  await write(server, 'SET', 'b', 1);
  await ask(server, 'CONFIG', 'SET', 'archive-interval', 3600);
  await ask(server, 'SET', 'a', long);
  await server.kill();
  writeFileSync(logOf(server), `*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$900\r\n${long}`);
  const again = await startTessera({ shards: 2, config, dir: server.dir });
  expect(await ask(again, 'GET', 'b')).toBe('1');
  await again.kill();
});
