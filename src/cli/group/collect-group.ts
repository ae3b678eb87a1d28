/** Collects what `tessera group status` shows: the group as its primary sees it, or else the member that was named, and each member's own figures. */
import { memoryNearlyFull, replicaTooSmall } from '../../health/fullness.ts';
import type { GroupMember, GroupState } from '../../health/group-state.ts';
import { needsRepair, type Problem } from '../../health/problem.ts';
import { parseAddress } from '../arguments.ts';
import { type Seed, seedName } from '../cluster/collect-cluster.ts';
import { type Access, type Address, isErrorReply, memberAccess } from '../connect.ts';
import { inGroup } from '../identity.ts';
import { readLocalNodes } from '../local/local-nodes.ts';
import { figuresOf, type NodeFigures } from '../cluster/node-figures.ts';
import { firstContact, firstContactReason, reasonOf, wrongPassword } from '../reason.ts';
import type { Source } from '../server-arguments.ts';
import { CommandError } from '../usage.ts';
import { type Answer, askGroup, NoMemberError, withDifferences } from './ask-group.ts';
import { differencesFrom } from './differences.ts';
import { fileWarnings } from './file-warnings.ts';

export interface GroupStatus extends Pick<GroupState, 'name' | 'epoch' | 'primary'> {
  /** Whether there is a primary and nothing needs to be repaired. */
  readonly isWell: boolean;
  /** The member whose view this is. */
  readonly seenBy: string;
  readonly members: readonly MemberStatus[];
  readonly problems: readonly string[];
  /** Slow links and disks, and the members whose files differ from what runs. That leaves the group well. */
  readonly warnings: readonly string[];
  /** Where members differ in their versions or settings. */
  readonly differences: readonly string[];
}

export interface MemberStatus extends GroupMember {
  /** Null if the member has not answered this command. */
  readonly figures: NodeFigures | null;
  /** What tells its process from earlier ones; null like `figures`. */
  readonly runId: string | null;
}

/** The member that has answered first, and how it was reached. */
export interface Contact extends Seed {
  readonly answer: Answer;
}

export interface Primary extends Seed {
  readonly name: string;
}

/** Returns whom to ask first. A login that the user gives takes precedence over those in a directory's files. */
export function seedsOf({ from, access }: Source): Seed[] {
  return 'dir' in from ? readLocalNodes(from.dir, 'group').map((node) => ({ address: node, access: { ...node.access, ...access } })) : [{ address: from, access }];
}

/** Resolves with the seed that knows most: one that has a primary, in the latest epoch. Throws CommandError if none answers. */
export async function contact(seeds: readonly Seed[]): Promise<Contact> {
  const results = await Promise.allSettled(seeds.map(async (seed) =>
    ({ ...seed, answer: await firstContact(() => askGroup(seed.address, seed.access)) })));
  const rank = ({ answer: { group } }: Contact): number => 2 * group.epoch + Number(group.primary !== null);
  const [best] = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : [])).toSorted((a, b) => rank(b) - rank(a));
  if (best !== undefined) return best;
  throw new CommandError(seeds.map(({ address, access }, index) => {
    const { reason } = results[index] as PromiseRejectedResult;
    const hasAnswered = isErrorReply(reason) || reason instanceof NoMemberError;
    return `${hasAnswered ? '' : 'no answer from '}${seedName(address)}: ${firstContactReason(reason, access.tls !== undefined)}`;
  }).join('\n    '));
}

/** Returns how to reach a member. The contact is reached as before, since its name in the list may not be known here. */
export function wayTo(
  member: string, { address, access, answer }: Contact, members = answer.group.members,
): readonly [Address, Access] {
  const identity = inGroup(members, member);
  if (member === answer.group.myself) return [address, { ...access, identity }];
  return [parseAddress(member), memberAccess(access, identity)];
}

/** Throws CommandError if the group has no primary. */
export async function findPrimary(seeds: readonly Seed[]): Promise<Primary> {
  return primaryOf(await contact(seeds));
}

