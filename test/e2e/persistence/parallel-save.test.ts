/** A large snapshot is compressed on several threads. */
import { getPriority } from 'node:os';
import { expect, test } from 'vitest';
import { hostLimits } from '../../../src/base/host-limits.ts';
import { threadTimes } from '../../../src/benchmark/processor-time.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const waitMs = 90_000;
const canRun = process.platform === 'linux' && hostLimits().cores >= 2;

/** Returns undefined if a thread has ended while the list was read. */
function compressorsOf({ pid }: Server): number[] | undefined {
  try {
    return threadTimes(pid).flatMap(({ id, name }) => (name === 'compress' ? [Number(id)] : []));
  } catch {
    return undefined;
  }
}

test.runIf(canRun)('its threads keep their priority, write all data, and end', { timeout: 3 * waitMs }, async () => {
  const config = { save: '', appendonly: 'no', cores: '4', 'enable-debug-command': 'yes' };
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server, 'tcp', waitMs);
  await client.call('DEBUG', 'POPULATE', '10000', 'key', '8000');
  const digest = await client.call('DEBUG', 'DIGEST');
  // Snapshots that follow each other at once share their threads.
  const save = async (): Promise<number | undefined> => {
    expect(await client.call('SAVE')).toBe('OK');
    return compressorsOf(server)?.map((id) => getPriority(id))[0];
  };
  expect(await until('a thread compresses', save, waitMs)).toBe(getPriority(server.pid));
  await save();
  await until('the threads have ended', () => compressorsOf(server)?.length === 0);
  expect(await client.call('DEBUG', 'RELOAD', 'NOSAVE')).toBe('OK');
  expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);

  await until('a thread compresses again', save, waitMs);
  await client.call('BGSAVE');
  client.close();
  await server.stop();
});
