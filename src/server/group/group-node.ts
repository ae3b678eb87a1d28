/** Runs this node's membership of a group: it gives the state machine its ticks, links and file, and has replication do what that decides. */
import { hostLimits } from '../../base/host-limits.ts';
import { randomHexId } from '../../base/random-hex.ts';
import type { Client, Login } from '../../commands/call/client.ts';
import type { Group, GroupView, Handover, LastHeard, Words } from '../../commands/call/group.ts';
import type { Session } from '../../door/clients/session.ts';
import { Member } from '../../group/member.ts';
import type { GroupRoute } from '../../forward/view.ts';
import {
  addressOf, escapedNames, type Holdings, type Kept, omitSettings, parseStatus, restoreSettings, type Status,
} from '../../group/status.ts';
import * as errors from '../../protocol/group-errors.ts';
import { timeoutTicks } from '../../replication/in-sync.ts';
import { slowShare } from '../../replication/laggards.ts';
import type { Reach } from '../../replication/reach.ts';
import { cannotWrite, FailingDisk } from '../replication/failing-disk.ts';
import type { Replication } from '../replication/replication.ts';
import type { SettingsBackup } from '../settings/settings-backup.ts';
import { DiskWatch } from './disk-watch.ts';
import { FoundingSettings } from './founding-settings.ts';
import { GroupChanges, type ChangesHost } from './group-changes.ts';
import { lastHeardOf, type Situation, situationOf, type Viewed, viewOf } from './group-view.ts';
import type { GroupSettings } from './group-settings.ts';
import { LoginCutoffs } from './login-cutoffs.ts';
import { MemberCalls } from './member-calls.ts';
import type { MemberFiles } from './member-files.ts';
import { type Logins, MemberLink, startMs } from './member-link.ts';
import { PeerFiles } from './peer-files.ts';
import { SettingsKeeper } from './settings-keeper.ts';
import { SlowLinks } from './slow-links.ts';
import { printStateFile } from './state-file.ts';
import { TransientMember } from './transient-member.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
export type GroupHost = ChangesHost & Pick<Host, 'pool' | 'logControl' | 'runId'>;

/** How a member begins. */
export interface Seat {
  readonly name: string;
  readonly list: readonly string[];
  readonly kept: Kept | undefined;
  readonly path: string;
  /** Whether it has served clients as a server of its own, so that the group is to begin with its data even if that has no keys. */
  readonly hasServed: boolean;
}

/** What a member has from before it takes part in its group. */
export interface NodeParts {
  readonly replication: Replication;
  readonly settings: GroupSettings;
  readonly files: MemberFiles;
  readonly backup: SettingsBackup;
  readonly logins: Logins;
  /** The addresses of the members' hosts, as far as they are known. */
  readonly hosts: Set<string>;
}

const electing: Situation = { state: 'electing', trouble: errors.electing, primary: undefined };
const idDigits = 16;
/** The longest time for which a client waits for the other members to answer its command. */
const askedMsMax = 5000;

export class GroupNode implements Group {
  readonly changes: GroupChanges;
  readonly calls: MemberCalls;
  readonly cutoffs: LoginCutoffs;
  readonly transient: TransientMember;
  readonly files: MemberFiles;
  readonly peers: PeerFiles;
  readonly founding: FoundingSettings;
  handover: Handover | undefined;
  lastPrimary: string | undefined;
  /** Called when another member has fallen silent, or answers again. */
  onReachability: () => void = () => {};
  readonly #parts: NodeParts;
  readonly #keeper: SettingsKeeper;
  readonly #host: GroupHost;
  readonly #replication: Replication;
  readonly #seat: Seat;
  readonly #member: Member;
  readonly #viewed: Viewed;
  readonly #disk: DiskWatch;
  readonly #failingDisk: FailingDisk;
  readonly #links = new Map<string, MemberLink>();
  readonly #slowLinks = new SlowLinks();
  readonly #callbacks = new Set<() => void>();
  /** The uptime at which each member last began or ceased to be the primary. */
  readonly #roleChangesMs = new Map<string, number>();
  #situation: Situation = electing;
  #reportedTrouble = '';
  #timer: NodeJS.Timeout | undefined;
  /** What replication has been told to do, and the part of the status that others have been told at once. */
  #duty = '';
  #told = '';
  /** The primary's run id, and how this member logs in there. */
  #login = '';
  /** The stamp of the settings at the last step. */
  #stamp = '';
  /** The cutoff and the outdated members at the last step, as JSON. */
  #cutoffNews = '';
  /** The members that did not answer at the last step. */
  #silent = '';
  /** On a witness, the floor that a primary has last told. */
  #floor: Reach | undefined;
  /** Whether its data is a snapshot that somebody may have put there to restore it. */
  #hasBackup: boolean;

