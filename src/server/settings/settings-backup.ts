/** Gives snapshots and the archive this server's users and its group's settings, and brings them back. */
import { ConfigError } from '../../config/config-error.ts';
import { parseSavedSettings, type SavedSettings, savedSettingsText } from '../../persistence/rdb/saved-settings.ts';
import { appliedFilePath } from '../group/applied-files.ts';
import type { GroupMembership } from '../group/group-membership.ts';
import type { SettingsHost } from '../group/group-settings.ts';
import { heldText } from './differences.ts';
import {
  type Changes, changesTo, defaultOf, defaultRules, differingNames, type Digests, digestsOf, isDirective, isSecret,
  type Items, itemsOfUsers, namesIn, namesText,
} from './items.ts';
import { retiredAfter } from './logins.ts';
import type { Majority } from './proposals.ts';
import { restoredInGroup, restoredOnServer } from './restored-items.ts';
import { changeItems, runningItems, runningState } from './running-items.ts';

type Membership = Pick<GroupMembership, 'files' | 'node' | 'settings'>;

export class SettingsBackup {
  readonly #host: SettingsHost;
  readonly #group: Membership;
  #saved = { version: '', text: '' };
  /** What a server outside a group has last restored. A standby does so again and again. */
  #restored: { readonly text: string; readonly items: Items } = { text: '', items: new Map() };
  /** Whether this server runs alone with settings of its former group that its files lack. */
  #isHeir = false;

  constructor(host: SettingsHost, group: Membership) {
    this.#host = host;
    this.#group = group;
  }

  /** Returns what is to be saved with the data; '' if there is nothing. */
  text(): string {
    const version = `${this.#group.settings.applied} ${this.#host.access.changeCount}`;
    if (version !== this.#saved.version) {
      const saved = this.#current();
      this.#saved = { version, text: saved.users.length === 0 ? '' : savedSettingsText(saved) };
    }
    return this.#saved.text;
  }

  /** In a group this is for the elected member, before it serves. Resolves with false if it has lost that role. `Restore` explains `isOwn`. */
  async restore(text: string, isOwn: boolean): Promise<boolean> {
    const { files: { counted: files, digests }, node, settings } = this.#group;
    const saved = parseSavedSettings(text);
    if (node?.key === undefined) {
      if (text === this.#restored.text) return true;
      const items = saved === undefined ? new Map() : restoredOnServer({ saved, files, isOwn });
      await this.#change(changesTo(items, namesIn(items, this.#restored.items)));
      this.#restored = { text, items };
      return true;
    }
    return saved === undefined || await node.changeBeforeServing(async () => {
      // A group that has lost only its data has newer settings than its archive.
      const { revision = Infinity } = settings;
      if (revision > 0 && !(isOwn && saved.revision > revision)) return;
      const majority = node.peers.majorityFiles(digests, new Map(Object.entries(saved.declared)));
      settings.declared = await this.#restoreWhole(saved, isOwn, majority);
    });
  }

  /**
   * Called at a start without a roster. A former member goes on with the settings that it last had from its group, so
   * that the recovery from a lost majority neither opens it, nor brings old passwords back, nor lets its files decide
   * alone. What has changed in those waits for the majority of its new group, if it has one.
   */
  async inherit(): Promise<void> {
    const { config: { values }, logger } = this.#host;
    const record = this.#group.files.formerRecord();
    const saved = parseSavedSettings(record?.settings);
    if (record === undefined || saved === undefined) return;
    const configured = runningItems(this.#host);
    const majority = saved.isAlone === true ? undefined : new Map();
    const inherited = { ...saved, declared: Object.fromEntries(record.digests) };
    const declared = await this.#restoreWhole(inherited, true, majority);
    const names = differingNames(configured, runningItems(this.#host));
    const isAlone = values.group.length <= 1 || values['group-settings'] === 'no';
    this.#isHeir = names.length > 0 && isAlone;
    if (isAlone) this.keepCopy();
    else this.#group.settings.declared = declared;
    if (names.length === 0) return;
    logger.warning(`The settings of this server's former group override its files: ${namesText(names)}. ` +
      `They are kept in ${appliedFilePath(values)}`);
  }

  /** Keeps the settings in force for `inherit`, or drops the copy if this server goes by its own files. */
  keepCopy(): void {
    const { files, settings } = this.#group;
    const isShared = settings.applied !== '';
    this.#isHeir &&= !isShared;
    const rest = { declared: {}, ...(this.#isHeir && { isAlone: true }) };
    const text = isShared || this.#isHeir ? savedSettingsText({ ...this.#whole(), ...rest }) : '';
    files.keepSettings(text, this.#isHeir);
  }

  everySecond(): void {
    if (this.#isHeir) this.keepCopy();
  }

  /** Resolves with what has been taken from files. */
  async #restoreWhole(saved: SavedSettings, isOwn: boolean, majority: Majority | undefined): Promise<Digests> {
    const { files, settings } = this.#group;
    const running = runningState(this.#host);
    const { items, held, declared } = restoredInGroup({ saved, files: files.counted, running, isOwn, majority });
    if (held.size > 0) this.#host.logger.warning(`The files differ from the saved settings. ${heldText(held)}`);
    await this.#change(changesTo(items, namesIn(items, running.items)));
    settings.revision = saved.revision;
    if (isOwn) settings.retired = retiredAfter(saved.retired ?? [], itemsOfUsers(saved.users), items);
    return declared;
  }

  #current(): SavedSettings {
    const { files, settings } = this.#group;
    const users = this.#host.access.lines();
    if (settings.applied === '') {
      const declared = digestsOf(new Map([...files.items].filter(([name]) => !isDirective(name) && !name.endsWith(' default'))));
      return { users: users.filter((line) => !line.startsWith(`${defaultRules} `)), directives: {}, declared: Object.fromEntries(declared), revision: 0 };
    }
    return { ...this.#whole(), users: settings.userLines() };
  }

  #whole(): SavedSettings {
    const { files, settings } = this.#group;
    const running = runningItems(this.#host);
    const directives = [...running].filter(([name, value]) => isDirective(name) && !isSecret(name) && value !== defaultOf(name, running));
    const declared = Object.fromEntries(settings.declared ?? files.digests);
    const { revision = 0, retired } = settings;
    const users = this.#host.access.lines();
    return { users, directives: Object.fromEntries(directives), declared, revision, retired };
  }

  /** What does not fit this server, such as a limit for a database that it lacks, must not keep the rest or the data away. */
  async #change(changes: Changes): Promise<void> {
    const { logger } = this.#host;
    try {
      const names = await changeItems(this.#host, changes);
      if (names.length > 0) logger.notice(`Restored with the data: ${namesText(names)}`);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      const parts = Map.groupBy(changes, ([name]) => name.replace(/^requirepass.*/, defaultRules).replace(/^passwords /, 'user '));
      if (parts.size === 1) logger.warning(`Can't restore ${namesText([...parts.keys()])}: ${error.message}`);
      else for (const part of parts.values()) await this.#change(new Map(part));
    }
  }
}
