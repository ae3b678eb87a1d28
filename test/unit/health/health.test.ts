import { expect, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { membersOf } from '../../../src/health/members.ts';

const well = ['role:master', 'loading:0', 'maxclients:100', 'connected_clients:3', 'rejecting_commands:none', 'aof_last_write_status:ok',
  'rdb_last_bgsave_status:ok', 'maxmemory:0', 'used_memory:95', 'maxmemory_policy:noeviction', 'shard0:busy_percent=5', 'door:busy_percent=7'];
const found = (health: ReturnType<typeof healthOf>): string[] => health.problems.map(({ level, code }) => `${level} ${code}`);

test.each([
  [[], []],
  [['loading:1', 'rejecting_commands:LOADING'], ['down loading']],
  [['cold_last_write_status:err'], ['warning cold-write-failed']],
  [['aof_last_write_status:err', 'rejecting_commands:MISCONF'], ['error aof-failed']],
  [['rdb_last_bgsave_status:err', 'rejecting_commands:MISCONF'], ['error snapshot-failed']],
  [['rdb_last_bgsave_status:err'], ['warning snapshot-failed']],
  [['aof_enabled:1', 'aof_last_bgrewrite_status:err'], ['warning rewrite-failed']],
  [['archive_state:failing', 'archive_error:there is no bucket'], ['warning archive-failing']],
  [['archive_state:refused', 'archive_error:the data here is a copy'], ['error archive-failing']],
  [['set_aside_bytes:9', 'set_aside_disk_free_bytes:100'], []],
  [['set_aside_bytes:10', 'set_aside_disk_free_bytes:100'], ['advice files-set-aside']],
  [['set_aside_bytes:100', 'set_aside_disk_free_bytes:100'], ['warning files-set-aside']],
  [['archive_state:uploading', 'archive_interval_seconds:5', 'archive_lag_seconds:71'], ['warning archive-late']],
  [['archive_state:uploading', 'archive_interval_seconds:5', 'archive_lag_seconds:0', 'archive_clock_skew_seconds:-9'], ['warning archive-clock']],
  [['archive_state:uploading', 'archive_interval_seconds:5', 'archive_lag_seconds:0', 'archive_last_upload_age_seconds:9000'], []],
  [['master_link_status:down', 'rejecting_commands:READONLY'], ['error primary-link-down']],
  [['master_link_status:down', 'rejecting_commands:MASTERDOWN,READONLY'], ['down primary-link-down']],
  [['master_link_status:up', 'rejecting_commands:READONLY'], []],
  [['rejecting_commands:NOREPLICAS', 'slave0:ip=a,port=1,state=online,lag=11'], ['error too-few-replicas', 'warning replica-silent']],
  [['maxmemory:100'], ['advice memory-nearly-full']],
  [['maxmemory:100', 'maxmemory_policy:allkeys-lru'], []],
  [['maxmemory:100', 'cold_keys:7'], []],
  [['maxmemory:90', 'maxmemory_policy:volatile-lru', 'rejecting_commands:OOM,BUSY'], ['error out-of-memory', 'error busy-script']],
  [['paused_reason:client_pause', 'paused_actions:write'], ['error paused']],
  [['connected_clients:95'], ['advice clients-nearly-full']],
  [['shard0:busy_percent=95', 'door:busy_percent=99', 'connected_clients:100'], ['error clients-full', 'advice shards-busy', 'advice main-thread-busy']],
])('a node with %j has the problems %j', (lines, expected) => {
  const health = healthOf({ info: [...well, ...lines].join('\r\n') });
  expect(found(health)).toEqual(expected);
  expect(health.isReady).toBe(!expected.some((text) => text.startsWith('down')));
  expect(health.isWell).toBe(expected.every((text) => text.startsWith('advice')));
});

const line = (id: string, flags: string, rest: string, primary = '-'): string => `${id} 127.0.0.1:700${id}@1700${id} ${flags} ${primary} 0 0 1 ${rest}`;
const [me, second, third] = [line('0', 'myself,master', 'connected 0-5460'), line('1', 'master', 'connected 5461-10922'), line('2', 'master', 'connected 10923-16383')];

test.each([
  ['all nodes', 'ok', [me, second, third, line('3', 'handshake', 'disconnected')], [], ''],
  ['no slots', 'fail', [line('0', 'myself,master', 'connected')], ['down cluster-down', 'error slots-unassigned'], 'not been formed'],
  ['a gap that is allowed', 'ok', [me, second], ['error slots-unassigned'], 'Commands for their keys fail'],
  ['a primary that has just died', 'ok', [me, second, line('2', 'master', 'disconnected 10923-16383'), line('3', 'slave', 'connected', '2')], ['error node-unreachable'], 'a replica takes over'],
  ['a failed primary', 'fail', [me, second, line('2', 'master,fail', 'disconnected 10923-16383')], ['down cluster-down', 'error node-failed'], 'full-coverage'],
  ['a failed replica', 'ok', [me, second, third, line('3', 'slave,fail', 'disconnected', '2')], ['warning node-failed'], '127.0.0.1:7002 has one replica less'],
  ['a minority', 'fail', [me, line('1', 'master,fail?', 'connected 5461-16383')], ['down cluster-down', 'error node-unreachable'], 'reaches 1 of 2'],
])('a cluster with %s', (_, state, lines, expected, detail) => {
  const health = healthOf({ info: well.join('\r\n'), cluster: { info: `cluster_state:${state}\r\n`, nodes: `${lines.join('\n')}\n` } });
  expect(found(health)).toEqual(expected);
  expect(health.problems[0]?.detail ?? '').toContain(detail);
});

test('a failed node that has lost its address is named by its id', () => {
  const id = 'c0ffee'.padEnd(40, '1');
  const nodes = `${[me, second, third, `${id} :0@0 master,fail,noaddr - 0 0 1 disconnected`].join('\n')}\n`;
  const health = healthOf({ info: well.join('\r\n'), cluster: { info: 'cluster_state:ok\r\n', nodes } });
  expect(health.problems).toMatchObject([
    { summary: 'the primary c0ffee11 has failed', detail: `It has no slots. Remove ${id} from the cluster.` },
  ]);
});

test('a node that is forming a cluster says what it waits for', () => {
  const cluster = { info: 'cluster_state:fail\r\ncluster_forming_status:waiting for nodes: 5 of 6 are here\r\n', nodes: line('0', 'myself,master', 'connected') };
  expect(healthOf({ info: well.join('\r\n'), cluster }).problems[0]).toMatchObject({ scope: 'node', summary: 'the cluster is not formed: waiting for nodes: 5 of 6 are here' });
});

test('members have their names, slots and open slots', () => {
  expect(membersOf('a ::1:7000@17000 myself,master - 0 0 1 connected 0-9 11 [5->-b] [20-<-b]\nb 10.0.0.2:7001@17001,db.internal,shard-id=1 slave a 0 0 1 disconnected\n')).toMatchObject([
    { ip: '::1', address: '[::1]:7000', slotCount: 11, openSlots: [{ slot: 5, sourceId: 'a', targetId: 'b' }, { slot: 20, sourceId: 'b', targetId: 'a' }] },
    { ip: '10.0.0.2', address: 'db.internal:7001', primaryId: 'a', isLinked: false, ranges: [] },
  ]);
});

test('a node of a cluster that cannot save its votes has a problem of its own', () => {
  const { problems } = healthOf({ info: well.join('\r\n'), cluster: { info: 'cluster_state:ok\r\ncluster_can_vote:0\r\n', nodes: [me, second, third].join('\n') } });
  expect(problems).toMatchObject([{ code: 'node-cannot-vote', scope: 'node' }]);
});

test.each([[74, true], [10, false]])('full memory with %d of 100 cold bytes names that limit: %s', (bytes, isNamed) => {
  const lines = ['rejecting_commands:OOM', 'maxmemory_cold:100', `cold_bytes:${bytes}`];
  const { problems } = healthOf({ info: [...well, ...lines].join('\r\n') });
  expect(problems[0]!.detail.includes('maxmemory-cold')).toBe(isNamed);
});
