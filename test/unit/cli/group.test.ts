/** The arguments of `tessera group`, and what `status` makes of the members' answers. */
import { expect, test } from 'vitest';
import type { Answer } from '../../../src/cli/group/ask-group.ts';
import { statusOf } from '../../../src/cli/group/collect-group.ts';
import { drawGroup } from '../../../src/cli/group/draw-group.ts';
import { groupStateOf } from '../../../src/health/group-state.ts';
import { healthOf } from '../../../src/health/health.ts';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { requestOf, runLine } from '../../support/command-line.ts';

const parse = (line: string): unknown => requestOf(['group', ...line.split(' ')]);

test.each([
  ['create g', { dir: 'g', memberCount: 3, hasWitness: false, basePort: 7000 }],
  ['create -d g -n 5 --witness -p 65531 -- --appendonly yes', { memberCount: 5, hasWitness: true, basePort: 65_531, directives: ['appendonly "yes"'] }],
  ['status a:1 --json -a secret', { from: { host: 'a', port: 1 }, asJson: true, access: { login: { password: 'secret' } } }],
  ['add a:1 [::1]:2', { action: 'add', from: { host: 'a', port: 1 }, member: '[::1]:2' }],
  ['remove --dir g b:2', { action: 'remove', from: { dir: 'g' }, member: 'b:2' }],
  ['failover a:1', { action: 'failover', member: undefined }],
  ['stop g', { action: 'stop', dir: 'g' }],
])('reads %s', (line, request) => {
  expect(parse(line)).toMatchObject(request);
});

