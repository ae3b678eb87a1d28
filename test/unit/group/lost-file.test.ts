/** A member whose file is lost or not saved yet: when it may vote again, and what it says meanwhile. */
import { expect, it } from 'vitest';
import { Member } from '../../../src/group/member.ts';
import type { Kept } from '../../../src/group/status.ts';
import { timeoutTicks } from '../../../src/replication/in-sync.ts';
import { situationOf, viewOf } from '../../../src/server/group/group-view.ts';

const list = ['a:1', 'b:1', 'c:1', 'd:1', 'e:1'];
const roster = { origin: 'a:1 b:1 c:1', epoch: 1, version: 1, primary: 'a:1', members: list.slice(0, 3), witnesses: [], inSync: [] };

it.each([[['b:1', 'd:1', 'e:1'], false], [['a:1', 'b:1', 'd:1'], true]])('counts no server that is still to be added: %s', (heard, votes) => {
  const member = memberNamed('c:1', undefined);
  const others = heard.map((name) => memberNamed(name, { epoch: 1, votedFor: 'a:1', roster }));
  for (let tick = 0; tick < 3 * timeoutTicks; tick++) {
    for (const other of others) member.hear(other.status());
    member.tick();
  }
  expect(member.kept !== undefined).toBe(votes);
});

// With c, d may have added e and stored further rosters, of which the others know nothing. Those would elect a second primary with c's vote.
it.each([['abfg', false], ['abdf', true]])('hears a majority of a group that may have grown: %s', (heard, votes) => {
  const all = [...list, 'f:1', 'g:1'];
  const member = memberNamed('c:1', undefined, all);
  const kept = { epoch: 1, votedFor: 'd:1', roster: { ...roster, primary: 'd:1', members: list.slice(0, 4) } };
  const others = heard.split('').map((host) => memberNamed(`${host}:1`, kept, all));
  for (let tick = 0; tick < 3 * timeoutTicks; tick++) {
    for (const other of others) member.hear(other.status());
    member.tick();
  }
  expect(member.kept !== undefined).toBe(votes);
});

it.each([
  ['its state file to be saved', {}],
  ['the other members, whose files are of different groups', { id: '2', origin: 'b:1' }],
  ['d:1', { members: list.slice(0, 4) }],
])('hears all of its list, and says that it waits for %s', (awaited, change) => {
  const member = memberNamed('c:1', undefined, roster.members, false);
  const kept = { epoch: 1, votedFor: 'a:1', roster: { ...roster, id: '1' } };
  member.hear(memberNamed('a:1', kept, roster.members).status());
  const other = memberNamed('b:1', kept, roster.members).status();
  member.hear({ ...other, kept: { ...kept, roster: { ...kept.roster, ...change } } });
  const { trouble } = situationOf({ member, me: 'c:1', failureOf: () => '' });
  expect(trouble).toBe(`MASTERDOWN This member is new to the group, and waits for ${awaited}`);
});

it('follows a new primary in the new epoch while it still saves the roster', () => {
  const member = memberNamed('c:1', { epoch: 2, votedFor: 'b:1', roster }, roster.members, false);
  const kept = { epoch: 2, votedFor: 'b:1', roster: { ...roster, epoch: 2, primary: 'b:1' } };
  member.hear({ ...memberNamed('b:1', kept, roster.members).status(), role: 'leading' });
  const viewed = { member, me: 'c:1', failureOf: () => '' };
  expect(member.kept!.roster.epoch).toBe(1);
  expect(viewOf(viewed, 'group', situationOf(viewed))).toMatchObject({ primary: { name: 'b:1' }, epoch: 2 });
});

function memberNamed(name: string, kept: Kept | undefined, given = list, saves = true): Member {
  return new Member({
    name, run: name, list: given, kept, logger: { notice() {}, warning() {} },
    holdings: () => ({ copyId: '', isEligible: true, offset: 0, hasKeys: false, isFromLog: false, lags: {} }),
    isPromised: () => false, isStopping: () => false, isLoading: () => false, newId: () => '1',
    save: () => saves || new Promise(() => {}), onStep() {},
  });
}
