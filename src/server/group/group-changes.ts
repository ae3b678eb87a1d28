/** Carries out what operators ask of a group: to add or remove a member, and to have another one lead. */
import { setTimeout as delay } from 'node:timers/promises';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import type { Group, MemberView } from '../../commands/call/group.ts';
import { OptionError } from '../../config/option.ts';
import { parseSeed } from '../../config/seeds.ts';
import { memberCountMax } from '../../config/table/group.ts';
import type { Member } from '../../group/member.ts';
import { areStrangers, majorityOf } from '../../group/status.ts';
import * as errors from '../../protocol/group-errors.ts';
import type { Host } from '../host.ts';
import { holdsReplies, troubleOf } from '../replication/failing-disk.ts';
import type { Replication } from '../replication/replication.ts';
import { type Logins, surveyMember } from './member-link.ts';
import { memberName } from './member-names.ts';

/** What is needed of the node. */
export type ChangesHost = Pick<Host, 'clock' | 'config' | 'disk' | 'door' | 'doors' | 'logger' | 'onFault'> &
  Pick<Host, 'persistence' | 'stuckShards'>;

export interface ChangesParts {
  readonly member: Member;
  readonly replication: Replication;
  readonly group: Pick<Group, 'view' | 'handover'>;
  readonly logins: Logins;
  /** Returns why another member does not answer; '' if it does. */
  readonly failureOf: (name: string) => string;
  /** Asks the other members for their statuses, without waiting for the next tick. */
  readonly askAll: () => void;
}

/** The number of timeouts for which an election is waited. */
const electionTimeouts = 3;
/** How often a member that is about to stop asks whether the others still run, whatever group-timeout is. */
const askAgainMs = 100;
/** An election takes four saves in a row, each of two syncs. */
const electionSyncs = 8;

export class GroupChanges {
  /** Whether this member is about to stop, so that it is not to be elected. */
  isLeaving = false;
  readonly #host: ChangesHost;
  readonly #parts: ChangesParts;
  readonly #changes = new OneAtATime();

  constructor(host: ChangesHost, parts: ChangesParts) {
    this.#host = host;
    this.#parts = parts;
  }

