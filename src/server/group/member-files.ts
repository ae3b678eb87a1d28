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
 */
import { isDefect } from '../../base/assert.ts';
import { crypto } from '../../base/lazy-modules.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { byteText, fromBytes } from '../../base/text-file.ts';
import type { Client } from '../../commands/call/client.ts';
import type { FilesReport, GroupFiles } from '../../commands/call/group.ts';
import { ConfigError } from '../../config/config-error.ts';
import type { ConfigValues } from '../../config/options.ts';
import { secretPaths } from '../../config/secret-files.ts';
import { errorOf } from '../../forward/replies.ts';
import * as errors from '../../protocol/group-errors.ts';
import type { Host } from '../host.ts';
import { type Declaration, outcomeOf, parseDeclaration } from '../settings/declaration.ts';
import { declaredItems } from '../settings/declared-items.ts';
import { decidedNames, groupDifferences, ownDifferences, passwordFileDirectives, runsAsDeclared } from '../settings/differences.ts';
import {
  changesTo, differingNames, type Digests, digestsOf, isOpen, isSecret, type Items, loginItems, namesText, passwordDirectives, updated, withChanges,
} from '../settings/items.ts';
import { changeItems, runningItems, setDirectives } from '../settings/running-items.ts';
import { AppliedFiles } from './applied-files.ts';
import { ChartRecord } from './chart-record.ts';
import type { GroupMembership } from './group-membership.ts';
import type { SettingsHost } from './group-settings.ts';

type Surroundings = SettingsHost & Pick<Host, 'disk'>;
type Membership = Pick<GroupMembership, 'node' | 'settings'>;

interface Reading {
  readonly items: Items;
  readonly values: ConfigValues;
}

const secondsPerReading = 5;

export class MemberFiles implements GroupFiles {
  readonly #host: Surroundings;
  readonly #group: Membership;
  readonly #turns = new OneAtATime();
  #items: Items = new Map();
  #hashed: { readonly digests: Digests; readonly digest: string } | undefined;
  #record: AppliedFiles | undefined;
  #chartRecord: ChartRecord | undefined;
  /** What the files had when they could last be read, and why they cannot be now. */
  #reading!: Reading;
  #readError = '';
  #refusal = '';
  #report: { readonly stamp: string; readonly report: FilesReport } | undefined;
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

  get digests(): Digests {
    return this.#hash().digests;
  }

  /** Equal on members whose files have the same items. */
  get digest(): string {
    return this.#hash().digest;
  }

  /** Called on any server, before anything has changed the values of its configuration. */
  open(): void {
    const { config } = this.#host;
    this.#reading = { items: declaredItems(config), values: config.readValues };
    this.#count(this.#reading.items);
    if (config.values.group.length === 0) return;
    this.#noteApplied([]);
    this.#chartRecord = new ChartRecord(config.values.dir);
  }

  /** Takes passwords that have changed in their files. */
  noteSecrets(secrets: Items): void {
    this.#count(new Map([...this.#items, ...secrets]));
    this.#reading = { ...this.#reading, items: new Map([...this.#reading.items, ...secrets]) };
  }

