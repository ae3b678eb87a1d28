/** Finds what is wrong with a group, as one of its members sees it. */
import type { GroupMember, GroupState } from './group-state.ts';
import type { Level, Problem } from './problem.ts';

export function groupProblems(group: GroupState): Problem[] {
  return [primaryProblem(group), ...group.members.map((member) => memberProblem(member, group))].filter((found) => found !== false);
}

function primaryProblem({ state, error, members }: GroupState): Problem | false {
  if (state === 'electing') return problem('group-electing', 'down', 'the group has no primary', `Commands wait for an election, and then get: ${error}`);
  const reachedCount = members.filter(({ isReachable }) => isReachable).length;
  return state === 'no-majority' && problem(
    'group-no-majority', 'down', 'no majority of the group answers', `This member reaches ${reachedCount} of ${members.length}, itself included. Clients get: ${error}`,
  );
}

function memberProblem({ address, role, condition, lagBytes }: GroupMember, { primary }: GroupState): Problem | false {
  if (condition === 'unreachable') {
    return { ...problem('member-unreachable', 'warning', `the ${role} ${address} does not answer`, 'Start it again, or replace it.'), nodeId: address };
  }
  // Without a primary there is nobody to be in sync with.
  if (condition !== 'not in sync' || primary === null) return false;
  const detail = `It cannot be elected until it has ${lagBytes === null ? 'connected to the primary and copied its data' : 'caught up'}.`;
  return { ...problem('member-not-in-sync', 'warning', `the replica ${address} is not in sync`, detail), nodeId: address };
}

function problem(code: string, level: Level, summary: string, detail: string): Problem {
  return { code, level, scope: 'group', summary, detail };
}
