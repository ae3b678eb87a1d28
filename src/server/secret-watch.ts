/**
 * Looks at the files with secrets every second, and sets what has changed in them as CONFIG SET or ACL SETUSER would. The passwords of a group
 * go its way instead (group/member-files.ts).
 * It also logs when any change has let everybody in, or nobody.
 */
import { byteText } from '../base/text-file.ts';
import { readSecret, readUserPasswords, secretFiles, secretPaths, secretWarning } from '../config/secret-files.ts';
import type { GroupMembership } from './group/group-membership.ts';
import type { SettingsHost } from './group/group-settings.ts';
import { hashesOf, isDirective, type Items, namesText, passwordDirectives } from './settings/items.ts';
import { exposureOf, exposureTexts } from './settings/logins.ts';
import { runningState, setDirectives } from './settings/running-items.ts';

type Membership = Pick<GroupMembership, 'backup' | 'files'>;

/** The value of a directive, or the hashes of a user's passwords. */
interface Secret {
  readonly name: string;
  readonly value: string;
  readonly warning: string | undefined;
}

export class SecretWatch {
  readonly #host: SettingsHost;
  readonly #group: Membership;
  /** What the files had when they last counted, and at the last look. */
  readonly #taken = new Map<string, string>();
  readonly #seen = new Map<string, string>();
  #warnings = new Set<string>();
  #isLooking = false;
  /** The users at the last look. */
  #users: { readonly changeCount: number; readonly items: Items };

  constructor(host: SettingsHost, group: Membership) {
    const { readValues } = host.config;
    this.#host = host;
    this.#group = group;
    this.#users = { changeCount: host.access.changeCount, items: runningState(host).items };
    const paths = [...secretPaths(readValues)];
    for (const [name] of paths) this.#taken.set(name, readValues[name]);
    this.#warn(paths.flatMap(([name, path]) => secretWarning(secretFiles[name], path, readValues[name]) ?? []));
  }

  async everySecond(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const warnings: string[] = [];
    for (const read of this.#readers()) {
      try {
        const secrets = read();
        warnings.push(...secrets.flatMap(({ warning }) => warning ?? []));
        await this.#take(secrets);
      } catch (error) {
        warnings.push(`The former secrets stay for now: ${(error as Error).message}`);
      }
    }
    this.#warn(warnings);
    await this.#group.files.everySecond();
    this.#group.backup.everySecond();
    this.#warnOfExposure();
    this.#isLooking = false;
  }

  /** Returns a function for each set of files that count together. */
  #readers(): (() => Secret[])[] {
    const { values, readValues: { dir } } = this.#host.config;
    const readDirectives = (): Secret[] => Array.from(secretPaths(values, dir), ([name, path]) => {
      const value = readSecret(name, path);
      return { name, value, warning: secretWarning(secretFiles[name], path, value) };
    });
    return [readDirectives, ...values['user-password-file'].map(([user, ...paths]) => (): Secret[] => {
      const passwords = readUserPasswords(dir, paths);
      const [warning] = passwords.flatMap((password, i) => secretWarning('user-password-file', paths[i]!, password) ?? []);
      return [{ name: `passwords ${byteText(user)}`, value: hashesOf(passwords.map(byteText)), warning }];
    })];
  }

  async #take(secrets: readonly Secret[]): Promise<void> {
    const { files } = this.#group;
    // Files that are being written, or exchanged one after the other, count once they have been the same twice.
    const isSteady = secrets.every(({ name, value }) => this.#seen.get(name) === value);
    for (const { name, value } of secrets) this.#seen.set(name, value);
    const changed = secrets.filter(({ name, value }) => (isDirective(name) ? this.#taken : files.items).get(name) !== value);
    if (!isSteady || changed.length === 0) return;
    const shared = changed.filter(({ name }) => !isDirective(name) || passwordDirectives.includes(name));
    const own = changed.filter((secret) => !shared.includes(secret)).map(({ name, value }) => [name, value] as const);
    await setDirectives(this.#host.config, own);
    if (shared.length > 0) await files.takeSecrets(new Map(shared.map(({ name, value }) => [name, byteText(value)])));
    for (const { name, value } of changed) this.#taken.set(name, value);
    this.#host.logger.notice(`Read anew from its file: ${namesText(changed.map(({ name }) => name))}`);
  }

  #warnOfExposure(): void {
    const { access: { changeCount }, logger } = this.#host;
    if (changeCount === this.#users.changeCount) return;
    const { items, hasCertificateLogins } = runningState(this.#host);
    const exposure = exposureOf(this.#users.items, items, hasCertificateLogins);
    this.#users = { changeCount, items };
    if (exposure !== undefined) logger.warning(`The users in force now ${exposureTexts[exposure]}`);
  }

  /** Logs the warnings that the last look did not have. */
  #warn(warnings: readonly string[]): void {
    for (const warning of warnings) if (!this.#warnings.has(warning)) this.#host.logger.warning(warning);
    this.#warnings = new Set(warnings);
  }
}