export function primaryOf(first: Contact): Primary {
  const { primary, error, myself, members } = first.answer.group;
  if (primary === null) throw new CommandError(`the group has no primary: ${error}`);
  const [address, access] = wayTo(primary, first);
  // The address that the user has given may be a load balancer's, and lead to another member each time.
  return { name: primary, address, access: primary === myself ? { ...access, identity: inGroup(members) } : access };
}

/** Members' own problems with the `ignored` codes are left out. With `readsFiles` the warnings of files are exact. */
export async function collectGroup(
  seeds: readonly Seed[], ignored: readonly string[] = [], { readsFiles = false } = {},
): Promise<GroupStatus> {
  const first = await contact(seeds);
  const answers = new Map(await Promise.all(first.answer.group.members.map(async ({ address }) =>
    [address, address === first.answer.group.myself ? first.answer : await askGroup(...wayTo(address, first)).catch(reasonOf)] as const)));
  for (const [address, answer] of readsFiles ? answers : []) {
    if (typeof answer !== 'string') answers.set(address, await withDifferences(answer, ...wayTo(address, first)));
  }
  return statusOf(first.answer, answers, ignored);
}

/** `answers` has each member's, or why there is none. */
export function statusOf(
  first: Answer, answers: ReadonlyMap<string, Answer | string>, ignored: readonly string[] = [],
): GroupStatus {
  const answered = [...answers.values()].filter((answer) => typeof answer !== 'string');
  const [seen = first] = answered.filter(({ group }) => group.state === 'leading').toSorted((a, b) => b.group.epoch - a.group.epoch);
  const { name, epoch, primary, myself, members } = seen.group;
  const asked = first.group.myself;
  const ofGroup = seen.health.problems.filter(({ scope }) => scope === 'group');
  const slowness = ofGroup.filter(({ level }) => level === 'slow').map(problemText);
  const ofReplicas = answered.flatMap(({ health }) => health.problems.filter(({ code }) => code === replicaTooSmall));
  const ofMemory = answered.flatMap(({ group, health }) => health.problems
    .filter(({ code }) => code === memoryNearlyFull)
    .map(({ summary }) => `${group.myself}: ${summary}`));
  const problems = [
    ...(members.some(({ address }) => address === asked) ? [] : [`${asked} is not among the group's members`]),
    ...ofGroup.filter(({ level }) => level !== 'slow').map(problemText),
    ...members.flatMap(({ address, isReachable }) => {
      const answer = answers.get(address) ?? 'it has just joined';
      if (typeof answer === 'string') return isReachable || answer.startsWith(wrongPassword) ? [`${address} cannot be asked from here: ${answer}`] : [];
      if (/WRONGPASS|NOAUTH/.test(answer.group.error)) return [`${address} cannot log in at other members: ${wrongPassword}. Give all the same requirepass and masterauth`];
      // What it says of the group only matters if it serves no clients although there is a primary.
      const own = answer.health.problems.filter(({ scope, level, code }) => needsRepair(level, code)
        && !ignored.includes(code) && (scope === 'node' || (level === 'down' && primary !== null)));
      return own.map(({ summary }) => `${address}: ${summary}`);
    }),
  ];
  return {
    name, isWell: problems.length === 0, epoch, primary, seenBy: myself, problems, differences: differencesFrom(seen, answered),
    warnings: slowness.concat(ofReplicas.map(problemText), ofMemory, fileWarnings(answered, members.length)),
    members: members.map((member) => {
      const answer = answers.get(member.address);
      return typeof answer === 'object' ? { ...member, figures: figuresOf(answer.info), runId: answer.info.get('run_id') ?? '' } : { ...member, figures: null, runId: null };
    }),
  };
}

function problemText({ level, summary, detail }: Problem): string {
  return level === 'down' ? `${summary}. ${detail}` : summary;
}

/** Whether a member loads its files or is in a full sync, which takes the longer the more data there is. */
export function isCopyingData({ members }: GroupStatus): boolean {
  return members.some(({ figures }) => figures?.isLoading === true || figures?.isSyncing === true);
}
