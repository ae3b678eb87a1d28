/**
 * Looks at the files with secrets every second, and sets what has changed in them as CONFIG SET would. In a group a new password so becomes
 * that of all members, whichever reads it first. A file that has not changed sets nothing, so a member with an old one takes no password back.
 */
import { statSync } from 'node:fs';
import { findOption } from '../config/options.ts';
import { readSecret, type SecretName, secretPaths } from '../config/secret-files.ts';
import { errorOf } from '../forward/replies.ts';
import type { GroupMembership } from './group/group-membership.ts';
import { stateFilePath } from './group/state-file.ts';
import type { Host } from './host.ts';

type Surroundings = Pick<Host, 'config' | 'logger'>;
type Secret = readonly [name: SecretName, value: string];

const setter = { isLocal: true, isLoading: false };

export class SecretWatch {
  readonly #host: Surroundings;
  readonly #group: Pick<GroupMembership, 'node' | 'settings'>;
  readonly #paths: ReadonlyMap<SecretName, string>;
  /** What the files had when they were last put in force. */
  readonly #applied = new Map<SecretName, string>();
  #lastSeen = '';
  #failure = '';
  #isSetting = false;

  /** Has to be made before a member reads or writes its own file. */
  constructor(host: Surroundings, group: Pick<GroupMembership, 'node' | 'settings'>) {
    const { values } = host.config;
    this.#host = host;
    this.#group = group;
    this.#paths = secretPaths(values);
    // A member writes its file every few seconds, so a secret that is newer has changed while it was down.
    const stoppedMs = this.#paths.size > 0 && values.group.length > 0 ? changedMsOf(stateFilePath(values)) : 0;
    const hasChanged = stoppedMs > 0 && [...this.#paths].some(([name, path]) => isShared(name) && changedMsOf(path) > stoppedMs);
    for (const name of this.#paths.keys()) if (!hasChanged || !isShared(name)) this.#applied.set(name, values[name]);
  }

  async everySecond(): Promise<void> {
    if (this.#paths.size === 0 || this.#isSetting) return;
    this.#isSetting = true;
    try {
      await this.#look();
      this.#failure = '';
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#failure) this.#host.logger.warning(`The former secrets stay for now: ${message}`);
      this.#failure = message;
    } finally {
      this.#isSetting = false;
    }
  }

  async #look(): Promise<void> {
    const secrets = Array.from(this.#paths, ([name, path]): Secret => [name, readSecret(name, path)]);
    // Files that are being written, or exchanged one after the other, count once they have been the same twice.
    const [before, seen] = [this.#lastSeen, JSON.stringify(secrets)];
    this.#lastSeen = seen;
    if (seen !== before) return;
    const changed = secrets.filter(([name, value]) => this.#applied.get(name) !== value);
    const isForGroup = ([name]: Secret): boolean => this.#group.settings.applied !== '' && isShared(name);
    await this.#set(changed.filter((secret) => !isForGroup(secret)), false);
    await this.#set(changed.filter(isForGroup), true);
  }

  async #set(secrets: readonly Secret[], isForGroup: boolean): Promise<void> {
    const { config, logger } = this.#host;
    const { node } = this.#group;
    // Without a primary this member may not know the group's values, and cannot change them.
    if (isForGroup && node?.view().primary === undefined) return;
    const due = secrets.filter(([name, value]) => config.values[name] !== value);
    if (due.length > 0) {
      const set = (): Promise<void> => config.configSet(due, setter);
      const reply = await (isForGroup ? node!.changeSettings(undefined, ['CONFIG', 'SET', ...due.flat()], set) : set());
      const refusal = reply instanceof Uint8Array ? errorOf(reply) : undefined;
      if (refusal !== undefined) throw new Error(refusal);
      logger.notice(`Read anew from its file: ${due.map(([name]) => name).join(', ')}`);
    }
    for (const [name, value] of secrets) this.#applied.set(name, value);
  }
}

function isShared(name: SecretName): boolean {
  return findOption(name)!.option.groupWide;
}

/** Returns 0 for a file that cannot be looked at. */
function changedMsOf(path: string): number {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return 0;
  }
}
