/**
 * Makes what has changed in a member's files the group's. Times of files play no part; two records of digests do:
 *
 *   the member's (applied-files.ts)   what its files had when they were last applied. So files that stay as they are take nothing back
 *   the group's (`declared`)          what it has last taken from any files. So a change that reaches one member after the other counts once
 *
 * A member on an empty volume has no record, and cannot tell new files from stale ones. So files also count as changed when all members have
 * the same, and these differ from the group's record.
 *
 * The configuration counts as it was at the start or the last GROUP APPLY, since an edit may be unfinished, or be meant for the next process.
 * Files with passwords count as they change (secret-watch.ts).
 * settings/proposals.ts says which changes wait for a majority, and settings/resolve-settings.ts what a change does.
 */
import { existsSync } from 'node:fs';
import { isDefect } from '../../base/assert.ts';
import { crypto } from '../../base/lazy-modules.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { byteText } from '../../base/text-file.ts';
import type { Client } from '../../commands/call/client.ts';
import type { FilesReport, GroupFiles } from '../../commands/call/group.ts';
import { ConfigError } from '../../config/config-error.ts';
import type { ConfigValues } from '../../config/options.ts';
import { secretPaths } from '../../config/secret-files.ts';
import { errorOf } from '../../forward/replies.ts';
import { escaped, escapedNames, type Settings } from '../../group/status.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import * as errors from '../../protocol/group-errors.ts';
import type { Host } from '../host.ts';
import { reportOverrides } from '../settings/configured-users.ts';
import { type Declaration, outcomeOf, parseDeclaration } from '../settings/declaration.ts';
import { readFiles } from '../settings/declared-items.ts';
import {
  consequencesOf, decidedNames, groupDifferences, heldText, ownDifferences, passwordFileDirectives, runsAsDeclared,
} from '../settings/differences.ts';
import { firstItems } from '../settings/first-items.ts';
import {
  defaultPasswords, differingNames, type Digests, digestsOf, isDirective, isSecret, type Items, namesText,
  passwordDirectives, updated, userLinesOf, withChanges,
} from '../settings/items.ts';
import { isAboutAccess } from '../settings/logins.ts';
import { awaitedOf, lacksMajority, type Proposals, proposalsOf, waitingAmong } from '../settings/proposals.ts';
import {
  changedSince, type Files, type Resolution, resolveSettings, type State,
} from '../settings/resolve-settings.ts';
import { runningItems, runningState, setItems } from '../settings/running-items.ts';
import { appliedFilePath, AppliedFiles } from './applied-files.ts';
import type { GroupMembership } from './group-membership.ts';
import type { SettingsHost } from './group-settings.ts';
import type { PeerFiles } from './peer-files.ts';
import { rollbackRefusal } from './rollback.ts';

type Surroundings = SettingsHost & Pick<Host, 'clock' | 'disk' | 'observer'>;
type Membership = Pick<GroupMembership, 'node' | 'settings'>;

interface Reading {
  readonly files: Files;
  readonly items: Items;
  readonly values: ConfigValues;
}

const secondsPerReading = 5;
const passwordItems = [...passwordDirectives, defaultPasswords];

export class MemberFiles implements GroupFiles {
  /** Resolves with the reason why the TLS files of a configuration cannot be used; else with ''. */
  checkTls: (values: ConfigValues) => Promise<string> = () => Promise.resolve('');
  /** Returns why the member would refuse its own certificate; else ''. */
  tlsRefusal: () => string = () => '';
  /** Whether another member has connected to this one, which proves that it accepts the certificate all the same. */
  wasDialed = false;
  tlsError = '';
  /** Called when other passwords count, which the other members have to learn. */
  onChange: () => void = () => {};
  readonly #host: Surroundings;
  readonly #group: Membership;
  readonly #turns = new OneAtATime();
  #items: Items = new Map();
  #hashed: { readonly digests: Digests; readonly digest: string } | undefined;
  #record: AppliedFiles | undefined;
  /** What the files had when they could last be read, and why they cannot be now. */
  #reading!: Reading;
  #readError = '';
  #refusal = '';
  #heldText: string | undefined;
  #report: { readonly stamp: string; readonly report: FilesReport } | undefined;
  #proposed: { readonly stamp: string; readonly proposals: Proposals } | undefined;
  #seconds = 0;
  #isLookPlanned = false;

