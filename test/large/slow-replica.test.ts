/** A replica that takes nothing for a while slows its snapshot down, and neither ends it nor holds up clients. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isLong, sized } from '../support/long-run.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { fill, fingerprint, mib, strings, tag, together } from './data-sets.ts';

/** What stands before the data set: `$EOF:`, the 40 bytes that also end it, and a line end. */
const [markAt, markEnd, headBytes] = [5, 45, 47];

test.runIf(isLong)('the data set is whole although all of it is deleted while the replica reads nothing', async () => {
  // Both sizes are more than the sockets and the spool hold in memory.
  const set = together('all', [strings(1, sized(20, 40) * mib), strings(200, mib / sized(16, 4))]);
  const primary = await startTessera({ shards: 2, config: { 'cluster-enabled': 'yes' } });
  const client = await connect(primary);
  const replica = connectTcp(primary.address);
  onTestFinished(() => {
    replica.destroy();
    return primary.kill();
  });
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  await until('the cluster is up', async () => String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
  await fill(client, set);
  const expected = await fingerprint(client, set);

  replica.write('REPLCONF capa eof rdb-only 1\r\n');
  await once(replica, 'data');
  replica.pause().write('SYNC\r\n');
  await until('the data set is being sent', () => replica.read(0) === null && replica.readableLength > headBytes);
  expect(await client.call('DEL', ...set.keys.slice(0, 100))).toBe(100);
  // This deletes keys without naming them.
  expect(await client.call('CLUSTER', 'FLUSHSLOT', Number(await client.call('CLUSTER', 'KEYSLOT', tag)))).toBe('OK');
  expect(await client.call('DBSIZE')).toBe(0);

  const pieces: Buffer[] = [];
  for await (const piece of replica) pieces.push(piece as Buffer);
  const all = Buffer.concat(pieces);
  const sent = all.subarray(all.indexOf('$EOF:'));
  const mark = sent.subarray(markAt, markEnd);
  expect(sent.subarray(-mark.length)).toEqual(mark);
  const dir = makeTempDir('synced');
  writeFileSync(join(dir, 'dump.rdb'), sent.subarray(headBytes, -mark.length));
  const loaded = await startTessera({ shards: 1, dir });
  onTestFinished(() => loaded.kill());
  expect(await fingerprint(await connect(loaded), set)).toBe(expected);
});
