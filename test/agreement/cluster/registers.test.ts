/** The registers of synchronous replication and the flags of witnesses, as nodes.conf keeps them and the bus carries them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseNodesConf, printNodesConf } from '../../../src/cluster/nodes-conf.ts';
import { parseHolding } from '../../../src/cluster/sync/holding.ts';
import { encode, parseStatement, rosterOf } from '../../../src/cluster/sync/register.ts';
import { votersOf } from '../../../src/cluster/voters.ts';
import { claimPort } from '../../support/free-port.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import { connect, startRedis } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { myShard } from '../../unit/cluster/support.ts';

const text = readFileSync(new URL('../../formats/cluster-sync-1/nodes.conf', import.meta.url), 'utf8');
const checked = readFileSync(new URL('../../formats/cluster-sync-2/nodes.conf', import.meta.url), 'utf8');
const state = parseNodesConf(text, 0, myShard);
const roster = rosterOf(state, state.owners.at(0))!;

test('the file of a witness gives it its vote and the rosters again, and is written with a checksum', () => {
  expect(votersOf(state).map(({ port }) => port)).toEqual([7002, 7003, 7001]);
  expect(roster).toMatchObject({ epoch: 3n, version: 5, copies: { length: 2 }, keepers: [{ length: 3 }] });
  expect([...parseHolding(roster.holding)!.moves.values()]).toMatchObject([{ role: 'granted', ranges: [{ start: 0, end: 99 }] }]);
  expect(printNodesConf(state)).toBe(checked);
  expect(parseNodesConf(checked, 0, myShard)).toEqual(state);
});

test('a changed vote stops the start', () => {
  expect(() => parseNodesConf(checked.replace('lastVoteEpoch ', 'lastVoteEpoch 1'), 0, myShard)).toThrow(/^line 6: its checksum is wrong/);
});

test('a damaged register stops the start', () => {
  expect(() => parseNodesConf(text.replace(/\w{4}\n$/, '\n'), 0, myShard)).toThrow(/^line 6: the value of register-\w+ is damaged$/);
});

test.each([
  { epoch: -1n }, { epoch: 4n }, { version: 'one' }, { primaryId: 'me' }, { copies: [1] }, { keepers: ['id'] }, { holding: '0-16384' }, { holding: 'granted-1=2' },
])('a statement whose roster has %o is passed over', (change) => {
  const statement = (changed: object) => encode({ shardId: myShard, copyId: '', wantsAnswer: true, register: { epoch: 3n, writerId: '', roster: { ...roster, ...changed } } });
  expect(parseStatement(statement({}))?.register.roster).toEqual(roster);
  expect(parseStatement(statement(change))).toBeUndefined();
});

test.runIf(hasRedis())('redis-server starts from that file', async () => {
  const [dir, port, busPort, gone] = [makeTempDir('nodes-conf'), await claimPort(), await claimPort(), await claimPort()];
  writeFileSync(join(dir, 'nodes.conf'), checked.replaceAll(/:\d+@\d+/g, `:${gone}@${gone}`));
  const server = await startRedis({ dir, port, config: { 'cluster-enabled': 'yes', 'cluster-port': String(busPort) } });
  const client = await connect(server);
  expect(String(await client.call('CLUSTER', 'MYID'))).toBe(state.myId);
  client.close();
  await server.stop();
});
