import { expect, it } from 'vitest';
import { areStrangers, parseStatus, type Roster } from '../../../src/group/status.ts';

const roster = (epoch: number, more: Partial<Roster> = {}): Roster =>
  ({ origin: 'a:1', epoch, version: 1, primary: 'a:1', members: ['a:1'], witnesses: [], inSync: [], ...more });
const own = roster(6, { id: 'a1', idEpoch: 4 });

it.each<[string, Roster, boolean]>([
  ['an older one with the same id', roster(3, { id: 'a1' }), false],
  ['one from before the upgrade that gave the group its id', roster(3), false],
  ['that of a rival whose election failed', roster(3, { id: 'b2' }), false],
  ['one with another id that counts, however old', roster(1, { id: 'b2', idEpoch: 1 }), true],
  ['one without an id from an epoch in which the group had one', roster(4), true],
  ['one of another list', roster(3, { origin: 'b:1' }), true],
])('tells whether a roster is of another group: %s', (_, other, isOther) => {
  expect([areStrangers(own, other), areStrangers(other, own)]).toEqual([isOther, isOther]);
});

it('hears a member whose files propose hundreds of changes', () => {
  const status = {
    name: 'a:1', run: '1', serial: 1, list: ['a:1'], role: 'follower', hearsPrimary: true, successor: '', copyId: '',
    isEligible: true, offset: 0, hasKeys: false, isFromLog: false, lags: {},
    proposals: Array.from({ length: 500 }, (_, i) => String(i)),
  };
  expect(parseStatus(JSON.stringify(status))).toEqual(status);
});
