/** An operator's files and volumes for one host, and clients that try every password. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { User } from '../../../src/acl/user.ts';
import { Identity } from '../../../src/door/clients/identity.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import type { PlayedServer } from './played-settings.ts';

/** The passwords of the users `default` and `app` in one version of the files. */
export interface Version {
  readonly main: string;
  readonly second: string;
  readonly app: string;
}

type Layout = (version: Version) => Record<string, string>;

const line = (user: string, ...passwords: string[]): string =>
  `user ${user} on ${passwords
    .filter(Boolean)
    .map((password) => `>${password}`)
    .join(' ')} ~* &* +@all\n`;
const fromFiles = 'requirepass-file DIR/main\nrequirepass-second-file DIR/second\n';
const fromAclFile = 'aclfile DIR/acl\n';

/** The ways to configure the same logins. The password `overridden` never works. */
export const layouts: Record<string, Layout> = {
  directives: ({ main, second, app }) => ({
    conf: `requirepass ${main}\nrequirepass-second "${second}"\n${line('app', app)}`,
  }),
  'lines over directives': ({ main, second, app }) => ({
    conf: `requirepass overridden\n${line('default', main, second)}${line('app', app)}`,
  }),
  'an aclfile': ({ main, second, app }) => ({
    conf: fromAclFile,
    acl: line('default', main, second) + line('app', app),
  }),
  'password files over lines': (version) => ({
    ...version,
    conf: `${fromFiles}${line('default', 'overridden')}${line('app', 'overridden')}user-password-file app DIR/app\n`,
  }),
  'password files over an aclfile': ({ main, second, app }) => ({
    main,
    second,
    conf: fromFiles + fromAclFile,
    acl: line('default', 'overridden') + line('app', app),
  }),
};

export class PlayedHost {
  readonly configFile: string;
  volume: string;
  server!: PlayedServer;
  /** The index of the version that it was last given. */
  versionIndex = 0;
  /** Whether a restart is meant to change logins: files were edited, or a single server has unsaved changes. */
  isDirty = false;
  /** The content of the files when they last counted. */
  countedText = '';
  readonly oldVolumes: string[] = [];
  readonly #root: string;
  readonly #written = new Map<string, string>();

  constructor(parent: string) {
    this.#root = mkdtempSync(join(parent, 'host'));
    mkdirSync(this.#path(''));
    this.configFile = this.#path('conf');
    this.volume = this.newVolume();
  }

  /** Writes the files that differ from the operator's last, so that a rewritten file can outlast a rotation. */
  write(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      if (this.#written.get(name) === text) continue;
      this.#written.set(name, text);
      writeFileSync(this.#path(name), text.replaceAll('DIR', this.#path('')));
      this.isDirty ||= name === 'conf' || name === 'acl';
    }
  }

  replace(files: Record<string, string>): void {
    this.#written.clear();
    this.write(files);
  }

  get text(): string {
    return readdirSync(this.#path(''))
      .map((name) => readFileSync(this.#path(name), 'utf8'))
      .join('\n');
  }

  newVolume(copyOf?: string): string {
    const volume = mkdtempSync(join(this.#root, 'volume'));
    if (copyOf !== undefined) cpSync(copyOf, volume, { recursive: true });
    return volume;
  }

  #path(name: string): string {
    return join(this.#root, 'files', name);
  }
}

/** A login is `USER PASSWORD`, or this. */
export const anonymous = 'anonymous';

export function acceptedBy({ access }: PlayedServer, logins: readonly string[]): string[] {
  return logins.filter((login) => {
    const [user, password] = login.split(' ');
    return login === anonymous ? !access.needsPassword : access.find(user!)?.accepts(Buffer.from(password!));
  });
}

/** Connects a client with a login that the server accepts. */
export function logIn({ access, guard, door }: PlayedServer, login: string): Session {
  const who = new Identity(access.defaultUser, !access.needsPassword, 0);
  const session = {
    who,
    connection: { certifiedNames: [] },
    heedRules: () => undefined,
    authenticate: (account: User) => Object.assign(who, { account, authenticated: true }),
  } as unknown as Session;
  door.sessions.add(session);
  guard.recognise(session);
  const [user, password] = login.split(' ');
  if (login !== anonymous) access.authenticate(session, user!, Buffer.from(password!));
  return session;
}
