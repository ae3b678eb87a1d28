/**
 * Tests that what random commands have made goes unchanged through snapshots from Tessera to redis-server, and back into
 * append-only files.
 */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { makeEpisode, perform } from '../../generator/episode.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const commandCount = 1500;
const seed = Number(process.env['TEST_SEED'] ?? 1);
let running: Server | undefined;
afterEach(async () => await running?.kill());

/** Starts a server on the file that is there, performs random commands and saves. Returns the digests before and after the commands. */
async function digestThenSave(start: typeof startTessera, dir: string, episode: number): Promise<[before: unknown, after: unknown]> {
  running = await start({ dir, shards: 1 + (episode % 3), config: { 'hash-max-listpack-entries': '20', 'zset-max-listpack-entries': '20', 'list-max-listpack-size': '10' } });
  const client = await connect(running, 'tcp', 60_000);
  const before = await client.call('DEBUG', 'DIGEST');
  await perform(client, makeEpisode(episode, commandCount));
  await client.call('SAVE');
  const after = await client.call('DEBUG', 'DIGEST');
  client.close();
  await running.stop();
  return [before, after];
}

test.runIf(hasRedis())(`(TEST_SEED=${seed})`, async () => {
  const dir = makeTempDir('random');
  let expected: unknown = '0'.repeat(40);
  for (const [step, start] of [startTessera, startRedis].entries()) {
    const [before, after] = await digestThenSave(start, dir, seed * 10 + step);
    expect(before).toBe(expected);
    expected = after;
  }
  const logs = makeTempDir('random');
  copyFileSync(join(dir, 'dump.rdb'), join(logs, 'dump.rdb'));
  running = await startTessera({ dir: logs, shards: 3, config: { appendonly: 'yes' } });
  const client = await connect(running, 'tcp', 60_000);
  expect(await client.call('DEBUG', 'DIGEST')).toBe(expected);
  client.close();
});
