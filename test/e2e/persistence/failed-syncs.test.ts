/** After a failed sync Linux reads pages from its cache that the disk lacks. On ext4 that can stay so even if they are overwritten and synced. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { NodesFile } from '../../../src/cluster/nodes-file.ts';
import { longOnly } from '../../support/long-run.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { thinVolume } from '../../support/thin-volume.ts';
import { until } from '../../support/until.ts';

describe.skipIf(thinVolume() === undefined)('what is synced after a failed sync survives a reboot', () => {
  test.each([
    { appendfsync: 'always', isKilled: false }, { appendfsync: 'everysec', isKilled: true },
    ...longOnly({ appendfsync: 'always', isKilled: true }, { appendfsync: 'everysec', isKilled: false }),
  ])('the AOF under $appendfsync (killed meanwhile: $isKilled)', async ({ appendfsync, isKilled }) => {
    const volume = thinVolume()!;
    const options = { dir: volume.dir, shards: 1, config: { appendonly: 'yes', appendfsync } };
    let server = await startTessera(options);
    let client = await connect(server);
    volume.exhaust();
    // Under `always` this client is disconnected.
    await client.call('SET', 'during', 'x'.repeat(50_000)).catch(() => undefined);
    await until('the sync has failed', () => server.log.includes('Error writing to the AOF file'));
    if (isKilled) await server.kill();
    volume.extend();
    if (isKilled) server = await startTessera(options);
    client = await connect(server);
    await until('writes are accepted', async () => String(await client.callRaw('SET', 'after', '2')) === '+OK\r\n');
    expect(await client.call('WAITAOF', '1', '0', '0')).toEqual([1, 0]);
    const digest = await client.call('DEBUG', 'DIGEST');
    await server.kill();

    volume.remount();
    server = await startTessera(options);
    client = await connect(server);
    const found = [await client.call('GET', 'after'), await client.call('DEBUG', 'DIGEST')];
    await server.kill();
    expect(found).toEqual(['2', digest]);
  });

  describe('nodes.conf', () => {
    test.each(['as it is', 'after a change', 'by the next process'])('%s', async (how) => {
      const volume = thinVolume()!;
      const path = `${volume.dir}/nodes.conf`;
      let file = new NodesFile(path);
      await file.write('first\n');
      await file.sync();
      volume.exhaust();
      await file.write(how === 'as it is' ? 'last\n' : 'second\n');
      await expect(file.sync()).rejects.toThrow('fsync');
      volume.extend();
      if (how === 'by the next process') file = new NodesFile(path);
      if (how !== 'as it is') await file.write('last\n');
      await file.sync();
      volume.remount();
      expect(readFileSync(path, 'utf8')).toBe('last\n');
    });
  });
});
