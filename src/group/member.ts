/**
 * A member's part in the decisions of its group: a state machine without clock, network or disk. Members only tell each other their status.
 * It is Raft's election with one value, the roster, in place of a log, as in "Design and Analysis of a Logless Dynamic Reconfiguration
 * Protocol" (Schultz et al., 2021):
 *
 * - A member votes once in an epoch, and never for a candidate whose roster is older than its own.
 * - A roster is stored once a majority has it and knows of no later epoch. The next one is written only then, with one member more or less at most.
 * - The winner of an election first stores a roster of its own epoch.
 *
 * So a new primary knows the newest stored roster, and it stands only if that lists it as in sync (candidates.ts).
 */
import { assert } from '../base/assert.ts';
import type { Logger } from '../base/logger.ts';
import { nameInCopyId, timeoutTicks } from '../replication/in-sync.ts';
import { type Candidates, candidatesOf } from './candidates.ts';
import { areStrangers, compareRosters, fitsList, type Holdings, type Kept, majorityOf, type Role, type Roster, type Status } from './status.ts';

export interface MemberParts {
  readonly name: string;
  readonly run: string;
  /** The members that the directive names, sorted. */
  readonly list: readonly string[];
  readonly kept: Kept | undefined;
  readonly logger: Pick<Logger, 'notice' | 'warning'>;
  holdings(): Holdings;
  /** Whether it has promised a primary not to stand yet. */
  isPromised(): boolean;
  /** Whether it may have begun its last snapshot. That would reach less far than the copies that follow it in a later term, so it begins none. */
  isStopping(): boolean;
  /** Whether another member answers that it is loading its data. */
  isLoading(name: string): boolean;
  /** Returns a random id, in hex digits. */
  newId(): string;
  /** Returns the settings with which a new group begins, if it is to have some. */
  firstSettings?(): Roster['settings'];
  /** Puts the state on disk, and tells whether that has succeeded. Until then the member tells its former state. */
  save(kept: Kept): boolean | Promise<boolean>;
  /** Called after each step, before anybody can be told of it. */
  onStep(): void;
}

/** A change of the roster that the primary wants. It is given the roster at that time. */
export type Change = (roster: Roster) => Partial<Pick<Roster, 'members' | 'inSync' | 'idEpoch' | 'settings'>>;

/** The ticks by which each candidate waits longer than the one before it, and as many more after each lost election. */
const rankTicks = 3;
/** A primary resigns if a roster is not stored after so many ticks, unless it waits for disks that are only slow. */
const storingTicksMax = 3 * timeoutTicks;
/** Stands for a vote that may have been given before the member lost its file. */
const forgottenVote = '?';
const lossLine = 'All members that were in sync have restarted. Of their copies this one reaches furthest, ' +
  'so it stands for election. If writes had not reached its disk, they are lost';