  async everySecond(): Promise<void> {
    if (++this.#seconds % secondsPerReading === 0 && !this.#isLookPlanned) await this.refresh();
    await this.look();
  }

  /** Tells the primary what has changed, if there is one. */
  async look(): Promise<void> {
    if (this.#isLookPlanned || !this.#hasPrimary()) return;
    this.#isLookPlanned = true;
    await this.#turns.use(async () => {
      this.#isLookPlanned = false;
      const refusal = await this.#declareChanges() ?? await this.#declareChartChanges() ?? '';
      if (refusal !== '' && refusal !== this.#refusal) this.#host.logger.warning(`The group has not taken what has changed in this member's files: ${refusal}`);
      this.#refusal = refusal;
    });
  }

  async refresh(): Promise<void> {
    if (this.#group.node?.key === undefined || this.#host.disk.isStalled) return;
    await this.#turns.use(async () => {
      if (!this.#read()) return;
      const [{ items }, running] = [this.#reading, runningItems(this.#host)];
      const names = differingNames(items, this.#items).filter((name) => runsAsDeclared(name, items, running));
      if (names.length > 0) this.#count(updated(this.#items, items, names));
      if (differingNames(items, this.#items).length === 0) this.#followPasswordFiles();
      this.#noteApplied(names);
      if (names.length > 0 && this.#hasPrimary()) await this.#declare('record', names);
    });
  }

  report(): FilesReport | undefined {
    const [{ config }, { applied: stamp }] = [this.#host, this.#group.settings];
    if (stamp === '') return undefined;
    if (this.#report?.stamp !== stamp) {
      const differences = [
        ...groupDifferences(this.#reading.items, this.#applied.digests, runningItems(this.#host)),
        ...ownDifferences(this.#reading.values, config.readValues, config.values),
      ];
      this.#report = { stamp, report: { error: this.#readError, differences } };
    }
    return this.#report.report;
  }

  apply(by: Client, prunes: boolean): Promise<string | undefined> {
    return this.#turns.use(async () => {
      if (!this.#read()) return errors.unreadableFiles(this.#readError);
      const [before, { items }] = [this.#items, this.#reading];
      const names = [...decidedNames(items, this.#applied.digests), ...prunes ? runningItems(this.#host).keys() : []];
      this.#count(items);
      const refusal = await this.#declare('apply', names, by);
      if (refusal === undefined) this.#followPasswordFiles();
      else this.#count(before);
      return refusal;
    });
  }

  async take(by: Client | undefined, text: string): Promise<string | undefined> {
    const { node, settings } = this.#group;
    const declaration = parseDeclaration(text);
    if (settings.applied === '') return errors.noSharedSettings;
    if (declaration === undefined) return errors.malformedDeclaration;
    try {
      const reply = await node!.changeSettings(by, ['GROUP', 'DECLARE', Buffer.from(text, 'latin1')], async () => {
        const { changes, declared } = outcomeOf(declaration, runningItems(this.#host), settings.declared);
        const names = await changeItems(this.#host, changes);
        settings.declared = declared;
        if (names.length > 0) this.#host.logger.notice(`The group takes from a member's files: ${namesText(names)}`);
      });
      return reply && errorOf(reply);
    } catch (error) {
      if (error instanceof ConfigError) return error.message;
      throw error;
    }
  }

  /** Sets requirepass and its second in a way that a primary of any release knows. Resolves with the error, if there is one. */
  async setPasswords(pairs: readonly (readonly [name: string, value: string])[]): Promise<string | undefined> {
    const reply = await this.#group.node!.changeSettings(undefined, ['CONFIG', 'SET', ...pairs.flat()], () => setDirectives(this.#host.config, pairs));
    return reply && errorOf(reply);
  }

  async #declareChanges(): Promise<string | undefined> {
    const { node, settings: { declared } } = this.#group;
    if (!this.#hasPrimary()) return undefined;
    if (this.#record === undefined) this.#noteApplied([]);
    const agreed = declared !== undefined && node!.peers.allHaveFiles(this.digest) ? differingNames(this.digests, declared) : [];
    const names = this.#safeAmong([...new Set([...differingNames(this.digests, this.#applied.digests), ...agreed])], agreed);
    if (!node!.peers.primaryTakesFiles) return await this.#declarePasswords(names);
    if (declared === undefined) {
      // Earlier releases had no such users, so these are new.
      const users = this.#host.config.values['user-password-file'].map(([user]) => byteText(user));
      names.push(...users.flatMap((user) => [`user ${user}`, `passwords ${user}`]));
    } else if (names.length === 0) {
      return undefined;
    }
    const refusal = await this.#declare('changed', names);
    // A change that is refused must not hold up a new password.
    if (refusal?.startsWith('ERR') === true && names.some(isSecret)) await this.#declare('changed', this.#safeAmong(names.filter(isSecret), agreed));
    return refusal;
  }

  /** A rollout reaches pod 0 last. So all members have their new memory limits, and the group may have recorded these files as applied. */
  async #declareChartChanges(): Promise<string | undefined> {
    const record = this.#chartRecord;
    if (record?.exists !== true || !this.#hasPrimary() || this.#host.disk.isStalled) return undefined;
    const refusal = await this.#declare('apply', await record.changedNames(this.#items, runningItems(this.#host)));
    if (refusal === undefined) record.remove();
    return refusal;
  }

  /** Leaves out what would let everybody in, and a maxmemory for which other members may have no room yet. */
  #safeAmong(names: string[], agreed: readonly string[]): string[] {
    if (names.length === 0) return names;
    const before = runningItems(this.#host);
    const after = withChanges(before, changesTo(this.#items, names));
    const held = isOpen(after) && !isOpen(before) ? [...loginItems] : [];
    if (limitOf(after) > limitOf(before) && !agreed.includes('maxmemory') && this.#group.node!.peers.hasSmallerMember) {
      this.#host.logger.notice('The higher maxmemory of these files takes effect when the member with the least memory has it too');
      this.#noteApplied(['maxmemory']);
      held.push('maxmemory');
    }
    return names.filter((name) => !held.includes(name));
  }

  async #declarePasswords(changed: readonly string[]): Promise<string | undefined> {
    const names = changed.filter((name) => passwordDirectives.includes(name) && this.#items.get('requirepass'));
    if (names.length === 0) return undefined;
    const { digests } = this;
    const refusal = await this.setPasswords(names.map((name) => [name, fromBytes(this.#items.get(name) ?? '')]));
    if (refusal === undefined) this.#noteApplied(names, digests);
    return refusal;
  }

  async #declare(mode: Declaration['mode'], names: readonly string[], by?: Client): Promise<string | undefined> {
    if (!this.#group.node!.peers.primaryTakesFiles) return errors.earlierPrimary;
    const { digests } = this;
    const refusal = await this.take(by, JSON.stringify({ mode, names, files: Object.fromEntries(this.#items) } satisfies Declaration));
    if (refusal === undefined) this.#noteApplied(names, digests);
    return refusal;
  }

  /** Returns whether the files could be read. */
  #read(): boolean {
    this.#report = undefined;
    try {
      const config = this.#host.config.readAgain();
      this.#reading = { items: declaredItems(config), values: config.values };
      this.#readError = '';
    } catch (error) {
      if (isDefect(error)) throw error;
      // The line that the error quotes may have a password.
      this.#readError = (error as Error).message.split('\n').filter((line) => !/^(\*\*\*|>>>|$)/.test(line)).join(': ');
    }
    return this.#readError === '';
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
    this.#hashed = this.#report = undefined;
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
