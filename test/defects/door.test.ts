/** Whatever fails in what the door does for one client, nobody else notices. `npm run defects -- --only door` tries all places. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import type { Server } from '../support/server.ts';
import { breakDoor, conversations } from './break-door.ts';
import { startWithBrokenDoor } from './broken-servers.ts';

const seed = 7;
const pointsMax = 3;

let server: Server;
beforeAll(async () => { server = await startWithBrokenDoor(); }, 200_000);
afterAll(async () => { await server.kill(); });

it.each(Object.keys(conversations))('others go on after defects in %s', async (about) => {
  expect(await breakDoor({ server, random: new Random(seed), pointsMax }, about), `seed ${seed}`).toEqual([]);
  expect(server.log).toContain('is broken by the test');
});