test.each([
  ['create g -n 4', "--members is 3 or 5, not '4'"],
  ['create g -p 65534', '--base-port is a number from 1 to 65533'],
  ['add a:1', 'MEMBER is missing'],
  ['remove a:1 b', "'b' is no HOST:PORT"],
  ['failover', 'SERVER is missing'],
  ['failover a:1 b:2 c:3', "'c:3' is one word too many"],
])('refuses %s', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

const members = ['member0:address=c:1,role=witness,reachable=1,in_sync=0', 'member1:address=a:1,role=primary,reachable=1,in_sync=1', 'member2:address=b:1,role=replica,reachable=1,in_sync=1,lag_bytes=2048'];

function answerOf(myself: string, ...lines: string[]): Answer {
  const text = [
    'tessera_version:0.1.0', 'db0:keys=12', 'used_memory:1048576', 'connected_clients:4', 'group_name:shop', `group_myself:${myself}`, 'group_epoch:2', 'group_primary:a:1',
    `group_state:${myself === 'a:1' ? 'leading' : 'following'}`, ...members, ...lines,
  ].join('\r\n');
  return { group: groupStateOf(fieldsOf(text))!, health: healthOf({ info: text }), info: fieldsOf(text) };
}

/** Returns the status as it is when c:1 is asked first. */
function statusWith(changes: Record<string, Answer | string>): ReturnType<typeof statusOf> {
  const answers = { 'a:1': answerOf('a:1'), 'b:1': answerOf('b:1'), 'c:1': answerOf('c:1'), ...changes };
  return statusOf(answers['c:1'], new Map(Object.entries(answers)));
}

test('a group that is well is drawn as its primary sees it', () => {
  expect(statusWith({})).toMatchObject({ isWell: true, seenBy: 'a:1' });
  expect(drawGroup(statusWith({}), { width: 100, paint: (_, text) => text })).toEqual([
    '● Group ok · shop · 3 members · 2 of 2 copies in sync · epoch 2',
    '',
    '  MEMBER  ROLE     STATE      LAG  KEYS  MEMORY  OPS/S  CLIENTS  VERSION',
    '  a:1     primary  leads             12   1.00M      0        3  Tessera 0.1.0',
    '  b:1     replica  in sync  2.00K    12   1.00M      0        3  Tessera 0.1.0',
    '  c:1     witness  votes                             0        3  Tessera 0.1.0',
  ]);
});

const differing = (myself: string, ...names: string[]): Answer => ({
  ...answerOf(myself, `group_files_differences:${names.length}`),
  differences: names.map((name) => ({ name, remedy: 'apply', files: '1', running: '2' })),
});

const warningsIf = (...lists: string[][]): string[] => {
  const answers = lists.map((names, i) => differing(`${'abc'[i]}:1`, ...names));
  const { warnings } = statusWith(Object.fromEntries(answers.map((answer) => [answer.group.myself, answer])));
  return warnings.map((text) => text.replace(/ the configuration files differ.*|, but most.*/, ''));
};

test('after a harmless change from one file, the warning names the member that has it', () => {
  const lone = 'c:1: the group runs with its lfu-log-factor';
  expect(warningsIf(['lfu-log-factor'], ['lfu-log-factor'])).toEqual([lone]);
  expect(warningsIf(['lfu-log-factor', 'timeout'], ['lfu-log-factor'])).toEqual(['a:1:', lone]);
  expect(warningsIf(['lfu-log-factor'])).toEqual(['a:1:']);
  expect(warningsIf(['timeout'], ['timeout'])).toEqual(['a:1:', 'b:1:']);
  expect(warningsIf(['lfu-log-factor'], ['lfu-log-factor'], ['lfu-log-factor'])).toEqual(['a:1:', 'b:1:', 'c:1:']);
});

test('zones are drawn where members have them', () => {
  const lines = drawGroup(statusWith({ 'b:1': answerOf('b:1', 'availability_zone:east') }), { width: 100, paint: (_, text) => text });
  expect(lines.slice(2, 5).map((line) => line.split(/ {2,}/).at(-1))).toEqual(['ZONE', 'Tessera 0.1.0', 'east']);
});

const settings = (policy: string, requirepass: string): Map<string, string> => new Map(Object.entries({ 'maxmemory-policy': policy, requirepass }));

test('other versions and settings are named without their secrets, and are no problem', () => {
  expect(statusWith({
    'a:1': { ...answerOf('a:1'), settings: settings('noeviction', 'one') }, 'b:1': { ...answerOf('b:1', 'tessera_commit:1a2b3c4d'), settings: settings('allkeys-lru', 'two') },
  })).toMatchObject({
    isWell: true,
    differences: ['b:1 runs Tessera 0.1.0+1a2b3c4d, and a:1 Tessera 0.1.0', 'b:1 differs from a:1 in maxmemory-policy "allkeys-lru" (not "noeviction"), requirepass'],
  });
});

test('a member that is away because of its password is named for that', () => {
  const primary = answerOf('a:1', 'member2:address=b:1,role=replica,reachable=0,in_sync=0');
  expect(statusWith({ 'a:1': primary, 'b:1': 'wrong password (WRONGPASS)' }).problems).toContain('b:1 cannot be asked from here: wrong password (WRONGPASS)');
  expect(statusWith({ 'a:1': primary, 'b:1': answerOf('b:1', 'group_error:MASTERDOWN a:1 (WRONGPASS invalid)') }).problems.join()).toContain('b:1 cannot log in at other members: wrong password');
});

test('a mistyped action gets a suggestion', async () => {
  expect((await runLine('group failvoer a:1')).errors).toContain("there is no 'failvoer'; did you mean 'failover'?");
});

test('a member that has died in sync is not counted as a copy', () => {
  const status = statusWith({ 'a:1': answerOf('a:1', 'member2:address=b:1,role=replica,reachable=0,in_sync=1') });
  expect(drawGroup(status, { width: 100, paint: (_, text) => text })[0]).toBe('● Group degraded · shop · 3 members · 1 of 2 copies in sync · epoch 2');
});

test('a member that has lost its files is not counted as a copy', () => {
  const lost = 'member1:address=a:1,role=primary,reachable=1,in_sync=1,can_write=0';
  const [head] = drawGroup(statusWith({ 'a:1': answerOf('a:1', lost) }), { width: 100, paint: (_, text) => text });
  expect(head).toContain('1 of 2 copies in sync');
});

test('the state of a member that cannot be asked is drawn as doubtful', () => {
  const lines = drawGroup(statusWith({ 'a:1': 'Connection refused' }), { width: 100, paint: (_, text) => text });
  expect(lines[3]).toBe('  a:1     primary  leads?');
});

test('a server that has not been added yet is told so', () => {
  expect(statusWith({ 'c:1': answerOf('d:1') })).toMatchObject({ isWell: false, problems: ["d:1 is not among the group's members"] });
});

test.each<[string, Record<string, Answer | string>, string[]]>([
  [
    'is gone',
    { 'a:1': answerOf('a:1', 'member2:address=b:1,role=replica,reachable=0,in_sync=0'), 'b:1': 'Connection refused' },
    ['the member b:1 does not answer'],
  ],
  ['answers the primary only', { 'b:1': 'Connection refused' }, ['b:1 cannot be asked from here: Connection refused']],
  ['tells why its disk fails', { 'b:1': answerOf('b:1', 'aof_last_write_status:err\r\naof_last_write_error:No space left on device') },
    ['b:1: the append-only files cannot be written: No space left on device']],
  ['has a full disk', { 'b:1': answerOf('b:1', 'aof_last_write_status:err') }, ['b:1: the append-only files cannot be written']],
  ['serves nobody', { 'b:1': answerOf('b:1', 'group_state:electing', 'group_primary:') }, ['b:1: the group has no primary']],
])('a group is not well if a member %s', (_, changes, problems) => {
  expect(statusWith(changes)).toMatchObject({ isWell: false, primary: 'a:1', problems });
});
