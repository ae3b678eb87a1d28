/** Moves of slots meet defects while they go on in the background: they fail, nobody else notices, and no key is lost. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { isLong } from '../support/long-run.ts';
import { startInCluster } from './broken-servers.ts';
import type { BrokenServer } from './broken-servers.ts';
import { breakMoves } from './slot-moves.ts';

const seed = 7;
const moves = 10;

let its: BrokenServer;
beforeAll(async () => { its = await startInCluster(); }, 200_000);
afterAll(async () => { await Promise.all([its.server.kill(), its.peer.kill()]); });

it.runIf(isLong)('leaves each slot whole with one node, wherever a move fails', async () => {
  expect(await breakMoves(its, new Random(seed), moves), `seed ${seed}`).toEqual([]);
  const defects = its.server.log.split('is broken by the test","stack"').length - 1;
  expect(defects).toBeGreaterThan(0);
});
