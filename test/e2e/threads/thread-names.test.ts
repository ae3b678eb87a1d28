import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startTessera } from '../../support/start-server.ts';

test.runIf(process.platform === 'linux')('threads have names that tell what they do', async () => {
  const server = await startTessera({ shards: 2, config: { 'io-threads': '2', appendonly: 'yes' } });
  const tasks = `/proc/${server.pid}/task`;
  const names = (): string[] => readdirSync(tasks).map((task) => readFileSync(`${tasks}/${task}/comm`, 'latin1').trim());
  await expect.poll(names).toEqual(expect.arrayContaining(['door-1', 'door-2', 'shard-0', 'shard-1', 'aof']));
  await server.stop();
});
