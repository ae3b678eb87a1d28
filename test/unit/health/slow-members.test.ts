import { expect, test } from 'vitest';
import { drawServer, serverStatusOf } from '../../../src/cli/status/server-status.ts';
import { findLag, healthOf } from '../../../src/health/health.ts';

function infoWith(replica: string, witness = ''): string {
  return [
    'group_state:following',
    'group_myself:b',
    'group_primary:a',
    'member0:address=a,role=primary,reachable=1,in_sync=1',
    `member1:address=b,role=replica,reachable=1,lag_bytes=0,${replica}`,
    `member2:address=c,role=witness,reachable=1,in_sync=0${witness}`,
  ].join('\r\n');
}

const summariesOf = (info: string): string[] => healthOf({ info }).problems.map(({ summary }) => summary);

test('slow links and disks are named, and fail no health check', () => {
  const info = infoWith('in_sync=1,slow_link_ms=400', ',slow_disk_ms=600');
  expect(summariesOf(info)).toEqual([
    'the link to the replica b is slow: an answer takes 400 ms',
    'the disk of the witness c is slow: a sync takes 600 ms',
  ]);
  expect([healthOf({ info }).isWell, findLag({ info })]).toEqual([true, undefined]);
});

test('a replica that is out of sync is said to be so because of its link, unless it is meant to be far away', () => {
  expect(healthOf({ info: infoWith('in_sync=0,slow_link_ms=400') }).problems).toMatchObject([
    { code: 'slow-link', detail: expect.stringContaining('Writes go on without it') },
    { code: 'member-not-in-sync' },
  ]);
  expect(summariesOf(infoWith('eligible=0,in_sync=0,slow_link_ms=400'))).toEqual([]);
});

test('outside a group, status names the slow replicas of a primary, and stays ok', () => {
  const info = [
    'role:master',
    'slow_replica0:ip=a,port=1,delay_ms=400,awaited=1,slow_disk=0',
    'slow_replica2:ip=b,port=2,delay_ms=900,awaited=0,slow_disk=1',
  ].join('\r\n');
  const status = serverStatusOf('p:1', info);
  expect(status.isWell).toBe(true);
  expect(drawServer(status, { width: 100, paint: (_, text) => text }).slice(-2)).toEqual([
    '  Warning: the link to the replica a:1 is slow: an answer takes 400 ms',
    '  Warning: the disk of the replica b:2 is slow: an answer takes 900 ms',
  ]);
  expect(healthOf({ info }).problems.map(({ detail }) => detail.split('.')[0])).toEqual([
    'Writes wait for it',
    'Writes go on without it, and its data is old',
  ]);
});

test('a slow link of the cluster bus is named, unless its node has failed', () => {
  const nodes = [
    'a 127.0.0.1:1@11 myself,master - 0 0 1 connected 0-16383',
    'b 127.0.0.1:2@12 master - 0 0 2 connected',
    'c 127.0.0.1:3@13 master,fail - 0 0 3 connected',
  ].join('\n');
  const { problems } = healthOf({
    info: '',
    cluster: { info: 'cluster_state:ok\r\ncluster_slow_links:b=320,c=500', nodes },
  });
  expect(problems.map(({ summary }) => summary)).toEqual([
    'the link to the node 127.0.0.1:2 is slow: an answer takes 320 ms',
    'the primary 127.0.0.1:3 has failed',
  ]);
});
