/** Every command of the door fails somewhere within, and only the client that has sent it notices. `npm run defects` tries all places. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { fullNames, rows } from '../../src/commands/table/table.ts';
import { isLong } from '../support/long-run.ts';
import { CLOSED } from '../support/resp-client.ts';
import { connect } from '../support/start-server.ts';
import { breakCommand } from './break-command.ts';
import { startAlone, startInCluster } from './broken-servers.ts';
import type { BrokenServer } from './broken-servers.ts';
import { aloneCommands, clusterCommands, others } from './door-commands.ts';

const seed = 7;

// In the short run door.test.ts has defects in the door.
describe.runIf(isLong).each([
  ['a server alone', startAlone, aloneCommands],
  ['a member of a cluster', startInCluster, clusterCommands],
] as const)('%s', (_, start, commands) => {
  let its: BrokenServer;
  beforeAll(async () => { its = await start(); }, 200_000);
  afterAll(async () => { await Promise.all([its.server.kill(), its.peer.kill()]); });

  it('goes on after defects in all commands of the door', async () => {
    const random = new Random(seed);
    for (const command of commands) {
      const pointsMax = command.isTriedWhole === true ? Infinity : 1;
      // After a problem, each further command might wait in vain.
      const problems = await breakCommand({ server: its.server, random, pointsMax }, its.fill(command));
      expect(problems, `seed ${seed}`).toEqual([]);
    }
  });
});

it.runIf(isLong)('a defect in a save of nodes.conf ends the process, so that no later save waits for it', async () => {
  const { server, peer } = await startInCluster();
  const client = await connect(server);
  await client.call('CLIENT', 'SETNAME', 'throws-in-save:1');
  client.write('CLUSTER SAVECONFIG\r\n');
  expect(await client.readReply()).toBe(CLOSED);
  expect(await server.exited).toBe(1);
  expect(server.log).toContain('is broken by the test');
  await Promise.all([server.kill(), peer.kill()]);
});

it('is tried with each command of the door', () => {
  const tried = [...aloneCommands, ...clusterCommands].map(({ command }) => command.toLowerCase()).concat(others);
  const names = rows.flatMap((row, id) => ('place' in row && row.place === 'door' ? [row.name === fullNames[id] ? row.name : fullNames[id]!.replace('|', ' ')] : []));
  expect(names.filter((name) => !tried.some((command) => `${command} `.startsWith(`${name} `)))).toEqual([]);
});
