/**
 * Looks at the files with secrets every second, and sets what has changed in them as CONFIG SET would. In a group a new password so becomes
 * that of all members, whichever reads it first. A file that has not changed sets nothing, so a member with an old one takes no password back.
 * The exception is a group without any password: it gets the one that a member was started with.
 */
import { findOption } from '../config/options.ts';
import { readSecret, type SecretName, secretPaths, secretWarning } from '../config/secret-files.ts';
import { errorOf } from '../forward/replies.ts';
import { AppliedFiles } from './group/applied-files.ts';
import type { GroupMembership } from './group/group-membership.ts';
import type { Host } from './host.ts';

type Surroundings = Pick<Host, 'config' | 'disk' | 'logger'>;
type Secret = readonly [name: SecretName, value: string];

const setter = { isLocal: true, isLoading: false };

export class SecretWatch {
  readonly #host: Surroundings;
  readonly #group: Pick<GroupMembership, 'node' | 'settings'>;
  readonly #paths: ReadonlyMap<SecretName, string>;
  /** What the files had when they were last put in force. */
  readonly #applied: AppliedFiles;
  readonly #sharedNames: readonly SecretName[];
  #lastSeen = '';
  #failure = '';
  #isSetting = false;

  /** Has to be made before the group's settings are put in force. */
  constructor(host: Surroundings, group: Pick<GroupMembership, 'node' | 'settings'>) {
    const { values } = host.config;
    this.#host = host;
    this.#group = group;
    this.#paths = secretPaths(values);
    this.#sharedNames = [...this.#paths.keys()].filter(isShared);
    this.#applied = new AppliedFiles(values);
    for (const name of this.#paths.keys()) this.#note(name, values[name]);
    if (values.group.length === 0) return;
    this.#applied.recall(this.#sharedNames);
    group.settings.insistOnPassword();
    this.#save();
  }

  async everySecond(): Promise<void> {
    if ((this.#paths.size === 0 && this.#group.node === undefined) || this.#isSetting) return;
    this.#isSetting = true;
    try {
      await this.#giveGroupPassword();
      await this.#look();
      this.#save();
      this.#failure = '';
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#failure) this.#host.logger.warning(`The former secrets stay for now: ${message}`);
      this.#failure = message;
    } finally {
      this.#isSetting = false;
    }
  }

  async #giveGroupPassword(): Promise<void> {
    const { config: { values }, logger } = this.#host;
    const { node, settings } = this.#group;
    if (!settings.lacksPassword || node?.view().primary === undefined) return;
    await this.#change([['requirepass', values.requirepass], ['requirepass-second', values['requirepass-second']]], true);
    logger.warning("The group had no password, and now has that of this member's configuration");
  }

  async #look(): Promise<void> {
    const secrets = Array.from(this.#paths, ([name, path]): Secret => [name, readSecret(name, path)]);
    // Files that are being written, or exchanged one after the other, count once they have been the same twice.
    const [before, seen] = [this.#lastSeen, JSON.stringify(secrets)];
    this.#lastSeen = seen;
    if (seen !== before) return;
    const changed = secrets.filter(([name, value]) => this.#applied.hasChanged(name, value));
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
      await this.#change(due, isForGroup);
      logger.notice(`Read anew from its file: ${due.map(([name]) => name).join(', ')}`);
    }
    for (const [name, value] of secrets) this.#note(name, value);
  }

  #note(name: SecretName, value: string): void {
    this.#applied.note(name, value);
    const warning = secretWarning(name, this.#paths.get(name)!, value);
    if (warning !== undefined) this.#host.logger.warning(warning);
  }

  async #change(secrets: readonly Secret[], isForGroup: boolean): Promise<void> {
    const set = (): Promise<void> => this.#host.config.configSet(secrets, setter);
    const reply = await (isForGroup ? this.#group.node!.changeSettings(undefined, ['CONFIG', 'SET', ...secrets.flat()], set) : set());
    const refusal = reply instanceof Uint8Array ? errorOf(reply) : undefined;
    if (refusal !== undefined) throw new Error(refusal);
  }

  #save(): void {
    const { config, disk } = this.#host;
    if (config.values.group.length > 0 && !disk.isStalled) this.#applied.save(this.#sharedNames);
  }
}

function isShared(name: SecretName): boolean {
  return findOption(name)!.option.groupWide;
}
