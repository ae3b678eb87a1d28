/** What the live page is told of a cluster, and how it reaches the other nodes. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import type { TestServer } from '../../../src/testing/test-server.ts';
import { ask } from '../../support/http-request.ts';
import { firstFrame, pageCommands } from '../../support/live-frames.ts';

let cluster: TestCluster;
let [here, other, third]: TestServer[] = [];
let otherId: string;

beforeAll(async () => {
  cluster = await TestCluster.start({ primaries: 3, 'cluster-forward': true, 'latency-target': 0 });
  [here, other, third] = await Promise.all(['b', 'c', 'a'].map((key) => cluster.primaryOf(key)));
  otherId = String(await other!.command('CLUSTER', 'MYID'));
  await other!.command('SET', 'c', 'there');
});
afterAll(() => cluster.stop());

const hasAnswers = ({ cluster: { members } }: any): boolean => members.every(({ load, failure }: any) => load !== undefined || failure !== undefined);
const memberOf = (frame: any): any => frame.cluster.members.find(({ id }: any) => id === otherId);

test('every node is shown with its load, its page, its problems, and the slots that it moves', async () => {
  const thirdId = String(await third!.command('CLUSTER', 'MYID'));
  await other!.command('CLUSTER', 'SETSLOT', '6000', 'MIGRATING', thirdId);
  await third!.command('CLUSTER', 'SETSLOT', '6000', 'IMPORTING', otherId);
  await other!.command('CONFIG', 'SET', 'maxmemory', '1');
  const frame = await firstFrame(here!.httpPort, hasAnswers);
  expect(memberOf(frame).load).toMatchObject({
    keys: 1,
    fullness: expect.toSatisfy((share) => share > 1),
    page: { scheme: 'http', port: other!.httpPort },
  });
  expect(frame.cluster.moves).toEqual([{ slots: '6000', sourceId: otherId, targetId: thirdId, stage: 'key by key' }]);
  expect(frame.problems).toContainEqual(expect.objectContaining({ code: 'out-of-memory', nodeId: otherId }));
  await other!.command('CONFIG', 'SET', 'maxmemory', '0');
  for (const node of [other!, third!]) await node.command('CLUSTER', 'SETSLOT', '6000', 'STABLE');
});

test('each node lists its own keys, though it forwards the commands of other clients', async () => {
  expect((await pageCommands(here!.httpPort, ['DBSIZE', 'GET c'])).body).toMatch(/^:0\r\n-MOVED/);
  expect((await pageCommands(third!.httpPort, ['DBSIZE'], { node: otherId })).body).toBe(':1\r\n');
});

test('another node is asked as the page\'s user, who needs the rights on both', async () => {
  const there = (login: string, ...commands: string[]): Promise<string> => pageCommands(here!.httpPort, commands, { node: otherId, login }).then(({ body }) => body);
  expect((await pageCommands(here!.httpPort, ['GET c'], { node: `127.0.0.1:${other!.port}` })).body).toBe('$5\r\nthere\r\n');
  expect(await there('', 'CONFIG SET maxmemory 1')).toContain('not passed on');
  await here!.command('ACL', 'SETUSER', 'ann', 'on', '>pass', '~*', '+@all', '-strlen');
  expect(await there('ann:pass', 'GET c')).toContain('does not accept your user');
  const frame = await firstFrame(here!.httpPort, hasAnswers, 'ann:pass');
  expect(memberOf(frame).failure).toContain('does not accept your user');
  expect(frame.problems.map(({ code }: any) => code)).not.toContain('node-silent');
  await other!.command('ACL', 'SETUSER', 'ann', 'on', '>pass', '~*', '+@all', '-del');
  expect(await there('ann:pass', 'GET c', 'DEL c')).toMatch(/^\$5\r\nthere\r\n-NOPERM/);
  expect(await there('ann:pass', 'STRLEN c')).toContain('NOPERM');
});

test('while clients get CLUSTERDOWN, the page and the readiness check both say so', async () => {
  await other!.kill();
  const frame = await firstFrame(here!.httpPort, (seen) => hasAnswers(seen) && seen.problems[0]?.level === 'down');
  expect(frame.problems.filter(({ level }: any) => level !== 'advice')).toMatchObject([{ code: 'cluster-down' }, { code: 'node-failed', nodeId: otherId }]);
  await expect(here!.command('GET', 'b')).rejects.toThrow('CLUSTERDOWN');
  expect(await ask(here!.httpPort, '/health/ready')).toMatchObject({ status: 503, body: `${frame.problems[0].summary}\n` });
  expect(await pageCommands(here!.httpPort, ['GET c'], { node: otherId })).toMatchObject({ status: 502, body: expect.stringContaining('connection refused') });
});
