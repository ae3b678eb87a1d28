/** Six clients at one server of several shards, for tests of what they see of each other. */
import { afterAll, beforeAll, beforeEach } from 'vitest';
import type { RespClient } from './resp-client.ts';
import type { Server } from './server.ts';
import { borrowSubject } from './server-pool.ts';
import { connect } from './start-server.ts';

export interface Crowd {
  server: Server;
  /** The clients, which are new in each test. A test begins without keys. */
  clients: RespClient[];
}

/** Starts the server before a file's first test and stops it after the last. A test file calls this at its top. */
export function gatherCrowd(shards: number): Crowd {
  const crowd = {} as Crowd;
  beforeAll(async () => {
    crowd.server = await borrowSubject({ shards });
  });
  afterAll(async () => {
    await crowd.server.stop();
  });
  beforeEach(async () => {
    crowd.clients = await Promise.all(Array.from({ length: 6 }, async () => await connect(crowd.server)));
    await crowd.clients[0]!.call('FLUSHALL');
    return () => crowd.clients.forEach((client) => client.close());
  });
  return crowd;
}
