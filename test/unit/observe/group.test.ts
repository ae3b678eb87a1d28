/** A member's view of its group on its way through INFO to health, metrics and `tessera group status`. */
import { expect, test } from 'vitest';
import type { GroupView, MemberView } from '../../../src/commands/call/group.ts';
import { groupStateOf } from '../../../src/health/group-state.ts';
import { findLag, healthOf } from '../../../src/health/health.ts';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { Exposition } from '../../../src/http/metrics/exposition.ts';
import { addInfo } from '../../../src/http/metrics/info-metrics.ts';
import { Observer } from '../../../src/observe/observer.ts';
import { commandNames, FakeNode } from './fake-node.ts';

const member = (host: string, role: MemberView['role'], more: Partial<MemberView> = {}): MemberView =>
  ({ name: `${host}:6379`, host, port: 6379, role, isReachable: true, isInSync: role !== 'witness', lagBytes: undefined, ...more });
const [primary, replica, witness] = [member('a', 'primary'), member('b', 'replica', { lagBytes: 2048 }), member('[::1]', 'witness')];
const well: GroupView = { name: 'shop', me: 'a:6379', state: 'leading', trouble: '', epoch: 4, primary, members: [primary, replica, witness] };
const gone = { isReachable: false, isInSync: false, lagBytes: undefined };
const alone: Partial<GroupView> = { state: 'no-majority', trouble: 'NOQUORUM no majority', primary: undefined, members: [primary, { ...replica, ...gone }, { ...witness, ...gone }] };

function infoOf(change: Partial<GroupView>, ...sections: string[]): string {
  const files = { report: () => undefined, tlsError: '' };
  const node = Object.assign(new FakeNode(), { group: { view: () => ({ ...well, ...change }), files } });
  return new Observer(node, commandNames, node.startedMs).info(sections, node.startedMs);
}

test('INFO has the section by default, and only in a group', () => {
  expect(infoOf({})).toContain([
    '# Group', 'group_name:shop', 'group_myself:a:6379', 'group_role:primary',
    'group_state:leading', 'group_error:', 'group_epoch:4', 'group_primary:a:6379',
    'group_members:3', 'group_reachable_members:3', 'group_in_sync_members:2',
    'member0:address=a:6379,role=primary,reachable=1,eligible=1,in_sync=1',
    'member1:address=b:6379,role=replica,reachable=1,eligible=1,in_sync=1,lag_bytes=2048',
    'member2:address=[::1]:6379,role=witness,reachable=1,eligible=0,in_sync=0', '',
  ].join('\r\n'));
  const node = new FakeNode();
  const plain = new Observer(node, commandNames, node.startedMs);
  expect(plain.info(['group'], node.startedMs)).toBe('');
  expect(groupStateOf(fieldsOf(plain.info(['everything'], node.startedMs)))).toBeUndefined();
});

test('a member that loads its files says so', () => {
  const node = new FakeNode();
  Object.assign(node.config.values, { group: ['a:6379', 'b:6379', 'c:6379'], 'group-name': 'shop' });
  const info = new Observer(node, commandNames, node.startedMs).info(['group'], node.startedMs);
  expect(info).toBe('# Group\r\ngroup_name:shop\r\ngroup_state:loading\r\n');
  expect(groupStateOf(fieldsOf(info))).toBeUndefined();
});

