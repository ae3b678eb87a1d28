/** Runs this node's membership of a group: it gives the state machine its ticks, links and file, and has replication do what that decides. */
import { randomHexId } from '../../base/random-hex.ts';
import type { Client } from '../../commands/call/client.ts';
import type { Group, GroupView } from '../../commands/call/group.ts';
import type { Session } from '../../door/clients/session.ts';
import { Member } from '../../group/member.ts';
import { addressOf, type Holdings, type Kept, parseStatus, type Status } from '../../group/status.ts';
import * as errors from '../../protocol/group-errors.ts';
import { timeoutTicks } from '../../replication/in-sync.ts';
import type { Reach } from '../../replication/reach.ts';
import { FailingDisk, refusesWrites } from '../replication/failing-disk.ts';
import type { Replication } from '../replication/replication.ts';
import { DiskWatch } from './disk-watch.ts';
import { GroupChanges, type ChangesHost } from './group-changes.ts';
import { type Situation, situationOf, type Viewed, viewOf } from './group-view.ts';
import { MemberLink } from './member-link.ts';
import { writeStateFile } from './state-file.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
export type GroupHost = ChangesHost & Pick<Host, 'pool' | 'logControl' | 'persistence'>;

/** How a member begins. */
export interface Seat {
  readonly name: string;
  readonly list: readonly string[];
  readonly kept: Kept | undefined;
  readonly path: string;
  /** Whether it has served clients as a server of its own, so that the group is to begin with its data even if that has no keys. */
  readonly hasServed: boolean;
}

const idDigits = 16;

export class GroupNode implements Group {
  readonly changes: GroupChanges;
  readonly #host: GroupHost;
  readonly #replication: Replication;
  readonly #seat: Seat;
  readonly #member: Member;
  readonly #viewed: Viewed;
  readonly #disk: DiskWatch;
  readonly #failingDisk: FailingDisk;
  readonly #links = new Map<string, MemberLink>();
  readonly #callbacks = new Set<() => void>();
  #situation: Situation = { state: 'electing', trouble: errors.electing, primary: undefined };
  #timer: NodeJS.Timeout | undefined;
  /** What replication has been told to do, and the part of the status that others have been told at once. */
  #duty = '';
  #told = '';
  /** On a witness, the floor that a primary has last told. */
  #floor: Reach | undefined;
  /** Whether its data is a snapshot that somebody may have put there to restore it. */
  #hasBackup: boolean;

