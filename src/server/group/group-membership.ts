/** Makes the node a member of a group, at its start or by CONFIG SET, after checking that the directives and the other members agree. */
import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { systemRandom } from '../../base/system-random.ts';
import { memberUser } from '../../commands/acl/access.ts';
import type { GroupObserver } from '../../commands/call/group.ts';
import { groupIdMin } from '../../commands/call/other-members.ts';
import type { ConfigValues } from '../../config/options.ts';
import { addressOf, compareRosters, fitsList, type Status } from '../../group/status.ts';
import { attempt, StartError } from '../../lifecycle/start-error.ts';
import { loginWords } from '../../socket/node-connection.ts';
import type { Host } from '../host.ts';
import type { Replication } from '../replication/replication.ts';
import { SettingsBackup } from '../settings/settings-backup.ts';
import { type GroupHost, GroupNode, type Seat } from './group-node.ts';
import { GroupSettings, type SettingsHost } from './group-settings.ts';
import { MemberFiles } from './member-files.ts';
import { surveyMember } from './member-link.ts';
import { findOwnName, listedNames } from './member-names.ts';
import { awaitScout, Scout } from './scout.ts';
import { moveAsideIfDamaged, readStateFile, stateFilePath } from './state-file.ts';

/** The number of timeouts for which CONFIG SET waits until the server is the first primary. */
const formingTimeouts = 5;

type Surroundings = GroupHost & SettingsHost & Pick<Host, 'messages' | 'observer' | 'runId'>;

export class GroupMembership {
  /** Undefined outside a group. */
  node: GroupNode | undefined;
  readonly settings: GroupSettings;
  readonly files: MemberFiles;
  readonly backup: SettingsBackup;
  /** The addresses of the members' hosts, as far as they are known. */
  readonly hosts = new Set<string>();
  readonly #host: Surroundings;
  /** The login that the configuration has, and the key that the member's file had at the start. */
  readonly #configuredLogin: readonly string[];
  #recalledKey: string | undefined;
  #scout: Scout | undefined;
  readonly #replication: Replication;
  #seat: Seat | undefined;
  #onJoin: (node: GroupNode) => void = () => {};

  constructor(host: Surroundings, replication: Replication) {
    this.settings = new GroupSettings(host, () => this.files.digests);
    this.files = new MemberFiles(host, this);
    this.backup = new SettingsBackup(host, this);
    this.settings.onApplied = () => this.backup.keepCopy();
    this.#configuredLogin = loginWords(host.config.values);
    this.#host = host;
    this.#replication = replication;
  }

  /** The node's name in its group; '' outside one. */
  get name(): string {
    return this.#seat?.name ?? '';
  }