  constructor(host: GroupHost, parts: NodeParts, seat: Seat) {
    const { replication, settings, logins } = parts;
    this.#parts = parts;
    this.files = parts.files;
    this.#host = host;
    this.#replication = replication;
    this.#seat = seat;
    this.#disk = new DiskWatch(seat.path, host);
    this.#failingDisk = new FailingDisk(host);
    const expectsAof = host.config.values.appendonly && host.config.isGiven('appendonly');
    this.#hasBackup = (host.persistence.dump?.keyCount ?? 0) > 0 &&
      (seat.kept === undefined || expectsAof || replication.sync.reach.reach === undefined);
    this.founding = new FoundingSettings(host, !seat.hasServed && (seat.kept?.roster.epoch ?? 0) === 0);
    const member = new Member({
      name: seat.name, run: host.runId, list: seat.list, kept: seat.kept, logger: host.logger,
      holdings: () => this.#holdings(),
      isPromised: () => host.clock.uptimeMs() < replication.sync.replica.promisedUntilMs,
      isStopping: () => host.door.pause.has('stop'),
      isLoading: (name) => this.#links.get(name)?.failure.startsWith('LOADING') === true,
      newId: () => randomHexId().slice(0, idDigits),
      firstSettings: () => this.#keeper.first(),
      save: (kept) => this.#disk.save(printStateFile(seat.name, kept)),
      onStep: () => this.#onStep(),
    });
    this.#member = member;
    this.#viewed = { member, me: seat.name, failureOf: (name) => this.#links.get(name)?.failure ?? '' };
    this.changes = new GroupChanges(host, {
      member, replication, logins, group: this, failureOf: this.#viewed.failureOf,
      askAll: () => this.#links.forEach((link) => link.tell()),
    });
    this.calls = new MemberCalls(host, seat.name, member);
    this.transient = new TransientMember(host, member, this.calls);
    this.peers = new PeerFiles(member);
    this.cutoffs = new LoginCutoffs(host, { member, settings, calls: this.calls });
    this.#keeper = new SettingsKeeper(host, {
      member, settings, calls: this.calls, cutoffs: this.cutoffs, group: this,
      isLinked: (name) => this.#links.get(name)?.failure === '',
      foundingSettings: () => this.files.foundingSettings(this.peers, seat.hasServed),
      onApplied: () => this.#onStep(),
    });
    host.config.onChange(['group-settings'], () => this.#onStep());
    this.files.onChange = () => this.#onStep();
  }

  /** The secret with which members log in at each other; undefined while each has its own settings. */
  get key(): string | undefined {
    return this.#member.kept?.roster.settings?.key;
  }

  /** The key of the settings that this member offers its new group as a survivor. */
  get inheritedKey(): string | undefined {
    return this.#keeper.inherited?.key;
  }

  get awaitsSettings(): boolean {
    return this.#keeper.awaitsSettings;
  }

  get users(): GroupRoute['users'] {
    const hasOwnUsers = this.key === undefined && this.#host.config.values['group-settings'] === 'no';
    if (hasOwnUsers || this.#situation.primary !== undefined) return 'confirmed';
    return this.lastPrimary === undefined ? 'recalled' : 'unconfirmed';
  }

  get storedPrimary(): string | undefined {
    return this.#member.kept?.roster.primary;
  }

  /** Whether the member has just begun, and may not have heard the others yet. */
  get isStarting(): boolean {
    return this.#member.isStarting && this.lastPrimary === undefined;
  }

  loginAt(name: string): string[] {
    return this.calls.loginAt(name);
  }

  askOthers(words: Words, address?: string, login?: Login): Promise<Buffer[]> {
    const mayAsk = login && ((name: string): Promise<boolean> => this.cutoffs.isValidAt(name, login, askedMsMax));
    return this.calls.askOthers(words, askedMsMax, address, mayAsk);
  }

  changeSettings(by: Client | undefined, words: Words, execute: () => Promise<void>): Promise<Buffer | undefined> {
    return this.#keeper.change(by, words, execute);
  }

  changeBeforeServing(execute: () => Promise<void>): Promise<boolean> {
    return this.#keeper.changeBeforeServing(execute);
  }

  /** Called once the data is loaded and replication is synchronous. */
  start(): void {
    const { clock, config: { values } } = this.#host;
    // An earlier process may have given a promise.
    this.#replication.sync.replica.promisedUntilMs = clock.uptimeMs() + values['group-timeout'];
    this.#timer = setInterval(() => this.#tick(), values['group-timeout'] / timeoutTicks);
    this.#tick();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    for (const link of this.#links.values()) link.close();
  }

  view(): GroupView {
    return viewOf(this.#viewed, this.#host.config.values['group-name'], this.#situation);
  }

  lastHeard(name: string): LastHeard {
    const { clock, config } = this.#host;
    const { status, silentTicks } = this.#member.lastStatusOf(name);
    const silentMs = silentTicks * config.values['group-timeout'] / timeoutTicks;
    return lastHeardOf(status, silentMs, clock.uptimeMs() - (this.#roleChangesMs.get(name) ?? 0));
  }

  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    return () => void this.#callbacks.delete(callback);
  }

  tell(client: Client, text: string | undefined): string | undefined {
    (client as Session).who.isMember = true;
    const hidden = { inherited: undefined, fileDigests: undefined };
    if (text === undefined) return JSON.stringify(omitSettings({ ...this.#member.status(), ...hidden }));
    const status = parseStatus(text);
    if (status === undefined) return undefined;
    if (this.#timer !== undefined && this.#hear(status) === '' && this.#links.has(status.name)) {
      this.#links.get(status.name)!.wake();
      this.files.wasDialed = true;
      const { peerAddress } = client.connection;
      this.#parts.hosts.add(peerAddress.slice(0, peerAddress.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1'));
    }
    return JSON.stringify(this.#statusFor(status));
  }

  add(name: string): Promise<string | undefined> {
    return this.changes.add(name);
  }

  remove(name: string): Promise<string | undefined> {
    return this.changes.remove(name);
  }

  handOver(name: string | undefined): Promise<string | undefined> {
    return this.changes.handOver(name);
  }

  takeOver(): Promise<string | undefined> {
    return this.changes.takeOver();
  }

  /** Returns this member's status as it is told to one whose own is `theirs`. */
  #statusFor(theirs: Status | undefined): Status {
    const status = this.#member.status();
    const stamp = theirs?.omittedSettings ?? theirs?.kept?.roster.settings?.stamp;
    return theirs !== undefined && stamp === status.kept?.roster.settings?.stamp ? omitSettings(status) : status;
  }

  #tick(): void {
    this.#member.tick();
    for (const link of this.#links.values()) link.tick(this.#situation.primary !== undefined);
    const { kept, role } = this.#member;
    this.#slowLinks.tick(role === 'leading' ? this.#delays().filter(([, ms]) => this.#isSlow(ms)) : []);
    if (kept !== undefined) this.#disk.tick(() => this.#member.saveAgain());
    this.#failingDisk.look(role === 'leading' && this.#hasFailingDisk(), async () => {
      if (!this.#host.disk.isStalled) await this.#disk.probe();
      return await this.changes.giveWay();
    }).catch(this.#host.onFault);
  }

  /** Returns how long each member takes to answer. That of a replica with a slow disk says nothing about its link. */
  #delays(): [name: string, delayMs: number][] {
    return Array.from(this.#links, ([name, { roundTripMs }]) => {
      const hasSlowDisk = this.#member.statusOf(name)?.slowDiskMs !== undefined;
      return [name, Math.max(roundTripMs, hasSlowDisk ? 0 : this.#replication.sync.primary?.delayMsOf(name) ?? 0)];
    });
  }

  #isSlow(ms: number): boolean {
    return ms >= slowShare * this.#host.config.values['group-timeout'];
  }

  #hasFailingDisk(): boolean {
    return this.#disk.hasFailed || this.#disk.isFull || cannotWrite(this.#host);
  }

  #holdings(): Holdings {
    const { config: { values }, pool } = this.#host;
    const { history, sync } = this.#replication;
    const isUnfit = this.changes.isLeaving || this.#hasFailingDisk() || this.files.isUntrusted;
    const hasKeys = this.#seat.hasServed || pool.keyspaces.some(hasAnyKey);
    return {
      copyId: values.witness ? '' : sync.copy.id,
      isEligible: values['sync-eligible'] && !isUnfit,
      cannotVote: this.#disk.hasFailed,
      cannotWrite: this.#disk.isFull || cannotWrite(this.#host),
      offset: history.isExact ? history.offset : -1,
      hasKeys: hasKeys || this.#replication.replacement.hasUnloadedKeys,
      isFromLog: sync.copy.isFromLog,
      evidence: values.witness ? { ...sync.evidence, floor: this.#floor } : sync.evidence,
      wantsSettings: values['group-settings'],
      appliedSettings: this.#keeper.confirmedStamp,
      appliedRevision: this.#parts.settings.revision,
      inherited: this.#keeper.inherited,
      uptimeMs: Math.ceil(this.#host.clock.uptimeMs()),
      filesDigest: this.files.digest,
      fileDigests: this.lastPrimary === undefined ? escapedNames(this.files.digests) : undefined,
      proposals: this.files.proposalIds,
      memoryBytes: hostLimits().memoryBytes,
      lags: sync.primary?.lags() ?? {},
      slowDiskMs: this.#isSlow(this.#disk.syncMs) ? Math.round(this.#disk.syncMs) : undefined,
      slowLinksMs: this.#slowLinks.delaysMs,
    };
  }

  #onStep(): void {
    if (this.#timer === undefined) return;
    this.#floor = this.#member.primary?.evidence?.floor ?? this.#floor;
    this.#followSituation();
    if (this.#situation.primary !== undefined) this.founding.forget();
    this.#reportTrouble();
    this.#reportSilence();
    this.#followDuty();
    this.#followMembers();
    this.transient.join().catch(this.#host.onFault);
    const { role, kept, primary, isEngaged } = this.#member;
    this.#keeper.look();
    const { epoch, version } = kept?.roster ?? {};
    const settings = [this.#parts.settings.applied, this.#host.config.values['group-settings'], this.files.digest];
    const bond = primary === undefined ? isEngaged : 'follows';
    const news = JSON.stringify([role, kept?.epoch, kept?.votedFor, epoch, version, bond, settings]);
    if (news === this.#told) return;
    this.#told = news;
    for (const link of this.#links.values()) link.tell();
  }

  #followSituation(): void {
    const before = this.#situation;
    const found = situationOf(this.#viewed);
    // No client reaches a primary before its users are in force here. Its roster may still be on its way to the disk.
    // Revisions do not tell: a change that no majority has stored shares its revision with the next primary's change.
    const stamp = this.#member.primary?.kept?.roster.settings?.stamp;
    const isBehind = !this.#keeper.isApplied() || (stamp !== undefined && stamp !== this.#parts.settings.applied);
    const isEarly = found.state === 'following' && before.primary !== found.primary && isBehind;
    const waiting = before.primary === undefined ? before : electing;
    const now = this.#situation = isEarly ? waiting : found;
    const hasNewUsers = now.primary === undefined && this.#stamp !== this.#parts.settings.applied;
    this.#stamp = this.#parts.settings.applied;
    this.lastPrimary = now.primary ?? this.lastPrimary;
    const login = now.primary === undefined ? '' : [this.#member.primary?.run, ...this.loginAt(now.primary)].join(' ');
    const isNew = now.state !== before.state || now.primary !== before.primary || login !== this.#login;
    this.#login = login;
    if (now.primary !== before.primary) {
      for (const name of [before.primary, now.primary]) if (name !== undefined) this.#roleChangesMs.set(name, this.#host.clock.uptimeMs());
    }
    const cutoffNews = JSON.stringify([this.cutoffs.own(), this.cutoffs.outdatedRuns(), this.cutoffs.requiredRevision]);
    const hasNewCutoffs = cutoffNews !== this.#cutoffNews;
    this.#cutoffNews = cutoffNews;
    if (isNew || hasNewUsers || hasNewCutoffs) for (const callback of this.#callbacks) callback();
    if (now.trouble === before.trouble && now.primary === before.primary) return;
    this.#replication.sync.trouble = now.trouble || (this.#host.config.values.witness ? errors.witnessWithoutData : errors.notLinked(now.primary!));
    if (now.primary !== undefined) this.#host.logger.notice(`The primary of the group is ${now.state === 'leading' ? 'this member' : now.primary}`);
  }

  /** Tells the log and waiting clients why there is no primary, once for each reason. A member that has just started gives the others time. */
  #reportTrouble(): void {
    const { state, trouble } = this.#situation;
    const { clock, logger } = this.#host;
    const isNewGroup = this.lastPrimary === undefined && (this.#member.kept?.roster.epoch ?? 0) === 0;
    const level = isNewGroup && clock.uptimeMs() < startMs && errors.lacksMembers(trouble) ? 'notice' : 'warning';
    const report = trouble && `${level} ${trouble}`;
    if (report === this.#reportedTrouble || trouble === errors.electing || this.#member.isStarting) return;
    this.#reportedTrouble = report;
    if (trouble !== '') logger[level](trouble.replace(/^\w+ /, ''));
    if (state === 'electing') for (const callback of this.#callbacks) callback();
  }

  #reportSilence(): void {
    const silent = this.#member.members.filter((name) => this.#member.statusOf(name) === undefined).join(' ');
    if (silent === this.#silent) return;
    this.#silent = silent;
    this.onReachability();
  }

  /** Has replication lead, follow, or do neither. */
  #followDuty(): void {
    const member = this.#member;
    const { state, primary } = this.#situation;
    const roster = member.kept?.roster;
    const follows = state === 'following' && !this.#host.config.values.witness;
    const leads = member.role === 'leading' || (member.role === 'elected' && (this.#duty === `lead ${roster!.epoch}` || member.isRosterStored));
    const duty = leads ? `lead ${roster!.epoch}` : follows ? `follow ${member.primary!.kept!.roster.epoch}` : `stand by ${primary ?? ''}`;
    if (duty === this.#duty) return;
    this.#duty = duty;
    if (follows && this.#hasBackup) {
      const { dbfilename } = this.#host.config.values;
      this.#host.logger.warning(`The keys of ${dbfilename} do not become the group's data, since this member follows ${primary}. ` +
        'To restore a backup, stop all members, empty their directories, and put the file into one of them');
    }
    if (follows || leads) this.#hasBackup = false;
    if (leads) this.#lead(duty).catch(this.#host.onFault);
    else if (follows) this.#follow(member.primary!);
    else void this.#replication.standBy(addressOf(primary ?? (roster?.primary || this.#seat.name)));
  }

  #follow({ name, kept }: Status): void {
    const { host: ip, port } = addressOf(name);
    const overTls = this.#host.config.values['tls-replication'];
    this.#replication.port.follow({ ip, port, overTls, groupId: kept!.roster.id });
  }

  async #lead(duty: string): Promise<void> {
    const member = this.#member;
    const { sync } = this.#replication;
    const { id, epoch, inSync: [, ...inSync] } = member.kept!.roster;
    this.handover?.prepareTerm(epoch);
    const saved = this.founding.text;
    // No key may be evicted by the limit of this member's own files.
    await this.#keeper.applied();
    // A new group that begins with a backup gets its users and settings too.
    if (saved !== undefined) await this.#parts.backup.restore(saved, false);
    if (member.mayLackWrites && this.#replication.archive?.wantsRestore === true) await this.#replication.archive.healGroup(() => this.#duty === duty);
    if (this.#duty !== duty) return;
    await this.#replication.lead();
    await this.#keeper.applied();
    const hasBegun = this.#duty === duty && !this.#host.door.pause.has('stop') && await sync.beginTerm({
      election: { origin: id!, term: epoch, mayLackWrites: member.mayLackWrites },
      inSync,
      timeoutMs: this.#host.config.values['group-timeout'],
      // With the primary these are a majority of the copies.
      keptCount: () => Math.floor((member.members.length - member.kept!.roster.witnesses.length) / 2),
      store: (replicas) => member.write(() => ({ inSync: [sync.copy.id, ...replicas] })),
    });
    if (hasBegun && this.#duty === duty) member.lead();
  }

  /** Returns why the status does not count, if it is of another group; else ''. */
  #hear(status: Status): string {
    const whole = restoreSettings(status, this.#member.kept?.roster);
    if (this.#timer === undefined || whole === undefined || this.#member.hear(whole)) return '';
    const [theirs, own] = [status.kept?.roster, this.#member.kept?.roster];
    return own !== undefined && own.origin === theirs?.origin ? errors.ofOtherGroup(theirs.id, own.id) : `it belongs to the group of ${status.list.join(' ')}`;
  }

  /** Keeps a link to each other member, and has the directive show the members. */
  #followMembers(): void {
    const member = this.#member;
    const others = member.members.filter((name) => name !== this.#seat.name);
    for (const [name, link] of this.#links) if (!others.includes(name) && this.#links.delete(name)) link.close();
    for (const name of others.filter((other) => !this.#links.has(other))) {
      this.#links.set(name, new MemberLink(this.#host, name, {
        logins: this.#parts.logins,
        onConnected: (ip) => this.#parts.hosts.add(ip),
        status: () => this.#statusFor(member.statusOf(name)),
        onStatus: (status) => this.#hear(status),
      }));
    }
    if (others.length < member.members.length) Object.assign(this.#host.config.values, { group: member.members.map(addressOf) });
  }
}

function hasAnyKey(keyspace: Keyspace): boolean {
  for (let db = 0; db < keyspace.databaseCount; db++) if (keyspace.keyCount(db) > 0) return true;
  return false;
}
