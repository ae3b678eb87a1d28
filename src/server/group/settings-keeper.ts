/** Keeps the settings that are in force on this member those of its roster, and carries out changes of them (group-settings.ts). */
import { setTimeout as delay } from 'node:timers/promises';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import type { Client } from '../../commands/call/client.ts';
import type { Group, Words } from '../../commands/call/group.ts';
import { errorOf, errorReply } from '../../forward/replies.ts';
import type { Member } from '../../group/member.ts';
import type { Role, Settings, Status } from '../../group/status.ts';
import * as errors from '../../protocol/group-errors.ts';
import { waitMsMaxOf } from '../doors/forwarding.ts';
import type { Host } from '../host.ts';
import { type GroupSettings, hasFormerDefaults, withNextKey, withPresentDefaults } from './group-settings.ts';
import type { LoginCutoffs } from './login-cutoffs.ts';
import type { MemberCalls } from './member-calls.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'logger' | 'onFault'>;

export interface KeeperParts {
  readonly member: Member;
  readonly settings: GroupSettings;
  readonly calls: MemberCalls;
  readonly cutoffs: LoginCutoffs;
  readonly group: Pick<Group, 'view'>;
  /** Whether the link to another member works, as far as is known. */
  readonly isLinked: (name: string) => boolean;
  /** Returns the settings that the members' files give a new group. */
  readonly foundingSettings: () => Settings;
  /** Called when other settings are in force. */
  readonly onApplied: () => void;
}

const retryMs = 10;

export class SettingsKeeper {
  readonly #host: Surroundings;
  readonly #parts: KeeperParts;
  readonly #changes = new OneAtATime();
  #isLookPlanned = false;
  #inherited: Settings | undefined;

  constructor(host: Surroundings, parts: KeeperParts) {
    this.#host = host;
    this.#parts = parts;
  }

  /** The stamp that others are told. It is that of the file while newer settings are unsaved, so that the key in the file stays valid. */
  get confirmedStamp(): string {
    const { member: { kept, unsavedRoster }, settings: { applied } } = this.#parts;
    return applied === unsavedRoster?.settings?.stamp ? kept?.roster.settings?.stamp ?? '' : applied;
  }