  /** What was found during the load holds until the member has heard the others itself. */
  get observer(): GroupObserver | undefined {
    const { node } = this;
    return node === undefined || (node.isStarting && this.#scout?.lastPrimary !== undefined) ? this.#scout : node;
  }

  /** Whether the member's file, as it was at the start, names others that hold the group's data. */
  get hasOtherCopies(): boolean {
    const roster = this.#seat?.kept?.roster;
    return roster !== undefined && roster.epoch > 0 && roster.members.some((name) => name !== this.name && !roster.witnesses.includes(name));
  }

  /** Puts the settings of the member's file in force. Called before any client can connect. Throws StartError. */
  async recall(): Promise<void> {
    const { values } = this.#host.config;
    await attempt('read the users of the configuration', () => this.files.open());
    const path = stateFilePath(values);
    if (values.group.length === 0) return existsSync(path) ? undefined : await this.backup.inherit();
    this.settings.insistOnPassword();
    await attempt(`read ${path}`, () => moveAsideIfDamaged(values, this.#host.logger, this.#host.clock.now()));
    const { settings } = (await attempt(`read ${path}`, () => readStateFile(path)))?.roster ?? {};
    this.#numberClients();
    this.#recalledKey = settings?.key;
    await (settings === undefined ? this.backup.inherit() : this.settings.apply(settings));
    return awaitScout(this.#host);
  }

  /** Reads the member's file, or finds it in its list. Called before the data is loaded. Throws StartError. */
  async open(): Promise<void> {
    const { values } = this.#host.config;
    checkGroupDirectives(values);
    const path = stateFilePath(values);
    const state = await attempt(`read ${path}`, () => readStateFile(path));
    if (values.group.length === 0) {
      if (state !== undefined) throw new StartError(`${path} says that this server is a member of a group: set the group directive, or remove the file to run it alone`);
      return;
    }
    const list = listedNames(values);
    if (state !== undefined && !list.includes(state.name)) throw new StartError(`The group '${list.join(' ')}' lacks this server, which ${path} calls ${state.name}`);
    const name = state?.name ?? await findOwnName(list, values, this.#host.logger);
    const members = (state?.roster.members ?? list).join(' ');
    if (members !== list.join(' ')) this.#host.logger.warning(`The members are ${members}, as ${path} says, and not those of the group directive`);
    this.#seat = { name, list, kept: state && { epoch: state.epoch, votedFor: state.votedFor, roster: state.roster }, path, hasServed: false };
    for (const member of members.split(' ')) this.hosts.add(addressOf(member).host);
    this.#scout = new Scout(this.#host, {
      me: name, members: members.split(' '), key: this.#recalledKey, logins: this.#logins, stamp: this.settings.applied,
      revision: this.settings.revision, roster: state?.roster,
    });
  }

  /** Called once the data is loaded. `onJoin` is called when the node becomes a member, now or later, before it takes a role. Throws StartError. */
  async start(onJoin: (node: GroupNode, scout: Scout | undefined) => void): Promise<void> {
    const seat = this.#seat;
    this.#scout?.end();
    this.#onJoin = (node) => onJoin(node, this.#scout);
    if (seat !== undefined) {
      const node = this.#join(seat);
      // It answers before it asks, so that of two members that start together at least one sees the other's list.
      if (seat.kept === undefined) await this.#checkOthers(seat.name, seat.list, false);
      node.start();
    }
    this.#host.config.onChange(['group'], (values) => this.#follow(values));
  }

  /** A member that has no file yet knows only the password of its own configuration, which is likely to be this member's too. */
  readonly #logins = (): (readonly string[])[] => {
    const key = this.node === undefined ? this.#recalledKey : this.node.key;
    const login = loginWords(this.#host.config.values);
    const logins = login.join(' ') === this.#configuredLogin.join(' ') ? [login] : [login, this.#configuredLogin];
    // The others may begin with a survivor's settings before it has heard of that.
    const offeredKey = this.node?.inheritedKey;
    if (offeredKey !== undefined) logins.push(['AUTH', memberUser, offeredKey]);
    return key === undefined ? logins : [['AUTH', memberUser, key], ...logins];
  };

  /** Each member counts from a random number below 2^52, so that an id names one client in the whole group. */
  #numberClients(): void {
    this.#host.door.sessions.numberFrom((1 + systemRandom(4).readUInt32LE()) * groupIdMin);
  }

  #join(seat: Seat): GroupNode {
    this.#seat = seat;
    const { settings, files, backup, hosts } = this;
    this.node = new GroupNode(this.#host, { replication: this.#replication, settings, files, backup, logins: this.#logins, hosts }, seat);
    this.node.onChange(() => void files.look().catch(this.#host.onFault));
    this.#onJoin(this.node);
    return this.node;
  }

  async #follow(values: ConfigValues): Promise<void> {
    if (this.node === undefined) return values.group.length === 0 ? undefined : await this.#found(values);
    if (listedNames(values).join(' ') === this.node.view().members.map(({ name }) => name).join(' ')) return undefined;
    throw new Error('The members of a group are changed with GROUP ADD and GROUP REMOVE');
  }

  /** Makes this server, which has run alone, the first primary. Its clients wait meanwhile. */
  async #found(values: ConfigValues): Promise<void> {
    const { clock, config } = this.#host;
    checkGroupDirectives(values);
    const list = listedNames(values);
    const name = await findOwnName(list, values);
    await this.#checkOthers(name, list, true);
    const endMs = clock.uptimeMs() + formingTimeouts * values['group-timeout'];
    this.#replication.sync.turnOn(name);
    this.#numberClients();
    const node = this.#join({ name, list, kept: undefined, path: stateFilePath(values), hasServed: true });
    node.start();
    while (node.view().state !== 'leading' && clock.uptimeMs() < endMs) await delay(1);
    if (config.isGiven('appendonly')) return;
    // Members have an AOF. This CONFIG SET runs after the present one, and a failure is in the log.
    void config.configSet([['appendonly', 'yes']], { isLocal: true, isLoading: false }).catch(() => undefined);
  }

  /** Throws StartError if another member has another list. With `isFounding` all have to answer, and be new and empty. */
  async #checkOthers(name: string, list: readonly string[], isFounding: boolean): Promise<void> {
    const others = list.filter((other) => other !== name);
    const answers = await Promise.all(others.map((other) => surveyMember(this.#host, other, this.#logins)));
    const rosters = answers.flatMap((answer) => (typeof answer === 'string' ? [] : answer.kept?.roster ?? []));
    // A member that has been cut off may not know of the last change of members.
    const isOutdated = ({ kept }: Status): boolean =>
      kept !== undefined && rosters.some((roster) => roster.origin === kept.roster.origin && compareRosters(roster, kept.roster) > 0);
    for (const [i, answer] of answers.entries()) {
      if (typeof answer === 'string') {
        if (isFounding) throw new StartError(`Start the other members first: ${others[i]} does not answer (${answer})`);
      } else if (!fitsList(list, answer) && !isOutdated(answer)) {
        throw new StartError(`The group is '${list.join(' ')}' here, but '${answer.list.join(' ')}' at ${answer.name}`);
      } else if (isFounding && (answer.hasKeys || (answer.kept?.epoch ?? 0) > 0)) {
        throw new StartError(`The other members have to be new and empty, and ${answer.name} is not`);
      }
    }
  }
}

/** Throws StartError. */
function checkGroupDirectives(values: ConfigValues): void {
  const isInGroup = values.group.length > 0;
  if (isInGroup && values['cluster-enabled']) throw new StartError('group and cluster-enabled exclude each other');
  if (isInGroup && values.replicaof !== undefined) throw new StartError('group and replicaof exclude each other, since a group elects its primary');
  if (isInGroup || values['cluster-enabled']) return;
  if (values.witness) throw new StartError('witness yes needs group or cluster-enabled yes');
  if (values['sync-replication'] === 'yes') throw new StartError('sync-replication yes needs group or cluster-enabled yes, since a majority has to decide who is in sync');
}