test.each<[string, Partial<GroupView>, string[]]>([
  ['all members', {}, []],
  ['a witness that is gone', { members: [primary, replica, { ...witness, ...gone }] }, ['warning member-unreachable']],
  ['a listed replica that does not follow yet', { members: [primary, { ...replica, lagBytes: undefined }, witness] }, ['warning member-not-in-sync']],
  ['a replica that catches up', { members: [primary, { ...replica, isInSync: false }, witness] }, ['warning member-not-in-sync']],
  ['a replica that is never waited for', { members: [primary, { ...replica, isInSync: false, isEligible: false }, witness] }, []],
  ['full disks', { members: [primary, { ...replica, canWrite: false }, { ...witness, canVote: false }] }, ['warning member-cannot-write', 'warning member-cannot-vote']],
  ['two members', { members: [primary, replica] }, ['warning group-too-small']],
  ['an election', { state: 'electing', primary: undefined, members: [{ ...primary, ...gone }, replica, witness] }, ['down group-electing', 'warning member-unreachable']],
  ['no majority', alone, ['down group-no-majority', 'warning member-unreachable', 'warning member-unreachable']],
])('the health of a member that sees %s', (_, change, expected) => {
  // A member passes commands on while it does not follow the stream.
  const health = healthOf({ info: `${infoOf(change, 'group')}master_link_status:down\r\n` });
  expect(health.problems.map(({ level, code }) => `${level} ${code}`)).toEqual(expected);
  expect(health.isReady).toBe(change.state === undefined);
});

test('a rolling restart waits for the replica that catches up, and for an election', () => {
  const members = [primary, { ...replica, isInSync: false }, witness];
  const lagOf = (change: Partial<GroupView>): string | undefined => findLag({ info: infoOf({ members, ...change }, 'group') })?.code;
  expect(members.map(({ name }) => lagOf({ me: name, state: name === primary.name ? 'leading' : 'following' }))).toEqual([undefined, 'member-not-in-sync', undefined]);
  expect(lagOf(alone)).toBe('group-no-majority');
  expect(findLag({ info: 'master_link_status:down' })?.code).toBe('primary-link-down');
});

function linesOf(change: Partial<GroupView>): string[] {
  const metrics = new Exposition();
  addInfo(metrics, infoOf(change, 'group'), 1000).toArray();
  expect(metrics.toString()).not.toMatch(/HELP tessera_group_\w+ A field/);
  return metrics.toString().split('\n').filter((line) => line.startsWith('tessera_group_')).map((line) => line.slice('tessera_group_'.length));
}

test('a failing disk shows in the metrics, and holds a rolling restart up unless it is the primary\'s', () => {
  const members = [{ ...primary, canWrite: false }, replica, { ...witness, canVote: false }];
  expect(linesOf({ members })).toEqual(expect.arrayContaining(['member_can_write{member="a:6379"} 0', 'member_can_vote{member="[::1]:6379"} 0']));
  const lags = [{}, { me: witness.name, state: 'following' as const }].map((change) => findLag({ info: infoOf({ members, ...change }, 'group') })?.code);
  expect(lags).toEqual([undefined, 'member-cannot-vote']);
});

test('metrics tell who leads, who is in sync, and the lag', () => {
  expect(linesOf({})).toEqual([
    'info{name="shop",myself="a:6379"} 1', 'epoch 4', 'has_primary 1', 'has_majority 1', 'files_differences 0', 'files_unreadable 0', 'copies 2',
    'member_primary{member="a:6379"} 1', 'member_primary{member="b:6379"} 0', 'member_primary{member="[::1]:6379"} 0',
    'member_reachable{member="a:6379"} 1', 'member_reachable{member="b:6379"} 1', 'member_reachable{member="[::1]:6379"} 1',
    'member_in_sync{member="a:6379"} 1', 'member_in_sync{member="b:6379"} 1',
    'member_eligible{member="a:6379"} 1', 'member_eligible{member="b:6379"} 1',
    'member_can_vote{member="a:6379"} 1', 'member_can_vote{member="b:6379"} 1', 'member_can_vote{member="[::1]:6379"} 1',
    'member_can_write{member="a:6379"} 1', 'member_can_write{member="b:6379"} 1', 'member_lag_bytes{member="b:6379"} 2048',
  ]);
  expect(linesOf(alone)).toEqual(expect.arrayContaining(['has_primary 0', 'has_majority 0', 'member_primary{member="a:6379"} 0', 'member_in_sync{member="b:6379"} 0']));
});