export class Member {
  role: Role = 'follower';
  kept: Kept | undefined;
  /** Whether it was not in sync when it was last elected. */
  mayLackWrites = false;
  readonly #parts: MemberParts;
  readonly #peers = new Map<string, { status: Status; silentTicks: number }>();
  /** Changes of the roster. The first has been written if `#isWriting`. */
  readonly #writes: { readonly change: Change; readonly settle: (isStored: boolean) => void }[] = [];
  #isWriting = false;
  /** Whether a save is under way. The member makes no other change of its state meanwhile. */
  #isSaving = false;
  /** The statuses that have come during a save, to be learned after it. */
  readonly #deferred = new Map<string, Status>();
  #stepDownCount = 0;
  #isForced = false;
  #newestHeard: Roster | undefined;
  #serial = 0;
  #successor = '';
  #ageTicks = 0;
  /** The ticks since it could have stood, has stood, or has written a roster. */
  #waitedTicks = 0;
  /** The ticks that its last save has taken. */
  #savedTicks = 0;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.kept = parts.kept;
  }

  get members(): readonly string[] {
    return this.kept?.roster.members ?? this.#parts.list;
  }

  /** Whether it has run for so short a time that others may not have answered yet. */
  get isStarting(): boolean {
    return this.#ageTicks <= timeoutTicks;
  }

  /** The status of the primary, if that is another member and answers. A candidate has none, so it grants no lease. */
  get primary(): Status | undefined {
    if (this.role === 'candidate') return undefined;
    const status = this.#unsavedPrimary() ?? this.#formerPrimary();
    return status !== undefined && isPrimary(status.role) ? status : undefined;
  }

  /** The newest roster that it has heard of, if it has failed to save that. It counts in no decision. */
  get unsavedRoster(): Roster | undefined {
    const heard = this.#newestHeard;
    return heard !== undefined && compareRosters(heard, this.kept!.roster) > 0 ? heard : undefined;
  }

  get hasMajority(): boolean {
    return this.#votersStates().length >= majorityOf(this.members);
  }

  /** Whether it has no vote to give now: it saves its state, or has voted for another that is still a candidate. */
  get isEngaged(): boolean {
    const chosen = this.statusOf(this.kept?.votedFor ?? '');
    const isStanding = chosen?.role === 'candidate' && chosen.kept?.epoch === this.kept!.epoch;
    return this.#isSaving || (isStanding && chosen.cannotVote !== true);
  }

  status(): Status {
    const { name, run } = this.#parts;
    const hearsPrimary = isPrimary(this.role) || this.primary !== undefined || this.isEngaged;
    return { name, run, serial: ++this.#serial, list: this.members, kept: this.kept, role: this.role, hearsPrimary, successor: this.#successor, ...this.#parts.holdings() };
  }

  /** Returns the status of another member if it has answered within the timeout. */
  statusOf(name: string): Status | undefined {
    const peer = this.#peers.get(name);
    return peer !== undefined && peer.silentTicks < timeoutTicks ? peer.status : undefined;
  }

  /** Returns the last status of any member, however old it is. */
  lastStatusOf(name: string): { readonly status?: Status; readonly silentTicks: number } {
    return name === this.#parts.name ? { status: this.status(), silentTicks: 0 } : this.#peers.get(name) ?? { silentTicks: this.#ageTicks };
  }

  /** Returns the last status of each other member that it has heard, including those that were removed since. */
  lastStatuses(): Status[] {
    return Array.from(this.#peers.values(), ({ status }) => status);
  }

  /** Returns the statuses of the members that answer and can vote, this one's too. */
  voters(): Status[] {
    return this.members.map((name) => (name === this.#parts.name ? this.status() : this.statusOf(name)))
      .filter((status): status is Status => status?.kept !== undefined);
  }

  /** Returns only what they have saved, which each step asks for. */
  #votersStates(): Kept[] {
    return this.members.flatMap((name) => (name === this.#parts.name ? this : this.statusOf(name))?.kept ?? []);
  }

  candidates(): Candidates {
    const mayBeUp = (name: string): boolean => this.isStarting || this.statusOf(name) !== undefined || this.#parts.isLoading(name);
    return candidatesOf(this.kept!.roster, this.voters(), mayBeUp);
  }

  tick(): void {
    this.#ageTicks++;
    this.#waitedTicks++;
    for (const peer of this.#peers.values()) peer.silentTicks++;
    this.#step();
  }

  /** Takes another member's status. Returns false if that is of another group. */
  hear(status: Status): boolean {
    if (!this.belongs(status)) return false;
    const known = this.#peers.get(status.name)?.status;
    if (known?.run === status.run && known.serial > status.serial) return true;
    if (this.kept !== undefined && status.kept !== undefined) this.#learn(this.kept, status, status.kept);
    if (this.members.includes(status.name)) this.#peers.set(status.name, { status, silentTicks: 0 });
    this.#step();
    return true;
  }

  /** Has a majority store a change. Resolves with false if this member is not the primary, or stops being it first. */
  write(change: Change): Promise<boolean> {
    if (!isPrimary(this.role)) return Promise.resolve(false);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#writes.push({ change, settle: resolve });
    this.#step();
    return promise;
  }

  /** Whether a majority has this member's roster, and knows of no later epoch. */
  get isRosterStored(): boolean {
    const { epoch, roster } = this.kept!;
    const same = this.#votersStates().filter((kept) => kept.epoch === epoch && !compareRosters(kept.roster, roster));
    return same.length >= majorityOf(roster.members);
  }

  /** Notes that the elected primary serves. */
  lead(): void {
    this.role = 'leading';
    this.#step();
  }

  /** Gives the role of primary up. It never takes it again in the same epoch. */
  resign(successor: string): void {
    this.#stepDown();
    this.#successor = successor;
    this.#step();
  }

  /** Stands for election, whatever data it has. */
  force(): void {
    this.#parts.logger.warning('This member stands for election by force. Writes that it lacks are lost');
    this.#isForced = true;
    this.#step();
  }

  /** Saves the state as it is, to find out whether the disk works again. */
  saveAgain(): void {
    if (this.kept !== undefined && !this.#isSaving) this.#keep(this.kept);
  }

  /** Whether a status is that of another member of this group. */
  belongs(status: Status): boolean {
    const { name, list } = this.#parts;
    if (status.name === name) return false;
    if (this.kept === undefined) return fitsList(list, status);
    return status.kept === undefined || !areStrangers(status.kept.roster, this.kept.roster);
  }

  /** Takes over a newer epoch and roster, and votes if it is asked to and may. */
  #learn(own: Kept, status: Status, theirs: Kept): void {
    const { name, role } = status;
    const order = compareRosters(theirs.roster, own.roster);
    const epoch = Math.max(own.epoch, theirs.epoch);
    const former = epoch > own.epoch ? '' : own.votedFor;
    const votes = role === 'candidate' && theirs.epoch === epoch && former === '' && order >= 0;
    if (!votes && order <= 0 && epoch === own.epoch) return;
    if (isPrimary(this.role)) this.#parts.logger.warning(`This member is no longer the primary: ${name} is in epoch ${epoch}`);
    // A candidate gets a timeout to win, also one that only others have told of, and a winner gets one to be heard.
    const waitedTicks = votes || epoch > own.epoch || theirs.roster.epoch > own.roster.epoch ? -timeoutTicks : Math.min(0, this.#waitedTicks);
    this.#stepDown();
    this.#successor = '';
    this.#waitedTicks = waitedTicks;
    if (this.#isSaving) return void this.#deferred.set(name, status);
    const roster = order > 0 ? theirs.roster : own.roster;
    this.#keep({ epoch, votedFor: votes ? name : former, roster }, (isSaved) => {
      if (compareRosters(theirs.roster, this.unsavedRoster ?? own.roster) > 0) this.#newestHeard = theirs.roster;
      if (isSaved && votes) this.#parts.logger.notice(`Voted for ${name} in epoch ${epoch}`);
    });
  }

  #step(): void {
    if (this.kept === undefined && !this.#isSaving) this.#recover();
    if (this.#isForced && !this.#isSaving) this.#stand();
    const isStopping = this.#parts.isStopping();
    if (isStopping && this.role !== 'leading') this.#stepDown();
    const mayStand = this.role === 'follower' && !isStopping && !this.#isSaving;
    if (this.kept !== undefined && mayStand) this.#standIfDue(this.kept.roster);
    if (this.role === 'candidate' && !this.#isSaving) this.#countVotes(this.kept!);
    if (isPrimary(this.role)) this.#govern();
    assert(this.role !== 'follower' || this.#writes.length === 0, 'a follower has no changes of the roster to write');
    this.#parts.onStep();
  }

  /**
   * Makes a member without a file a voter. It may have lost votes and rosters, so it has to hear somebody of each majority that it can have been
   * part of: all others, or enough that have their files, after what was under way at its start has timed out. Its list may name servers that
   * are still to be added, so that has to hold for the members that each of the others knows, too.
   */
  #recover(): void {
    const { list } = this.#parts;
    const heard = list.flatMap((other) => this.statusOf(other) ?? []);
    const states = heard.flatMap(({ kept }) => kept ?? []);
    if (!this.#hearsEnoughOf(list) || !states.every(({ roster }) => this.#hearsEnoughOf(roster.members))) return;
    if (states.some((one) => states.some((other) => areStrangers(one.roster, other.roster)))) return;
    const first: Roster = { origin: list.join(' '), epoch: 0, version: 0, primary: '', members: list, witnesses: [], inSync: [] };
    const roster = states.map((state) => state.roster).toSorted(compareRosters).at(-1) ?? first;
    this.#keep({ epoch: Math.max(0, ...states.map(({ epoch }) => epoch)), votedFor: forgottenVote, roster });
  }

  #hearsEnoughOf(members: readonly string[]): boolean {
    const others = members.filter((name) => name !== this.#parts.name).map((name) => this.statusOf(name));
    const fileCount = others.filter((status) => status?.kept !== undefined).length;
    // A roster that is shorter than the list may be outdated. Only a majority of it meets each majority of the next one; half of it does not.
    const neededCount = members.length < this.#parts.list.length ? majorityOf(members) : members.length - majorityOf(members) + 1;
    return !others.includes(undefined) || (this.#ageTicks >= 2 * timeoutTicks && fileCount >= neededCount);
  }

  /**
   * Stands only if a majority has no primary either, so that a member that is cut off does not depose one. Nor may it
   * be engaged in another's election, which slow disks make long.
   */
  #standIfDue(roster: Roster): void {
    const { name } = this.#parts;
    const isFree = this.#isUnbound(roster) &&
      this.voters().filter(({ hearsPrimary }) => !hearsPrimary).length >= majorityOf(roster.members);
    const candidates = isFree ? this.candidates() : undefined;
    const rank = candidates?.names.indexOf(name) ?? -1;
    if (rank < 0 || (rank > 0 && !this.#parts.holdings().isEligible)) {
      // A primary of an earlier epoch does not end the time that a candidate has to win.
      this.#waitedTicks = (this.primary?.kept?.epoch ?? -1) >= this.kept!.epoch ? 0 : Math.min(0, this.#waitedTicks);
      return;
    }
    if (this.#waitedTicks < rank * Math.min(timeoutTicks, rankTicks * (1 + this.kept!.epoch - roster.epoch))) return;
    this.#stand(candidates!.mayLackWrites);
  }

  /** Whether this member has no primary, and no promise to a former one holds. */
  #isUnbound({ primary }: Roster): boolean {
    const hasResigned = primary === '' || primary === this.#parts.name || this.#formerPrimary() !== undefined;
    return this.primary === undefined && (hasResigned || !this.#parts.isPromised());
  }

  #stand(risksWrites = false): void {
    const { epoch, roster } = this.kept!;
    const isForced = this.#isForced;
    this.#isForced = false;
    this.#stepDown();
    this.#successor = '';
    this.#keep({ epoch: epoch + 1, votedFor: this.#parts.name, roster }, (isSaved, hasYielded) => {
      // The primary may have come back during the save, and got a new promise.
      if (!isSaved || hasYielded || !(isForced || this.#isUnbound(roster))) return;
      this.role = 'candidate';
      if (risksWrites) this.#parts.logger.warning(lossLine);
      this.#waitedTicks = 0;
      this.#parts.logger.notice(`Standing for election in epoch ${epoch + 1}`);
    });
  }

  #countVotes({ epoch, votedFor, roster }: Kept): void {
    const { name, logger } = this.#parts;
    assert(votedFor === name, 'a candidate has saved its vote for itself');
    const voters = this.voters();
    const votes = voters.flatMap(({ kept }) => (kept!.epoch === epoch && kept!.votedFor !== '' ? kept!.votedFor : []));
    if (votes.filter((vote) => vote === name).length < majorityOf(roster.members)) {
      // While a majority has yet to save its votes, another election would be no quicker.
      // Bug switch candidate-outruns-slow-disks: skip.
      if (votes.length < majorityOf(roster.members) && this.#canMajoritySave()) this.#waitedTicks = 0;
      if (this.#waitedTicks >= timeoutTicks) this.#stepDown();
      return;
    }
    const { copyId } = this.#parts.holdings();
    this.mayLackWrites = !roster.inSync.includes(copyId);
    // A member that was not in sync has other data than those that were.
    const others = this.mayLackWrites ? [] : voters.filter((voter) => voter.name !== name && voter.isEligible && roster.inSync.includes(voter.copyId));
    const inSync = [copyId, ...others.map((other) => other.copyId)];
    const { id = this.#parts.newId() } = roster;
    const settings = roster.epoch === 0 ? this.#parts.firstSettings?.() : undefined;
    const witnesses = this.#witnesses(roster);
    const own = { ...roster, ...(settings && { settings }), id, epoch, version: 1, primary: name, witnesses, inSync };
    this.#keep({ epoch, votedFor, roster: own }, (isSaved, hasYielded) => {
      if (hasYielded) return;
      this.#stepDown();
      if (!isSaved) return;
      if (roster.idEpoch === undefined) this.#writes.push({ change: () => ({ idEpoch: epoch }), settle: () => {} });
      this.role = 'elected';
      logger.notice(`Elected as the primary in epoch ${epoch}`);
    });
  }

  /** Writes the changes of the roster, each once the one before is stored. */
  #govern(): void {
    while (!this.#isSaving && this.isRosterStored) {
      this.#waitedTicks = 0;
      if (this.#isWriting) this.#writes.shift()!.settle(true);
      this.#isWriting = this.#writes.length > 0;
      if (!this.#isWriting) break;
      this.#writeNext(this.kept!, this.#writes[0]!.change);
      if (!isPrimary(this.role)) return undefined;
    }
    // Without the disks of the others no successor could be elected either.
    if (this.#waitedTicks !== 0 && !this.#isSaving && this.#canMajoritySave()) this.#waitedTicks = 0;
    if (this.hasMajority && this.#waitedTicks < storingTicksMax + 2 * this.#savedTicks) return undefined;
    const reason = this.#isSaving && this.hasMajority ? 'its disk does not answer' : 'no majority answers';
    this.#parts.logger.warning(`This member is no longer the primary: ${reason}`);
    return this.#stepDown();
  }

  /** A member tells by itself when its disk has failed, or has taken longer than disk-timeout. */
  #canMajoritySave(): boolean {
    return this.voters().filter(({ cannotVote }) => cannotVote !== true).length >= majorityOf(this.members);
  }

  #writeNext(kept: Kept, change: Change): void {
    assert(kept.roster.primary === this.#parts.name && kept.roster.epoch === kept.epoch, 'only the primary of an epoch writes its rosters');
    const changed = { ...kept.roster, ...change(kept.roster), version: kept.roster.version + 1 };
    const difference = new Set(changed.members).symmetricDifference(new Set(kept.roster.members));
    assert(difference.size <= 1, 'a roster has one member more or less than the last at most');
    const inSync = changed.inSync.filter((copyId) => changed.members.includes(nameInCopyId(copyId)));
    this.#keep({ ...kept, roster: { ...changed, inSync, witnesses: this.#witnesses(changed) } }, (isSaved) => {
      if (isSaved) this.#waitedTicks = Math.min(0, this.#waitedTicks);
      else this.#stepDown();
    });
  }

  #witnesses({ members, witnesses }: Roster): string[] {
    return members.filter((name) => {
      const status = this.statusOf(name);
      return status === undefined ? witnesses.includes(name) : status.copyId === '';
    });
  }

  /** Returns the status of the member that the roster names as the primary, if it has told one since it was elected. */
  #formerPrimary(): Status | undefined {
    const roster = this.kept?.roster;
    const status = roster === undefined ? undefined : this.statusOf(roster.primary);
    return status?.kept?.roster.epoch === roster?.epoch ? status : undefined;
  }

  /**
   * Returns the status of a primary whose election this member has failed to save. It may follow that one: a majority has stored its roster, so
   * nobody is elected with the older one here.
   */
  #unsavedPrimary(): Status | undefined {
    let newest: Status | undefined;
    for (const name of this.kept?.roster.members ?? []) {
      const status = this.statusOf(name);
      const known = newest?.kept ?? this.kept!;
      if (status?.role === 'leading' && status.kept !== undefined && status.kept.epoch >= known.epoch && status.kept.roster.epoch > known.roster.epoch) newest = status;
    }
    return newest;
  }

  #stepDown(): void {
    this.#stepDownCount++;
    this.role = 'follower';
    this.#waitedTicks = 0;
    this.#isWriting = false;
    for (const { settle } of this.#writes.splice(0)) settle(false);
  }

  /** Saves a state, and then makes it this member's. `hasYielded` says that the member has stepped down meanwhile. */
  #keep(kept: Kept, done?: (isSaved: boolean, hasYielded: boolean) => void): void {
    assert(!this.#isSaving, 'a member saves one state at a time');
    const { epoch, votedFor } = this.kept ?? kept;
    assert(kept.epoch >= epoch, "a member's epoch never falls");
    assert(kept.epoch > epoch || votedFor === '' || kept.votedFor === votedFor, 'a member votes once in an epoch');
    const [stepDownCount, ageTicks] = [this.#stepDownCount, this.#ageTicks];
    const finish = (isSaved: boolean): void => {
      if (isSaved) [this.kept, this.#savedTicks] = [kept, this.#ageTicks - ageTicks];
      done?.(isSaved, stepDownCount !== this.#stepDownCount);
    };
    const outcome = this.#parts.save(kept);
    if (typeof outcome === 'boolean') return finish(outcome);
    this.#isSaving = true;
    void outcome.then((isSaved) => {
      this.#isSaving = false;
      finish(isSaved);
      this.#learnDeferred();
      // After a failure the next attempt waits for a tick.
      return isSaved ? this.#step() : this.#parts.onStep();
    });
  }

  #learnDeferred(): void {
    const statuses = [...this.#deferred.values()];
    this.#deferred.clear();
    for (const status of statuses) if (this.belongs(status)) this.#learn(this.kept!, status, status.kept!);
  }
}

function isPrimary(role: Role): boolean {
  return role === 'elected' || role === 'leading';
}
