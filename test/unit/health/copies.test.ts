/** What is said about the copies of the data: whether a node may stop, whether writes have one copy, and the events of the live page. */
import { expect, test } from 'vitest';
import { reasonToStay } from '../../../src/health/reason-to-stay.ts';
import { findSingleCopy } from '../../../src/health/single-copy.ts';
import { Events } from '../../../src/http/live/events.ts';

const states = { inSync: 'reachable=1,in_sync=1,lag_bytes=0', behind: 'reachable=1,in_sync=0', away: 'reachable=0,in_sync=0', asynchronous: 'reachable=1,eligible=0,in_sync=0' };

function groupInfo(myself: string, replica: keyof typeof states, ...more: string[]): string {
  return [
    'group_state:leading', `group_myself:${myself}`, 'group_primary:a', 'group_epoch:1', 'member0:address=a,role=primary,reachable=1,in_sync=1',
    `member1:address=b,role=replica,${states[replica]}`, 'member2:address=c,role=witness,reachable=1,in_sync=0', ...more,
  ].join('\r\n');
}

test.each([
  ['a', 'inSync', false, false], ['a', 'behind', true, true], ['b', 'behind', false, true], ['c', 'behind', false, true], ['a', 'away', false, true], ['a', 'asynchronous', false, true],
] as const)('the member %s, while the replica b is %s: has to stay %s, one copy %s', (myself, replica, stays, isSingle) => {
  const info = groupInfo(myself, replica);
  expect([reasonToStay({ info }) !== '', findSingleCopy({ info }).length > 0]).toEqual([stays, isSingle]);
});

test.each([
  ['online', 'a,b', 'connected', false], ['online', 'a', 'connected', true], ['send_bulk', 'a,c', 'connected', true], ['online', 'a', 'disconnected', false],
])("a cluster's primary with a follower that is %s, the roster %s and a replica that is %s has to stay: %s", (state, ids, link, stays) => {
  const nodes = `a :1@2 myself,master - 0 0 1 connected 0-16383\nb :1@2 slave a 0 0 1 ${link}`;
  expect(reasonToStay({ info: `slave0:ip=b,port=1,state=${state}`, cluster: { info: `cluster_in_sync:${ids}\r\n`, nodes } }) !== '').toBe(stays);
});

test.each([
  [':1@2,pod-1 master - 0 0 0 connected', 'a', true], [':1@2,pod-1 master - 0 0 0 disconnected', 'a', false], [':1@2,pod-1 master - 0 0 0 connected', 'a,d', false],
  [':3@4,pod-1 master - 0 0 0 connected', 'a', false], [':1@2,pod-1 slave e 0 0 0 connected', 'a', false],
])('beside the node %s, a primary with the roster %s whose replica at pod-1:1 is gone has to stay: %s', (line, ids, stays) => {
  const nodes = `a :1@2,pod-0 myself,master - 0 0 1 connected 0-16383\nb :1@2,pod-1 slave,fail a 0 0 1 disconnected\nc ${line}`;
  expect(reasonToStay({ info: '', cluster: { info: `cluster_in_sync:${ids}\r\n`, nodes } }) !== '').toBe(stays);
});

test('events tell what has changed, the newest first', () => {
  const events = new Events();
  const infos = [groupInfo('a', 'inSync'), groupInfo('a', 'away'), groupInfo('a', 'away'), groupInfo('a', 'inSync', 'group_epoch:2', 'rdb_saves:1')];
  for (const [atMs, info] of infos.entries()) events.record(info, [], atMs);
  expect(events.recent.map(({ atMs, text }) => `${atMs} ${text}`)).toEqual([
    '3 a was elected primary, in epoch 2.', '3 b is in sync.', '3 b answers again.', '3 A snapshot was saved.', '1 b is no longer in sync.', '1 b stopped answering.',
  ]);
});

const lost = 'data_files_lost:/data is gone';
test.each([
  ['a primary that has lost its files', [lost], true],
  ["a group's primary that has", [lost, 'group_state:leading'], true],
  ['a member that has, while there is no primary', [lost, 'group_state:electing', 'master_link_status:up'], true],
  ['a member that has, and follows', [lost, 'group_state:following'], false],
  ['a replica that has, and is linked', [lost, 'master_link_status:up'], false],
  ['a replica that has, and is cut off', [lost, 'master_link_status:down'], true],
  ['a stuck node that has', [lost, 'stuck_shards:1'], false],
  ['a stuck primary whose replica is behind', [groupInfo('a', 'behind', 'stuck_shards:1')], false],
])('%s has to stay or not', (_, lines, stays) => {
  expect(reasonToStay({ info: lines.join('\r\n') }) !== '').toBe(stays);
});
