import { expect, it } from 'vitest';
import { Member } from '../../../src/group/member.ts';

it('a member that may have begun its last snapshot does not stand, and gives up an election that it has won', () => {
  const name = '127.0.0.1:7000';
  let isStopping = true;
  const member = new Member({
    name, run: 'run', list: [name], kept: undefined, logger: { notice() {}, warning() {} },
    holdings: () => ({ copyId: `${name}/copy`, isEligible: true, offset: 0, hasKeys: false, isFromLog: false, lags: {} }),
    isPromised: () => false, isStopping: () => isStopping, isLoading: () => false, newId: () => 'a', save: () => true, onStep() {},
  });
  const roles = [true, false, true].map((isNow) => {
    isStopping = isNow;
    for (let tick = 0; tick < 30; tick++) member.tick();
    return member.role;
  });
  expect(roles).toEqual(['follower', 'elected', 'follower']);
});
