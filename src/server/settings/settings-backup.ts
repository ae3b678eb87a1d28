/** Gives snapshots and the archive this server's users and its group's settings, and brings them back. */
import { ConfigError } from '../../config/config-error.ts';
import { parseSavedSettings, type SavedSettings, savedSettingsText } from '../../persistence/rdb/saved-settings.ts';
import type { GroupMembership } from '../group/group-membership.ts';
import type { SettingsHost } from '../group/group-settings.ts';
import { type Changes, changesTo, defaultOf, defaultRules, digestsOf, isDirective, isSecret, type Items, namesIn, namesText } from './items.ts';
import { restoredInGroup, restoredOnServer } from './restored-items.ts';
import { changeItems, runningItems } from './running-items.ts';

type Membership = Pick<GroupMembership, 'files' | 'node' | 'settings'>;

export class SettingsBackup {
  readonly #host: SettingsHost;
  readonly #group: Membership;
  #saved = { version: '', text: '' };
  /** What a server outside a group has last restored. A standby does so again and again. */
  #restored: { readonly text: string; readonly items: Items } = { text: '', items: new Map() };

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
    const { files: { items: files }, node, settings } = this.#group;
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
      await this.#change(restoredInGroup({ saved, files, running: runningItems(this.#host), isOwn }));
      settings.declared = digestsOf(files);
      settings.revision = saved.revision;
    });
  }

  #current(): SavedSettings {
    const { files, settings } = this.#group;
    const users = this.#host.access.lines();
    if (settings.applied === '') {
      const declared = digestsOf(new Map([...files.items].filter(([name]) => !isDirective(name) && !name.endsWith(' default'))));
      return { users: users.filter((line) => !line.startsWith(`${defaultRules} `)), directives: {}, declared: Object.fromEntries(declared), revision: 0 };
    }
    const running = runningItems(this.#host);
    const directives = [...running].filter(([name, value]) => isDirective(name) && !isSecret(name) && value !== defaultOf(name, running));
    const declared = Object.fromEntries(settings.declared ?? files.digests);
    return { users, directives: Object.fromEntries(directives), declared, revision: settings.revision ?? 0 };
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
