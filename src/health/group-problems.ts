/** Finds what is wrong with a group, as one of its members sees it. */
import type { GroupMember, GroupState } from './group-state.ts';
import type { Level, Problem } from './problem.ts';
import { timeText } from './wording.ts';

const memberCountMin = 3;

export function groupProblems(group: GroupState): Problem[] {
  const ofMembers = group.members.flatMap((one) => [memberProblem(one, group), slowLink(one), slowDisk(one)]);
  return [primaryProblem(group), sizeProblem(group), ...ofMembers].filter((found) => found !== false);
}

function primaryProblem({ state, error }: GroupState): Problem | false {
  if (state === 'electing') return problem('group-electing', 'down', 'the group has no primary', `Commands wait for an election, and then get: ${error}`);
  return state === 'no-majority' && problem('group-no-majority', 'down', 'this member has no majority that can vote', `Clients get: ${error}`);
}

function sizeProblem({ members }: GroupState): Problem | false {
  return members.length < memberCountMin && problem('group-too-small', 'warning', 'the group has too few members to survive a failure', 'It needs three: add one.');
}

function memberProblem({ address, role, condition, lagBytes, canVote, canWrite }: GroupMember, { primary }: GroupState): Problem | false {
  if (condition === 'unreachable') {
    // A primary that has died is listed as a replica as soon as another one is elected.
    const summary = `the ${role === 'replica' ? 'member' : role} ${address} does not answer`;
    const detail = "Start it again, or replace it. If a server runs there, the primary's log says what is wrong.";
    return { ...problem('member-unreachable', 'warning', summary, detail), nodeId: address };
  }
  if (!canVote || !canWrite) {
    const what = [!canVote && 'its votes', !canWrite && 'its data'].filter((part) => part !== false).join(' or ');
    const detail = `Do not count on it in ${canVote ? 'a failover' : 'an election'} until it is repaired. ` +
      'Its log says whether its disk is full or fails, or whether it is stuck.';
    return { ...problem(canWrite ? 'member-cannot-vote' : 'member-cannot-write', 'warning', `the ${role} ${address} cannot write ${what}${canVote ? '' : ' to disk'}`, detail), nodeId: address };
  }
  // Without a primary there is nobody to be in sync with.
  if (condition !== 'not in sync' || primary === null) return false;
  const detail = `Do not count on it until it has ${lagBytes === null ? 'connected to the primary and copied its data' : 'caught up'}.`;
  return { ...problem('member-not-in-sync', 'warning', `the replica ${address} is not in sync`, detail), nodeId: address };
}

/** A replica with `sync-eligible no` is meant to be far away. */
function slowLink({ address, role, condition, slowLinkMs }: GroupMember): Problem | false {
  if (slowLinkMs === undefined || condition === 'asynchronous' || condition === 'unreachable') return false;
  const summary = `the link to the ${role} ${address} is slow: an answer takes ${timeText(slowLinkMs * 1000)}`;
  const effect = role === 'witness' ? 'Elections may wait for it.'
    : condition === 'in sync' ? 'Writes wait for it.' : 'Writes go on without it.';
  const detail = `${effect} Look at the delay and bandwidth of the network, and at that member's CPU time. ` +
    'If it is meant to be that far away, raise group-timeout.';
  return { ...problem('slow-link', 'slow', summary, detail), nodeId: address };
}

/** A disk that has failed is a problem of its own. */
function slowDisk({ address, role, canVote, canWrite, slowDiskMs }: GroupMember): Problem | false {
  if (slowDiskMs === undefined || !canVote || !canWrite) return false;
  const summary = `the disk of the ${role} ${address} is slow: a sync takes ${timeText(slowDiskMs * 1000)}`;
  const detail = 'An election that needs this member waits for four of its syncs. ' +
    'Find what else uses the disk, or use a faster one.';
  return { ...problem('slow-member-disk', 'slow', summary, detail), nodeId: address };
}

function problem(code: string, level: Level, summary: string, detail: string): Problem {
  return { code, level, scope: 'group', summary, detail };
}
