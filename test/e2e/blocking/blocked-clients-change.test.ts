/** What becomes of blocked clients when their rights or the role of the node change, with one door and with several. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CLOSED, encodeCommand, type RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

describe.each(['1', '2'])('with io-threads %s', (doors) => {
  let server: Server;
  let admin: RespClient;

  beforeAll(async () => {
    server = await startTessera({ shards: 2, config: { 'io-threads': doors } });
    admin = await connect(server);
  });
  afterAll(() => server.kill());

  async function blockedWorker(): Promise<RespClient> {
    await admin.pipeline([['DEL', 'jobs'], ['ACL', 'SETUSER', 'worker', 'reset', 'on', 'nopass', '~*', '+@all']]);
    const worker = await connect(server);
    await worker.pipeline([['AUTH', 'worker', 'any'], ['GET', 'other']]);
    worker.write(encodeCommand(['BLPOP', 'jobs', 0]));
    await until('the worker is blocked', async () => String(await admin.call('INFO', 'clients')).includes('blocked_clients:1\r'));
    return worker;
  }

  test.each([
    ['resetkeys', /^-NOPERM No permissions to access a key/, 1], ['-blpop', /^-NOPERM User worker has no permissions to run the 'blpop'/, 1], ['-get', /secret/, 0],
  ])('a client is served only if it still may be after %s', async (rule, reply, left) => {
    const worker = await blockedWorker();
    await admin.pipeline([['ACL', 'SETUSER', 'worker', rule], ['RPUSH', 'jobs', 'secret']]);
    expect(String(await worker.readReply())).toMatch(reply);
    expect(await admin.call('LLEN', 'jobs')).toBe(left);
    worker.close();
  });

  test('the reads of front doors count as those of I/O threads', async () => {
    expect(String(await admin.call('INFO', 'stats')).includes('io_threaded_reads_processed:0\r')).toBe(doors === '1');
  });

  test('a client is told and closed when the node becomes a replica', async () => {
    const worker = await blockedWorker();
    // The node follows itself, so that nobody else is dialled.
    await admin.call('REPLICAOF', '127.0.0.1', server.address.port);
    expect(String(await worker.readReply())).toMatch(/^-UNBLOCKED /);
    expect(await worker.readReply()).toBe(CLOSED);
  });
});