  add(word: string): Promise<string | undefined> {
    return this.#asPrimary(word, async (name) => {
      const { member } = this.#parts;
      if (member.members.includes(name)) return undefined;
      const refusal = await this.#refusalOf(name);
      return refusal === undefined ? await this.#setMembers([...member.members, name].toSorted()) : errors.cannotAdd(name, refusal);
    });
  }

  remove(word: string): Promise<string | undefined> {
    return this.#asPrimary(word, async (name) => {
      const { member, group } = this.#parts;
      if (!member.members.includes(name)) return errors.notMember(name);
      if (name === group.view().me) return errors.removingPrimary;
      const members = member.members.filter((other) => other !== name);
      if (member.voters().filter((voter) => voter.name !== name).length < majorityOf(members)) return errors.losesMajority(name);
      return await this.#setMembers(members);
    });
  }

  handOver(word: string | undefined): Promise<string | undefined> {
    return this.#asPrimary(word, async (name) => {
      const { me, members } = this.#parts.group.view();
      if (name === me) return undefined;
      if (name !== '' && !members.some((other) => other.name === name)) return errors.notMember(name);
      const successor = members.filter((other) => other.role === 'replica' && other.isInSync && other.isReachable && (name === '' || other.name === name))
        .toSorted((one, other) => Number(hasGoodDisk(other)) - Number(hasGoodDisk(one)) || (one.lagBytes ?? Infinity) - (other.lagBytes ?? Infinity))[0];
      if (successor === undefined) return name === '' ? errors.noSuccessor : errors.notInSync(name);
      if (successor.canVote === false || !canElect(members)) return errors.cannotElect(successor.name);
      return await this.#handTo(successor.name);
    });
  }

  /** Hands the role of a primary that is stuck or whose disk fails to a replica that works, if one can be elected. Resolves with whether it has tried. */
  async giveWay(): Promise<boolean> {
    const { disk } = this.#host;
    const { group, member, replication: { sync } } = this.#parts;
    const { members } = group.view();
    // A door that hangs in a write may have the replicas' links. By now their statuses tell of disks that hang too.
    const mayBeSilent = disk.writeWaitMs >= 2 * this.#host.config.values['disk-timeout'];
    const successor = members.find((other) => other.role === 'replica' && other.isInSync && other.isReachable && hasGoodDisk(other)
      && (!disk.isStalled || sync.primary?.hasFastDisk(other.name, mayBeSilent) === true));
    if (!canElect(members) || successor === undefined) return false;
    this.#host.logger.warning(`This member ${troubleOf(this.#host)}, so another one is to lead`);
    // Commands in flight cannot be answered, so to clients this has to look like a failure of the primary.
    if (holdsReplies(this.#host)) {
      member.resign(successor.name);
      return true;
    }
    const refusal = await this.handOver(successor.name);
    if (refusal !== undefined) this.#host.logger.warning(`The role of primary was not handed over: ${refusal.replace(/^\w+ /, '')}`);
    return true;
  }

  async takeOver(): Promise<string | undefined> {
    const { member, group } = this.#parts;
    const { state, trouble, me } = group.view();
    if (this.#host.config.values.witness) return errors.forceOnWitness;
    if (state === 'leading' || state === 'following') return errors.forceWithPrimary;
    if (!member.hasMajority || member.kept === undefined || !member.members.includes(me)) return trouble;
    member.force();
    return await this.#untilElected(() => member.role === 'leading') ? undefined : errors.handOverFailed;
  }

  /** Has another member lead, if this one does. Called as the node stops. A replica that is catching up is waited for, for shutdown-timeout. */
  async leave(): Promise<void> {
    if (this.#parts.member.role !== 'leading') return;
    const { values } = this.#host.config;
    const replicas = (): MemberView[] => this.#parts.group.view().members.filter(({ role, isReachable, isEligible }) => role === 'replica' && isReachable && isEligible !== false)
      // A restarted replica can ask for the data before the link to it works again.
      .filter(({ name }) => !this.#isGone(name) || this.#parts.replication.sync.primary?.isConnected(name) === true);
    const isOver = (): boolean => this.#parts.member.role !== 'leading' || replicas().length === 0 || replicas().some(({ isInSync }) => isInSync);
    if (!isOver()) this.#host.logger.notice('Waiting for a replica to be in sync before shutting down');
    await this.#until(isOver, (values['shutdown-timeout'] * 1000) / values['group-timeout']);
    this.isLeaving = true;
    const timer = setInterval(this.#parts.askAll, askAgainMs);
    const refusal = await this.handOver(undefined).finally(() => clearInterval(timer));
    this.isLeaving = false;
    if (refusal !== undefined) this.#host.logger.warning(`The group has no primary while this member is stopped: ${refusal.replace(/^\w+ /, '')}`);
  }

  /** Carries out one change at a time. `change` is given the name that `word` stands for; '' if there is none. */
  #asPrimary(word: string | undefined, change: (name: string) => Promise<string | undefined>): Promise<string | undefined> {
    return this.#changes.use(async () => {
      const { state, primary, trouble } = this.#parts.group.view();
      if (state !== 'leading') return primary === undefined ? trouble : errors.notPrimary(primary.name);
      const name = word === undefined ? '' : this.#nameOf(word);
      return name === undefined ? errors.invalidMember(word!) : await change(name);
    });
  }

  #nameOf(word: string): string | undefined {
    try {
      return memberName(parseSeed(word, 'member'), this.#host.config.values);
    } catch (error) {
      if (error instanceof OptionError) return undefined;
      throw error;
    }
  }

  /** Returns why a server cannot be added. It has to be able to vote at once, or the group could lose its majority by it. */
  async #refusalOf(name: string): Promise<string | undefined> {
    const { member } = this.#parts;
    if (member.members.length >= memberCountMax) return `a group has at most ${memberCountMax} members`;
    let status = await surveyMember(this.#host, name, this.#parts.logins);
    // One that has just started is still learning the state of the group.
    for (let tries = 0; tries < 30 && typeof status !== 'string' && status.kept === undefined; tries++) {
      await delay(this.#host.config.values['group-timeout'] / 10);
      status = await surveyMember(this.#host, name, this.#parts.logins);
    }
    if (typeof status === 'string') return status;
    const { roster } = member.kept!;
    if (status.kept?.roster.origin !== roster.origin) return `start it with group '${[...member.members, name].join(' ')}'`;
    if (areStrangers(status.kept.roster, roster)) return errors.ofOtherGroup(status.kept.roster.id, roster.id);
    // A former member has a place in the stream, or files that name the group. Other keys are data that the group knows nothing of.
    const wasMember = status.offset >= 0 || (roster.id !== undefined && status.evidence?.reach?.origin === roster.id);
    return status.hasKeys && !wasMember && status.copyId !== '' ? 'it has keys, which would be replaced' : undefined;
  }

  async #setMembers(members: readonly string[]): Promise<string | undefined> {
    if (!await this.#parts.member.write(() => ({ members }))) return errors.primaryChanged;
    this.#host.logger.notice(`The members of the group are ${members.join(' ')}`);
    return undefined;
  }

  /** Holds all commands back, and resigns once those under way are answered, so that no client has to be closed. */
  async #handTo(successor: string): Promise<string | undefined> {
    const { disk, door, doors, logger } = this.#host;
    const { member, replication: { sync }, group } = this.#parts;
    logger.notice(`Handing the role of primary to ${successor}`);
    await group.handover!.announce();
    door.pause.begin('failover', Infinity, true);
    try {
      // WAIT answers while the replicas that it counts are still connected.
      await this.#untilDrained(() => ((sync.primary?.lags()[successor] ?? 0) === 0 || this.#isGone(successor))
        && doors.each('endTimedWaits').every((count) => count === 0) && !doors.each('isAnswering').includes(true));
      await disk.unlessHeld(group.handover!.noteStreamEnds());
      // A roster that is told only after the resignation would void the successor's election.
      await this.#until(() => !member.isEngaged || disk.isStalled, 1);
      if (member.role !== 'leading') return errors.primaryChanged;
      member.resign(successor);
    } finally {
      door.pause.end('failover');
    }
    const isInVain = (): boolean =>
      this.#isGone(successor) || !canElect(group.view().members, (name) => this.#isGone(name));
    await this.#untilElected(() => group.view().primary !== undefined || (this.isLeaving && isInVain()));
    return group.view().primary?.name === successor ? undefined : errors.handOverFailed;
  }

  /** A member counts as reachable for a timeout after its link has failed, which one that stops together with it need not wait for. */
  #isGone(name: string): boolean {
    return this.#parts.failureOf(name) !== '';
  }

  /** Waits for a timeout, and for another as long as replicas confirm more of what was written before. */
  async #untilDrained(isMet: () => boolean): Promise<void> {
    const { sync, history: { offset } } = this.#parts.replication;
    const confirmed = (): number => Math.min(offset, sync.primary?.replicatedOffset ?? offset);
    let before = confirmed();
    while (!await this.#until(isMet, 1) && confirmed() > before) before = confirmed();
  }

  /** Gives an election the time of its syncs too, once members have told that their disks are slow. */
  async #untilElected(isMet: () => boolean): Promise<boolean> {
    if (await this.#until(isMet, electionTimeouts)) return true;
    const able = this.#parts.member.voters().filter(({ cannotVote }) => cannotVote !== true);
    const syncMs = Math.max(0, ...able.map(({ slowDiskMs = 0 }) => slowDiskMs));
    return await this.#until(isMet, (electionSyncs * syncMs) / this.#host.config.values['group-timeout']);
  }

  /** Resolves with whether the condition is met within so many timeouts. */
  async #until(isMet: () => boolean, timeouts: number): Promise<boolean> {
    const { clock, config: { values } } = this.#host;
    const endMs = clock.uptimeMs() + timeouts * values['group-timeout'];
    while (!isMet() && clock.uptimeMs() < endMs) await delay(1);
    return isMet();
  }
}

function hasGoodDisk({ canVote, canWrite }: MemberView): boolean {
  return canVote !== false && canWrite !== false;
}

function canElect(members: readonly MemberView[], isGone = (_name: string): boolean => false): boolean {
  const voters = members.filter(({ name, isReachable, canVote }) => isReachable && canVote !== false && !isGone(name));
  return voters.length >= majorityOf(members.map(({ name }) => name));
}
