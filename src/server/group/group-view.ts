/** Tells what a member knows of its group, as commands and operators see it. */
import type { GroupView, LastHeard, MemberView } from '../../commands/call/group.ts';
import type { Member } from '../../group/member.ts';
import { addressOf, areStrangers, majorityOf, type Roster, type Status } from '../../group/status.ts';
import * as errors from '../../protocol/group-errors.ts';
import { nameInCopyId } from '../../replication/in-sync.ts';

export interface Viewed {
  readonly member: Member;
  readonly me: string;
  /** Returns why another member does not answer; '' if that is not known. */
  readonly failureOf: (name: string) => string;
}

/** What is known of the group as a whole. */
interface Known {
  readonly roster: Roster | undefined;
  readonly primary: string | undefined;
  readonly lags: Status['lags'];
  readonly slowLinksMs?: Status['slowLinksMs'];
}

export type Situation = Pick<GroupView, 'state' | 'trouble'> & { readonly primary: string | undefined };

export function situationOf({ member, me, failureOf }: Viewed): Situation {
  const { primary, members, kept } = member;
  if (member.role === 'leading') return { state: 'leading', trouble: '', primary: me };
  if (primary?.role === 'leading' && members.includes(me)) return { state: 'following', trouble: '', primary: primary.name };
  if (!members.includes(me)) return without('no-majority', errors.notListed(me));
  const voters = member.voters();
  const unable = voters.filter(({ cannotVote }) => cannotVote === true).map(({ name }) => `${name} (it cannot write to its disk)`);
  if (member.hasMajority && primary === undefined && voters.length - unable.length < majorityOf(members)) {
    return without('no-majority', errors.noMajority(voters.length - unable.length, members.length, unable.join(', ')));
  }
  if (member.hasMajority && kept !== undefined) {
    const trouble = primary === undefined && member.role === 'follower' ? member.candidates().trouble : errors.electing;
    const slow = voters.filter(({ slowDiskMs }) => slowDiskMs !== undefined).map(({ name }) => name);
    return without('electing', trouble === errors.electing && slow.length > 0 ? errors.electingSlowly(slow) : trouble);
  }
  const silent = members.filter((name) => name !== me && member.statusOf(name)?.kept === undefined && (kept !== undefined || member.statusOf(name) === undefined))
    .map((name) => (failureOf(name) === '' ? name : `${name} (${failureOf(name)})`)).join(', ');
  const trouble = kept === undefined
    ? errors.notFormed(silent || lastObstacle(member))
    : errors.noMajority(voters.length, members.length, silent);
  return without(member.isStarting ? 'electing' : 'no-majority', trouble);
}

/** Returns what a member without a file waits for once all members of its list answer. */
function lastObstacle(member: Member): string {
  const rosters = member.members.flatMap((name) => member.statusOf(name)?.kept?.roster ?? []);
  if (rosters.some((one) => rosters.some((other) => areStrangers(one, other)))) {
    return 'the other members, whose files are of different groups';
  }
  const unlisted = rosters.flatMap(({ members }) => members).filter((name) => !member.members.includes(name));
  return [...new Set(unlisted)].join(', ') || 'its state file to be saved';
}

function without(state: GroupView['state'], trouble: string): Situation {
  return { state, trouble, primary: undefined };
}

export function viewOf({ member, me }: Viewed, name: string, { state, trouble, primary }: Situation): GroupView {
  const own = member.status();
  // A member that cannot save the roster has only an old one of its own.
  const roster = ((own.cannotVote === true ? member.primary?.kept : undefined) ?? member.kept)?.roster;
  const { lags = {}, slowLinksMs } = (primary === me ? own : member.primary) ?? {};
  const members = member.members.map((other) =>
    memberViewOf(other, other === me ? own : member.statusOf(other), { roster, primary, lags, slowLinksMs }));
  // A member may follow a new primary before it has saved that one's roster. A handover goes by the primary's epoch.
  // If that changed later, it would look like a new term, and subscribers would leave a primary that still publishes.
  const followed = state === 'following' ? member.statusOf(primary!)?.kept?.roster : undefined;
  const epoch = Math.max(roster?.epoch ?? 0, followed?.epoch ?? 0);
  return { name, me, state, trouble, epoch, primary: members.find(({ role }) => role === 'primary'), members };
}

/** `status` is undefined for a member that does not answer. */
export function memberViewOf(name: string, status: Status | undefined, known: Known): MemberView {
  const { roster, primary, lags, slowLinksMs } = known;
  const isWitness = status === undefined ? roster?.witnesses.includes(name) === true : status.copyId === '';
  const isItsCopy = (copyId: string): boolean =>
    (status === undefined ? nameInCopyId(copyId) === name : copyId === status.copyId);
  return {
    name,
    ...addressOf(name),
    role: name === primary ? 'primary' : isWitness ? 'witness' : 'replica',
    isReachable: status !== undefined,
    isInSync: roster?.inSync.some(isItsCopy) === true,
    isEligible: status?.isEligible !== false,
    canVote: status?.cannotVote !== true,
    canWrite: status?.cannotWrite !== true,
    lagBytes: name === primary ? 0 : lags[name],
    slowLinkMs: slowLinksMs?.[name],
    slowDiskMs: status?.slowDiskMs,
  };
}

export function lastHeardOf(status: Status | undefined, silentMs: number, roleMs: number): LastHeard {
  return {
    runId: status?.run ?? '',
    silentMs: Math.round(silentMs),
    roleMs: Math.round(roleMs),
    offset: Math.max(0, status?.offset ?? 0),
    epoch: status?.kept?.epoch ?? 0,
    votedFor: status?.kept?.votedFor ?? '',
  };
}
