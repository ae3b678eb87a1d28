/** Commands that load all data anew meet defects, and nothing is lost. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { isLong, sized } from '../support/long-run.ts';
import { startWithReplica } from './broken-servers.ts';
import type { BrokenServer } from './broken-servers.ts';
import { breakReloads } from './reloads.ts';

const seed = 7;
const reloads = sized(4, 12);

let its: BrokenServer;
beforeAll(async () => { its = await startWithReplica(); }, 200_000);
afterAll(async () => { await Promise.all([its.server.kill(), its.peer.kill()]); });

it.runIf(isLong)('loses nothing, wherever DEBUG RELOAD and DEBUG LOADAOF fail', async () => {
  expect(await breakReloads(its, new Random(seed), reloads), `seed ${seed}`).toEqual([]);
  expect(its.server.log).toContain('is broken by the test');
});