  /** The settings that this member has from a former group, while its new one has had no primary. */
  get inherited(): Settings | undefined {
    const { member, settings } = this.#parts;
    const isSurvivor = (member.kept?.roster.epoch ?? 0) === 0 && settings.revision !== undefined;
    return isSurvivor ? (this.#inherited ??= settings.current()) : undefined;
  }

  /** Only a roster that a primary has written tells whether the group has settings. */
  get awaitsSettings(): boolean {
    const { member, settings } = this.#parts;
    const isUnknown = (member.kept?.roster.epoch ?? 0) === 0 && this.#host.config.values['group-settings'] !== 'no';
    return settings.applied === '' && (isUnknown || this.#stored() !== undefined);
  }

  /**
   * Returns the settings with which a new group begins, if all its members want some. They are the newest that a
   * survivor has, unless this member brings the keys and is no survivor.
   */
  first(): Settings | undefined {
    const { member, settings } = this.#parts;
    if (!this.#wishes().every((wish) => wish === 'auto' || wish === 'yes')) return undefined;
    const ownRevision = settings.revision ?? (member.status().hasKeys ? Infinity : -1);
    const newer = this.#others().flatMap((status) => status?.inherited ?? [])
      .filter(({ revision = 0 }) => revision > ownRevision);
    const newest = newer.toSorted((one, other) => other.revision! - one.revision!)[0];
    return newest ?? (settings.revision === undefined ? this.#parts.foundingSettings() : settings.current());
  }

  /** Called after each step of the member. */
  look(): void {
    const { member, settings } = this.#parts;
    if (this.isApplied() && (member.role === 'leading' || member.primary !== undefined)) settings.confirm();
    if (this.#isLookPlanned || (this.isApplied() && this.#dueChange() === undefined)) return;
    this.#isLookPlanned = true;
    this.#changes.use(async () => {
      this.#isLookPlanned = false;
      await this.#apply();
      const change = this.#dueChange();
      if (change !== undefined) await member.write(change);
    }).catch(this.#host.onFault);
  }

  /** Resolves when the settings of the roster are in force. */
  applied(): Promise<void> {
    return this.#changes.use(() => this.#apply());
  }

  /** `by` is undefined for a change that this member makes by itself. */
  async change(by: Client | undefined, words: Words, execute: () => Promise<void>): Promise<Buffer | undefined> {
    const { clock, config: { values } } = this.#host;
    const { settings, group, calls, cutoffs } = this.#parts;
    const endMs = clock.uptimeMs() + waitMsMaxOf(values);
    const login = by?.who.login;
    let primaryRevision: number | undefined;
    let hasFollowed = false;
    const wasAwaiting = this.awaitsSettings;
    if (by !== undefined) settings.callers.add(by);
    try {
      for (; ; await delay(retryMs)) {
        // The group may turn out to leave each member its own settings.
        if (wasAwaiting && !this.awaitsSettings && settings.applied === '') return void await execute();
        const { state, primary, trouble } = group.view();
        if (state === 'no-majority' || clock.uptimeMs() > endMs) return errorReply(trouble || errors.notLinked(primary!.name));
        if (state !== 'leading' && by?.who.isMember === true) return errorReply(errors.notLeading);
        hasFollowed ||= state !== 'leading';
        if (primary === undefined) continue;
        // The caller may have logged in with outdated users, so this member catches up first.
        if (login !== undefined && state !== 'leading') {
          primaryRevision ??= await cutoffs.revisionAt(primary.name, waitMsMaxOf(values));
          if (primaryRevision === undefined || primaryRevision > (settings.revision ?? 0)) continue;
        }
        if (hasFollowed && settings.refuses(login, cutoffs.own()?.uptimeMs)) {
          return errorReply(errors.usersChanged);
        }
        const reply = state === 'leading' ? await this.#changes.use(() => this.#changeHere(execute)) : await calls.call(primary.name, words, waitMsMaxOf(values));
        if (reply === undefined || reply instanceof Uint8Array) {
          if (reply === undefined || errorOf(reply) !== errors.notLeading) return reply;
        } else if (reply.wasSent) {
          return errorReply(errors.changeInDoubt);
        }
      }
    } finally {
      if (by !== undefined) settings.callers.delete(by);
    }
  }

  /** Makes a change on a member that has been elected, and does not serve yet. Resolves with whether it is stored. */
  async changeBeforeServing(execute: () => Promise<void>): Promise<boolean> {
    return await this.#changes.use(() => this.#changeHere(execute, 'elected')) === undefined;
  }

  /** Resolves once the change is stored, and in force on the members that answer. */
  async #changeHere(execute: () => Promise<void>, role: Role = 'leading'): Promise<Buffer | undefined> {
    const { clock, config: { values } } = this.#host;
    const { member, settings, cutoffs, isLinked, onApplied } = this.#parts;
    if (member.role !== role) return errorReply(errors.notLeading);
    await this.#apply();
    const former = this.#stored();
    if (former === undefined) return void await execute();
    const changed = await settings.after(former, execute);
    if (changed === former) return undefined;
    const { epoch } = member.kept!;
    const next = await cutoffs.addTo(changed, former);
    await settings.apply(next);
    // If this fails, the next look puts those of the roster in force again.
    const isStored = member.kept!.epoch === epoch && await member.write(() => ({ settings: next }));
    onApplied();
    if (!isStored) return errorReply(errors.changeInDoubt);
    const lags = (name: string): boolean =>
      isLinked(name) && (member.statusOf(name)?.appliedSettings ?? next.stamp) !== next.stamp;
    const endMs = clock.uptimeMs() + values['group-timeout'];
    while (member.members.some(lags) && clock.uptimeMs() < endMs) await delay(1);
    cutoffs.requireApplied();
    onApplied();
    return undefined;
  }

  async #apply(): Promise<void> {
    while (!this.isApplied()) {
      await this.#parts.settings.apply(this.#stored());
      this.#parts.cutoffs.requireApplied();
      this.#parts.onApplied();
    }
  }

  /**
   * Returns what the primary has to store by itself: to begin or end sharing, as the members' directives ask, to go on
   * with a new key, or to take up new defaults.
   */
  #dueChange(): (() => { readonly settings: Settings | undefined }) | undefined {
    const { member, settings } = this.#parts;
    if (member.role !== 'leading') return undefined;
    const stored = this.#stored();
    const wishes = this.#wishes();
    if (stored === undefined) return wishes.includes('yes') && wishes.every((wish) => wish === 'auto' || wish === 'yes') ? () => this.#begin() : undefined;
    if (wishes.every((wish) => wish === 'no')) return () => ({ settings: undefined });
    const isEverywhere = settings.applied === stored.stamp && this.#others().every((status) => status?.appliedSettings === stored.stamp);
    if (!isEverywhere) return undefined;
    if ((stored.nextKey ?? stored.formerKey) !== undefined) return () => ({ settings: withNextKey(stored) });
    // rc.4 tells no proposals.
    const areAllUpgraded = this.#others().every((status) => status?.proposals !== undefined);
    return areAllUpgraded && hasFormerDefaults(stored) ? () => this.#takeDefaults(stored) : undefined;
  }

  #takeDefaults(stored: Settings): { readonly settings: Settings } {
    const settings = withPresentDefaults(stored);
    const { directives } = stored;
    const names = Object.keys(directives).filter((name) => directives[name] !== settings.directives[name]);
    if (names.length > 0) this.#host.logger.notice(`The group takes this release's defaults of ${names.join(', ')}`);
    return { settings };
  }

  #begin(): { readonly settings: Settings } {
    this.#host.logger.notice("This member's users and directives are the group's from now on");
    return { settings: this.#parts.settings.current() };
  }

  /** Returns `group-settings` of each member; undefined for one that is silent. */
  #wishes(): (string | undefined)[] {
    return [this.#host.config.values['group-settings'], ...this.#others().map((status) => status?.wantsSettings)];
  }

  #others(): (Status | undefined)[] {
    const { member, calls } = this.#parts;
    return member.members.filter((name) => name !== calls.me).map((name) => member.statusOf(name));
  }

  /** A member whose disk has failed still serves clients, so it also goes by changes that only others have stored. */
  #stored(): Settings | undefined {
    const { kept, unsavedRoster } = this.#parts.member;
    return kept?.roster.settings && (unsavedRoster?.settings ?? kept.roster.settings);
  }

  isApplied(): boolean {
    return this.#parts.settings.applied === (this.#stored()?.stamp ?? '');
  }
}