  constructor(host: GroupHost, replication: Replication, seat: Seat) {
    this.#host = host;
    this.#replication = replication;
    this.#seat = seat;
    this.#disk = new DiskWatch(seat.path, host.logger);
    this.#failingDisk = new FailingDisk(host);
    this.#hasBackup = (host.persistence.dump?.keyCount ?? 0) > 0 && (seat.kept === undefined || host.config.values.appendonly || replication.sync.reach.reach === undefined);
    const member = new Member({
      name: seat.name, run: randomHexId(), list: seat.list, kept: seat.kept, logger: host.logger,
      holdings: () => this.#holdings(),
      isPromised: () => host.clock.uptimeMs() < replication.sync.replica.promisedUntilMs,
      isStopping: () => host.door.pause.has('stop'),
      isLoading: (name) => this.#links.get(name)?.failure.startsWith('LOADING') === true,
      newId: () => randomHexId().slice(0, idDigits),
      save: (kept) => this.#save(kept),
      onStep: () => this.#onStep(),
    });
    this.#member = member;
    this.#viewed = { member, me: seat.name, failureOf: (name) => this.#links.get(name)?.failure ?? '' };
    this.changes = new GroupChanges(host, { member, replication, group: this });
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

  onChange(callback: () => void): () => void {
    this.#callbacks.add(callback);
    return () => void this.#callbacks.delete(callback);
  }

  tell(client: Client, text: string | undefined): string | undefined {
    (client as Session).who.isMember = true;
    if (text !== undefined) {
      const status = parseStatus(text);
      if (status === undefined) return undefined;
      if (this.#timer !== undefined && this.#member.hear(status)) this.#links.get(status.name)?.wake();
    }
    return JSON.stringify(this.#member.status());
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

  #tick(): void {
    this.#member.tick();
    for (const link of this.#links.values()) link.tick(this.#situation.primary !== undefined);
    const { kept, role } = this.#member;
    if (kept !== undefined) this.#disk.tick(() => this.#save(kept));
    this.#failingDisk.look(role === 'leading' && this.#hasFailingDisk(), async () => {
      await this.#disk.probe();
      return await this.changes.giveWay();
    }).catch(this.#host.onFault);
  }

  #hasFailingDisk(): boolean {
    return this.#disk.failure !== '' || refusesWrites(this.#host);
  }

  #holdings(): Holdings {
    const { config: { values }, pool } = this.#host;
    const { history, sync } = this.#replication;
    const hasKeys = pool.keyspaces.some((keyspace) => Array.from({ length: keyspace.databaseCount }, (_, db) => keyspace.keyCount(db)).some((count) => count > 0));
    return {
      copyId: values.witness ? '' : sync.copy.id,
      isEligible: values['sync-eligible'] && !this.changes.isLeaving && !this.#hasFailingDisk(),
      cannotVote: this.#disk.failure !== '',
      cannotWrite: refusesWrites(this.#host),
      offset: history.isExact ? history.offset : -1,
      hasKeys: hasKeys || this.#seat.hasServed,
      isFromLog: sync.copy.isFromLog,
      evidence: values.witness ? { ...sync.evidence, floor: this.#floor } : sync.evidence,
      lags: sync.primary?.lags() ?? {},
    };
  }

  #save(kept: Kept): boolean {
    const { path, name } = this.#seat;
    return this.#disk.attempt(() => writeStateFile(path, name, kept));
  }

  #onStep(): void {
    if (this.#timer === undefined) return;
    this.#floor = this.#member.primary?.evidence?.floor ?? this.#floor;
    this.#followSituation();
    this.#followDuty();
    this.#followMembers();
    const { role, kept, primary } = this.#member;
    const news = JSON.stringify([role, kept, primary === undefined]);
    if (news === this.#told) return;
    this.#told = news;
    for (const link of this.#links.values()) link.tell();
  }

  #followSituation(): void {
    const before = this.#situation;
    const now = this.#situation = situationOf(this.#viewed);
    if (now.state !== before.state || now.primary !== before.primary) for (const callback of this.#callbacks) callback();
    if (now.trouble === before.trouble && now.primary === before.primary) return;
    this.#replication.sync.trouble = now.trouble || (this.#host.config.values.witness ? errors.witnessWithoutData : errors.notLinked(now.primary!));
    if (now.primary !== undefined) this.#host.logger.notice(`The primary of the group is ${now.state === 'leading' ? 'this member' : now.primary}`);
    else if (now.trouble !== errors.electing && !this.#member.isStarting) this.#host.logger.warning(now.trouble.replace(/^\w+ /, ''));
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
    else if (follows) this.#replication.port.follow({ ip: addressOf(primary!).host, port: addressOf(primary!).port, overTls: this.#host.config.values['tls-replication'] });
    else void this.#replication.standBy(addressOf(primary ?? (roster?.primary || this.#seat.name)));
  }

  async #lead(duty: string): Promise<void> {
    const member = this.#member;
    const { sync } = this.#replication;
    const { id, epoch, inSync: [, ...inSync] } = member.kept!.roster;
    await this.#replication.lead();
    const hasBegun = this.#duty === duty && !this.#host.door.pause.has('stop') && await sync.beginTerm({
      election: { origin: id!, term: epoch, mayLackWrites: member.mayLackWrites },
      inSync,
      timeoutMs: this.#host.config.values['group-timeout'],
      store: (replicas) => member.write(() => ({ inSync: [sync.copy.id, ...replicas] })),
    });
    if (hasBegun && this.#duty === duty) member.lead();
  }

  /** Returns why the status does not count, if it is of another group; else ''. */
  #hear(status: Status): string {
    if (this.#timer === undefined || this.#member.hear(status)) return '';
    const [theirs, own] = [status.kept?.roster, this.#member.kept?.roster];
    return own !== undefined && own.origin === theirs?.origin ? errors.ofOtherGroup(theirs.id, own.id) : `it belongs to the group of ${status.list.join(' ')}`;
  }

  /** Keeps a link to each other member, and has the directive show the members. */
  #followMembers(): void {
    const member = this.#member;
    const others = member.members.filter((name) => name !== this.#seat.name);
    for (const [name, link] of this.#links) if (!others.includes(name) && this.#links.delete(name)) link.close();
    for (const name of others.filter((other) => !this.#links.has(other))) {
      this.#links.set(name, new MemberLink(this.#host, name, { status: () => member.status(), onStatus: (status) => this.#hear(status) }));
    }
    if (others.length < member.members.length) Object.assign(this.#host.config.values, { group: member.members.map(addressOf) });
  }
}