  constructor(host: Surroundings, group: Membership) {
    this.#host = host;
    this.#group = group;
  }

  /** The items of the files, as far as they count yet. */
  get items(): Items {
    return this.#items;
  }

  /** The same items by their sources. */
  get counted(): Files {
    const { secrets, hasAclFile } = this.#reading.files;
    return { written: this.#items, secrets: updated(new Map(), this.#items, [...secrets.keys()]), hasAclFile };
  }

  get digests(): Digests {
    return this.#hash().digests;
  }

  /** Equal on members whose files have the same items. */
  get digest(): string {
    return this.#hash().digest;
  }

  /** A witness may have a file without the group's settings, so it proposes no removals. */
  get proposalIds(): string[] {
    const { witness } = this.#host.config.values;
    return [...this.#proposals()].filter(([name]) => !witness || this.#items.has(name)).map(([, id]) => id);
  }

  /** Called on any server, before anything has changed the values of its configuration. */
  open(): void {
    const { config } = this.#host;
    this.#noteReading(readFiles(config), config.readValues);
    this.#count(this.#reading.items);
    if (config.values.group.length > 0) this.#noteApplied([]);
  }

  /** Returns the record of a server that is or was a member. */
  formerRecord(): Pick<AppliedFiles, 'digests' | 'settings'> | undefined {
    return existsSync(appliedFilePath(this.#host.config.values)) ? this.#applied : undefined;
  }

  /** Saves a copy of the settings in force in the record. With `areFilesApplied` all present files count as applied. */
  keepSettings(text: string, areFilesApplied: boolean): void {
    this.#applied.settings = text;
    this.#noteApplied(areFilesApplied ? differingNames(this.digests, this.#applied.digests) : []);
  }

  /** Returns the settings with which this member begins a new group. */
  foundingSettings(peers: PeerFiles, hasServed: boolean): Settings {
    const founder = { files: this.#items, running: this.#state(), hasServed };
    const { items, declared, dropped } = firstItems(founder, peers.majorityFiles(this.digests, new Map()));
    this.#warnOf(heldText(new Map(dropped.map((name) => [name, lacksMajority]))));
    const directives = Object.fromEntries(dropped.filter(isDirective).map((name) => [name, escaped(items.get(name)!)]));
    const lines = dropped.some(isAboutAccess) ? userLinesOf(items) : undefined;
    return { ...this.#group.settings.current(undefined, lines, directives), declared: escapedNames(declared) };
  }

  /** Takes passwords that have changed in their files. A group gets them at the next look. */
  async takeSecrets(changed: Items): Promise<void> {
    const isAlone = this.#group.settings.applied === '';
    // CONFIG REWRITE or ACL SAVE may have written a line that overrides a password.
    if (isAlone) this.#read();
    const files = { ...this.#reading.files, secrets: new Map([...this.#reading.files.secrets, ...changed]) };
    const resolution = resolveSettings({ files, current: this.#state(), due: [...changed.keys()], isRequested: true });
    if (isAlone) await setItems(this.#host, resolution.items);
    this.#count(new Map([...this.#items, ...changed]));
    this.#noteReading(files, this.#reading.values);
    reportOverrides(this.#host, resolution);
    this.onChange();
  }

  async everySecond(): Promise<void> {
    const { access, disk } = this.#host;
    if (++this.#seconds % secondsPerReading === 0 && !this.#isLookPlanned) {
      if (this.#group.node !== undefined) await this.#refresh();
      else if (access.overriddenCount > 0 && !disk.isStalled) this.#read();
    }
    await this.look();
  }

  /** Tells the primary what has changed, if there is one. */
  async look(): Promise<void> {
    if (this.#isLookPlanned || !this.#hasPrimary()) return;
    this.#isLookPlanned = true;
    await this.#turns.use(async () => {
      this.#isLookPlanned = false;
      const refusal = await this.#closeOpenGroup() ?? await this.#declareChanges() ?? '';
      if (refusal !== '' && refusal !== this.#refusal) this.#host.logger.warning(`The group has not taken what has changed in this member's files: ${refusal}`);
      this.#refusal = refusal;
    });
  }

  async refresh(): Promise<void> {
    await this.#refresh();
    await this.#recorded();
  }

  async #recorded(): Promise<void> {
    if (!this.#host.disk.isStalled) await this.#record?.saved;
  }

  async #refresh(): Promise<void> {
    if (this.#group.node === undefined || this.#host.disk.isStalled) return;
    await this.#turns.use(async () => {
      if (!this.#read() || this.#group.node?.key === undefined) return;
      const [{ items }, running] = [this.#reading, runningItems(this.#host)];
      const names = differingNames(items, this.#items).filter((name) => runsAsDeclared(name, items, running));
      if (names.length > 0) this.#count(updated(this.#items, items, names));
      if (differingNames(items, this.#items).length === 0) this.#followPasswordFiles();
      this.#noteApplied(names);
      if (names.length > 0 && this.#hasPrimary()) await this.#declare('record', names);
    });
    this.tlsError = await this.checkTls(this.#reading.values) || (this.isUntrusted ? this.tlsRefusal() : '');
  }

  /** Whether the others cannot connect to this member, so that it would have no replicas as the primary. */
  get isUntrusted(): boolean {
    return !this.wasDialed && this.tlsRefusal() !== '';
  }

  report(): FilesReport | undefined {
    const [{ config }, { applied: stamp }] = [this.#host, this.#group.settings];
    if (stamp === '') return undefined;
    if (this.#report?.stamp !== stamp) {
      const differences = [
        ...groupDifferences(this.#reading.items, this.#applied.digests, this.#groupItems()),
        ...ownDifferences(this.#reading.values, config.readValues, config.values),
      ];
      const [applied, pruned] = [this.#preview(false), this.#preview(true)];
      const consequences = { ifApplied: consequencesOf(applied), ifPruned: consequencesOf(pruned) };
      const report = { error: this.#readError, differences, overridden: applied.overridden, ...consequences };
      this.#report = { stamp, report };
    }
    return this.#report.report;
  }

  rollbackRefusal(): string {
    const { clock, observer } = this.#host;
    return rollbackRefusal(fieldsOf(observer.info(['memory'], clock.now())));
  }

  apply(by: Client, prunes: boolean): Promise<string | undefined> {
    return this.#turns.use(async () => {
      if (!this.#read()) return errors.unreadableFiles(this.#readError);
      const [before, { items }] = [this.#items, this.#reading];
      this.#count(items);
      const refusal = await this.#declare('apply', this.#namesToApply(prunes), { by });
      if (refusal === undefined) this.#followPasswordFiles();
      else this.#count(before);
      return refusal;
    }).finally(() => this.#recorded());
  }

  async take(by: Client | undefined, text: string): Promise<string | undefined> {
    const { node, settings } = this.#group;
    const declaration = parseDeclaration(text);
    if (settings.applied === '') return errors.noSharedSettings;
    if (declaration === undefined) return errors.malformedDeclaration;
    try {
      const reply = await node!.changeSettings(by, ['GROUP', 'DECLARE', Buffer.from(text, 'latin1')], async () => {
        const { items, held, declared } = outcomeOf(declaration, this.#state(), settings.declared);
        // The member had older settings when it looked.
        if (held.size > 0) throw new ConfigError(`ERR ${heldText(held)}`);
        const names = await setItems(this.#host, items);
        settings.declared = declared;
        if (names.length > 0) this.#host.logger.notice(`The group takes from a member's files: ${namesText(names)}`);
      });
      return reply && errorOf(reply);
    } catch (error) {
      if (error instanceof ConfigError) return error.message;
      throw error;
    }
  }

  #namesToApply(prunes: boolean): string[] {
    const decided = decidedNames(this.#reading.items, this.#applied.digests);
    return [...decided, ...prunes ? runningItems(this.#host).keys() : []];
  }

  #preview(prunes: boolean): Resolution {
    const due = this.#namesToApply(prunes);
    return resolveSettings({ files: this.#reading.files, current: this.#state(), due, isRequested: true });
  }

  #state(): State {
    return runningState(this.#host, this.#group.settings.retired);
  }

  /** The items of the group, which differ from those in force here while this member insists on its password. */
  #groupItems(): Items {
    const running = runningItems(this.#host);
    if (!this.#group.settings.lacksPassword) return running;
    return withChanges(running, new Map(passwordItems.map((name) => [name, undefined])));
  }

  #proposals(): Proposals {
    const { applied: stamp, declared } = this.#group.settings;
    if (stamp === '') return new Map();
    if (this.#proposed?.stamp !== stamp) {
      const proposals = proposalsOf(this.#items, this.#groupItems(), declared ?? this.#applied.digests);
      this.#proposed = { stamp, proposals };
    }
    return this.#proposed.proposals;
  }

  /** Returns the items that may not change yet, since too few members' files agree. */
  #waitingAmong(due: readonly string[]): string[] {
    if (due.length === 0) return [];
    const [proposals, accepted] = [this.#proposals(), this.#group.node!.peers.majorityProposals()];
    const lone = due.filter((name) => proposals.has(name) && !accepted.has(proposals.get(name)!));
    return waitingAmong(due, lone, this.#items);
  }

  /** Whether the files have something else than the group has last taken from any files. */
  #isNew(name: string): boolean {
    const { declared } = this.#group.settings;
    return declared === undefined || declared.get(name) !== this.digests.get(name);
  }

  /** Gives an open group the password on which this member insists, once a majority has it. */
  async #closeOpenGroup(): Promise<string | undefined> {
    if (!this.#hasPrimary() || !this.#group.settings.lacksPassword) return undefined;
    if (!this.#proposals().has('requirepass') || this.#waitingAmong(passwordItems).length > 0) return undefined;
    const refusal = await this.#declare('apply', passwordItems);
    if (refusal !== undefined) return refusal;
    this.#host.logger.warning("The group had no password, and now has that of this member's configuration");
    return undefined;
  }

  async #declareChanges(): Promise<string | undefined> {
    const { node, settings: { declared } } = this.#group;
    if (!this.#hasPrimary()) return undefined;
    if (this.#record === undefined) this.#noteApplied([]);
    const own = changedSince(this.#applied.digests, this.digests, this.#reading.files);
    const allAgree = (own.length > 0 || node!.peers.isLeading) && node!.peers.allHaveFiles(this.digest);
    const agreed = declared !== undefined && allAgree
      ? changedSince(declared, this.digests, this.#reading.files)
      : awaitedOf(this.digests, declared);
    const unanimous = allAgree ? own : [];
    const due = [...new Set([...own, ...agreed])];
    const proposed = due.filter((name) => this.#isNew(name) && !agreed.includes(name));
    const waiting = allAgree ? [] : this.#waitingAmong(proposed);
    const names = this.#fittingAmong(this.#safeAmong(due, waiting, unanimous), agreed);
    if (declared === undefined) {
      // Stored settings without that record predate such users, so these are new.
      const users = this.#host.config.values['user-password-file'].map(([user]) => byteText(user));
      names.push(...users.flatMap((user) => [`user ${user}`, `passwords ${user}`]));
    } else if (names.length === 0) {
      return undefined;
    }
    const refusal = await this.#declare('changed', names, { unanimous });
    // A change that is refused must not hold up a new password.
    if (refusal?.startsWith('ERR') === true && names.some(isSecret)) {
      await this.#declare('changed', names.filter(isSecret), { unanimous });
    }
    return refusal;
  }

  /** Leaves out the changes that are held back, and logs them once. */
  #safeAmong(names: string[], waiting: readonly string[], unanimous: readonly string[]): string[] {
    const held = new Map(waiting.map((name) => [name, lacksMajority]));
    const rest = names.filter((name) => !held.has(name));
    if (rest.length > 0) {
      const declaration = this.#declaration('changed', rest, unanimous);
      const outcome = outcomeOf(declaration, this.#state(), this.#group.settings.declared);
      for (const [name, reason] of outcome.held) held.set(name, reason);
    }
    const text = heldText(held);
    if (text !== this.#heldText) this.#warnOf(text);
    this.#heldText = text;
    return names.filter((name) => !held.has(name));
  }

  #warnOf(heldBack: string | undefined): void {
    const advice = `Correct this member's files, or run "tessera group apply" if they are right`;
    if (heldBack !== undefined) this.#host.logger.warning(`${heldBack}. ${advice}`);
  }

  /** Leaves out a maxmemory for which other members may have no room yet. */
  #fittingAmong(names: string[], agreed: readonly string[]): string[] {
    const isRaised = names.includes('maxmemory') && limitOf(this.#items) > limitOf(runningItems(this.#host));
    if (!isRaised || agreed.includes('maxmemory') || !this.#group.node!.peers.hasSmallerMember) return names;
    this.#host.logger.notice('The higher maxmemory of these files takes effect when the member with the least memory ' +
      'has it too');
    this.#noteApplied(['maxmemory']);
    return names.filter((name) => name !== 'maxmemory');
  }

  #declaration(mode: Declaration['mode'], names: readonly string[], unanimous: readonly string[]): Declaration {
    const { hasAclFile } = this.#reading.files;
    return { mode, names, files: Object.fromEntries(this.#items), hasAclFile, unanimous };
  }

  async #declare(
    mode: Declaration['mode'], names: readonly string[],
    { by, unanimous = [] }: { readonly by?: Client; readonly unanimous?: readonly string[] } = {},
  ): Promise<string | undefined> {
    const { digests } = this;
    const refusal = await this.take(by, JSON.stringify(this.#declaration(mode, names, unanimous)));
    if (refusal === undefined) this.#noteApplied(names, digests);
    return refusal;
  }

  /** Returns whether the files could be read. */
  #read(): boolean {
    this.#report = undefined;
    try {
      const config = this.#host.config.readAgain();
      this.#noteReading(readFiles(config), config.values);
      this.#readError = '';
    } catch (error) {
      if (isDefect(error)) throw error;
      // The line that the error quotes may have a password.
      this.#readError = (error as Error).message.split('\n').filter((line) => !/^(\*\*\*|>>>|$)/.test(line)).join(': ');
    }
    return this.#readError === '';
  }

  #noteReading(files: Files, values: ConfigValues): void {
    const { declared, overridden } = resolveSettings({ files, current: this.#state() });
    this.#reading = { files, items: declared, values };
    this.#host.access.overriddenCount = overridden.length;
  }

  #followPasswordFiles(): void {
    for (const name of passwordFileDirectives) Object.assign(this.#host.config.values, { [name]: this.#reading.values[name] });
  }

  #hasPrimary(): boolean {
    return this.#group.settings.applied !== '' && this.#group.node?.view().primary !== undefined;
  }

  get #applied(): AppliedFiles {
    const { values } = this.#host.config;
    return this.#record ??= new AppliedFiles(values, this.digests, [...secretPaths(values).keys()]);
  }

  #noteApplied(names: readonly string[], digests = this.digests): void {
    this.#applied.digests = updated(this.#applied.digests, digests, names);
    this.#report = undefined;
    if (!this.#host.disk.isStalled) this.#applied.save();
  }

  #count(items: Items): void {
    this.#items = items;
    this.#hashed = this.#report = this.#proposed = undefined;
  }

  #hash(): { readonly digests: Digests; readonly digest: string } {
    if (this.#hashed !== undefined) return this.#hashed;
    const digests = digestsOf(this.#items);
    return this.#hashed = { digests, digest: crypto().hash('sha256', [...digests.values()].toSorted().join()) };
  }
}

function limitOf(items: Items): number {
  return Number(items.get('maxmemory')) || Infinity;
}
