import { expect, it } from 'vitest';
import { Member } from '../../../src/group/member.ts';
import { timeoutTicks } from '../../../src/replication/in-sync.ts';

const list = ['127.0.0.1:7000', '127.0.0.1:7001', '127.0.0.1:7002'];

function memberNamed(name: string): Member {
  return new Member({
    name, run: 'run', list, kept: undefined, logger: { notice() {}, warning() {} },
    holdings: () => ({ copyId: `copy@${name}`, isEligible: true, offset: 0, hasKeys: false, isFromLog: false, lags: {} }),
    isPromised: () => false, isStopping: () => false, isLoading: () => false, newId: () => 'a', save: () => true, onStep() {},
  });
}

function talk(...members: Member[]): void {
  for (let round = 0; round < 6; round++) for (const from of members) for (const to of members) to.hear(from.status());
}

it('a member that votes for a successor before it hears of the resignation gives that a timeout to win', () => {
  const [voter, successor, primary] = list.map(memberNamed) as [Member, Member, Member];
  talk(voter, successor, primary);
  void voter.write(() => ({ inSync: list.map((name) => `copy@${name}`) }));
  talk(voter, successor, primary);
  voter.resign(list[2]!);
  talk(voter, successor, primary);
  expect(primary.role).toBe('elected');

  primary.resign(list[1]!);
  successor.hear(primary.status());
  voter.hear(successor.status());
  primary.hear(successor.status());
  voter.hear(primary.status());
  expect([voter.role, voter.kept!.votedFor]).toEqual(['follower', list[1]]);

  for (let tick = 0; tick < timeoutTicks; tick++) {
    voter.tick();
    primary.tick();
    talk(voter, primary);
  }
  expect(voter.role).toBe('elected');
});
