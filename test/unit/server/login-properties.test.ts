/**
 * Plays random steps of operators on a server and on a group. Configurations, users, records and backups are real; the
 * election and the sockets are played, and test/group/logins.test.ts has those. The properties:
 *
 * 1. A login reaches data only if the users in force in the group accept it.
 * 2. A restart with unchanged files changes no login that came from files.
 * 3. A retired password comes back only if an operator asks for that.
 * 4. A change that lets everybody in, or nobody, never spreads by itself. Asked for, it is said in those words.
 */
import { rmSync } from 'node:fs';
import { assert, expect, test } from 'vitest';
import { fileChangesEnded, replaceFile } from '../../../src/base/durable-file.ts';
import { hashRuleOf } from '../../../src/acl/second-password.ts';
import { Random } from '../../../src/base/random.ts';
import { printStateFile, stateFilePath } from '../../../src/server/group/state-file.ts';
import { setDirectives } from '../../../src/server/settings/running-items.ts';
import { isLong, sized } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { acceptedBy, anonymous, layouts, logIn, PlayedHost, type Version } from './played-operator.ts';
import { PlayedSettings, serverFrom } from './played-settings.ts';

const firstSeed = Number(process.env['TEST_SEED'] ?? 1);
const [seedCount, stepCount] = [sized(1, 12), sized(8, 50)];
const members = ['a:1', 'b:1', 'c:1'];

/** Returns `requested` if the operator has asked for whatever the files have. */
type Step = (world: World, host: PlayedHost) => Promise<'requested' | void> | void;

class World {
  readonly logins = [anonymous, 'default overridden', 'app overridden'];
  readonly versions: Version[] = [];
  readonly retired = new Set<string>();
  readonly hosts: PlayedHost[];
  readonly random: Random;
  readonly layout: (typeof layouts)[string];
  group: PlayedSettings | undefined;

  constructor(seed: number, layout: string, isGroup: boolean) {
    const root = makeTempDir();
    this.random = new Random(seed);
    this.layout = layouts[layout]!;
    this.group = isGroup ? new PlayedSettings() : undefined;
    this.hosts = Array.from({ length: isGroup ? 3 : 1 }, () => new PlayedHost(root));
    this.versions.push({ main: this.newPassword('default'), second: '', app: this.newPassword('app') });
  }

  get running(): PlayedHost[] {
    return this.hosts.filter(({ server }) => this.group?.stopped.has(server) !== true);
  }

  /** Leaves out a member that demands its own password at its own port, in a group that has none. */
  get agreeing(): PlayedHost[] {
    return this.running.filter(({ server }) => this.group === undefined || !server.settings.lacksPassword);
  }

  get accepted(): string[] {
    return acceptedBy((this.agreeing[0] ?? this.running[0]!).server, this.logins);
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)]!;
  }

  newPassword(user: string): string {
    const password = `word-${this.logins.length}-`;
    this.logins.push(`${user} ${password}`);
    return password;
  }

  deliver(host: PlayedHost, versionIndex: number): void {
    host.versionIndex = versionIndex;
    host.write(this.layout(this.versions[versionIndex]!));
  }

  async stop(host: PlayedHost): Promise<void> {
    if (this.group === undefined || !this.running.includes(host)) return;
    const { stored: settings, stopped } = this.group;
    const roster = { origin: '', epoch: 1, version: 1, primary: '', members, witnesses: [], inSync: [], settings };
    const text = printStateFile('a:1', { epoch: 1, votedFor: '', roster });
    await replaceFile(stateFilePath(host.server.config.values), text);
    stopped.add(host.server);
    await fileChangesEnded();
    host.oldVolumes.push(host.newVolume(host.volume));
  }

  /** Clients log in with all that the member accepts before it hears the primary. */
  async start(host: PlayedHost, volume = host.volume): Promise<void> {
    await fileChangesEnded();
    const server = serverFrom(host.configFile, volume, this.group === undefined ? '' : members.join(' '));
    Object.assign(host, { server, volume, isDirty: false, countedText: host.text });
    await server.recall();
    if (this.group === undefined) return;
    server.guard.logins.check(false);
    const early = acceptedBy(server, this.logins);
    const sessions = early.map((login) => logIn(server, login));
    await this.group.join(this.hosts.indexOf(host), server);
    server.guard.logins.check(true);
    const connected = early.filter((_, i) => server.door.sessions.has(sessions[i]!));
    assert.deepEqual(connected, acceptedBy(server, early), 'property 1');
  }

  async restart(host: PlayedHost, volume = host.volume): Promise<'requested' | void> {
    const [before, isUnchanged] = [this.accepted, !host.isDirty && this.running.includes(host)];
    await this.stop(host);
    await this.start(host, volume);
    await this.settle();
    // A member gives its password to an open group.
    const mayClose = this.group !== undefined && before.includes(anonymous);
    if (isUnchanged && !mayClose) assert.deepEqual(this.accepted, before, 'property 2');
    // As in Redis, a single server starts with its files.
    return this.group === undefined ? 'requested' : undefined;
  }

  async command(host: PlayedHost, execute: (server: PlayedHost['server']) => unknown): Promise<void> {
    const run = async (): Promise<void> => void (await execute(host.server));
    await (host.server.node?.changeSettings(undefined, [], run) ?? run());
    host.isDirty ||= this.group === undefined;
  }

  async settle(): Promise<void> {
    for (let second = 0; second < 3; second++) for (const { server } of this.running) await server.watch.everySecond();
  }

  /** Whether the operator has put a login into the files of all hosts. */
  isInAllFiles(login: string): boolean {
    const password = login.split(' ')[1]!;
    return this.hosts
      .map(({ text, countedText }) => text + countedText)
      .every((text) => text.includes(password) || text.includes(hashRuleOf(password)));
  }
}

const commonSteps: Record<string, Step> = {
  rotate: (world, host) => {
    const last = world.versions.at(-1)!;
    const changes = [
      { main: world.newPassword('default') },
      { app: world.newPassword('app') },
      { second: last.second === '' ? world.newPassword('default') : '' },
    ];
    world.deliver(host, world.versions.push({ ...last, ...world.pick(changes) }) - 1);
  },
  'rotate and restart': async (world, host) => {
    await commonSteps['rotate']!(world, host);
    host.isDirty = true;
    return await world.restart(host);
  },
  'damage the files': (world, host) =>
    host.write({
      [host.server.access.hasFile ? 'acl' : 'conf']: world.pick(['', 'user default off\n']),
    }),
  restart: (world, host) => world.restart(host),
  'CONFIG SET': (world, host) =>
    world.command(host, ({ config }) => setDirectives(config, [['requirepass', world.newPassword('default')]])),
  'ACL SETUSER': (world, host) =>
    world.command(host, ({ access }) => access.setUser('app', ['on', 'resetpass', `>${world.newPassword('app')}`])),
  'CONFIG REWRITE': async (_, host) => {
    const {
      text,
      server: { config, access },
    } = host;
    await config.rewrite().catch((error: Error) => {
      expect(error.message).toContain('has nopass and requirepass-file is set');
      expect([host.text, access.defaultUser.needsNoPassword]).toEqual([text, true]);
    });
    expect(() => serverFrom(host.configFile, host.newVolume(), '')).not.toThrow();
    await host.server.files.refresh();
  },
  'ACL SAVE': async (_, { server }) => {
    if (server.access.hasFile && (await server.access.save())) await server.files.refresh();
  },
  'ACL LOAD': async (world, host) => {
    const { access, files } = host.server;
    if (!access.hasFile) return undefined;
    await world.command(host, () => access.load(undefined, access.resolveFile(access.readFile() as Uint8Array)));
    await files.refresh();
    return 'requested';
  },
};

const serverSteps: Record<string, Step> = {
  ...commonSteps,
  restore: async (world, host): Promise<'requested'> => {
    const text = host.server.backup.text();
    await world.restart(host, host.newVolume());
    const before = world.accepted;
    await host.server.backup.restore(text, true);
    expect(world.accepted).toEqual(expect.arrayContaining(before));
    host.isDirty = world.accepted.length > before.length;
    return 'requested';
  },
};

const groupSteps: Record<string, Step> = {
  ...commonSteps,
  stop: async (world, host) => {
    if (world.running.length === 3) await world.stop(host);
  },
  'start with the next version': async (world, host) => {
    const late = world.hosts.find((each) => !world.running.includes(each)) ?? host;
    await world.stop(late);
    world.deliver(late, Math.min(late.versionIndex + 1, world.versions.length - 1));
    await world.start(late);
  },
  'empty volume': (world, host) => world.restart(host, host.newVolume()),
  'old volume': (world, host) => {
    // To that volume the files may be new.
    host.isDirty = true;
    return world.restart(host, host.newVolume(world.pick([host.volume, ...host.oldVolumes])));
  },
  apply: async (world, host): Promise<'requested'> => {
    const [{ files }, before, prunes] = [host.server, world.accepted, world.pick([false, true])];
    await files.refresh();
    const { exposure } = files.report()![prunes ? 'ifPruned' : 'ifApplied']!;
    expect(await files.apply(undefined as never, prunes)).toBeUndefined();
    expect(exposure, 'property 4').toBe(exposureBetween(before, world.accepted));
    Object.assign(host, { isDirty: false, countedText: host.text });
    return 'requested';
  },
  restore: async (world, host) => {
    const text = host.server.backup.text();
    world.group = new PlayedSettings();
    for (const each of world.hosts) await world.start(each, each.newVolume());
    await host.server.backup.restore(text, true);
  },
  'lose the majority': async (world, host) => {
    await world.stop(host);
    rmSync(stateFilePath(host.server.config.values));
    world.group = new PlayedSettings();
    await world.start(host);
    for (const other of world.hosts) if (other !== host) await world.start(other, other.newVolume());
  },
};

function exposureBetween(before: readonly string[], after: readonly string[]): string | undefined {
  if (after.includes(anonymous) && !before.includes(anonymous)) return 'everybody';
  return after.length === 0 && before.length > 0 ? 'nobody' : undefined;
}

async function playStep(world: World, step: Step, host: PlayedHost): Promise<void> {
  await fileChangesEnded();
  const [before, { server }] = [world.accepted, host];
  server.warnings.length = 0;
  const isRequested = (await step(world, host)) === 'requested';
  await world.settle();
  const after = world.accepted;
  for (const each of world.agreeing) expect(acceptedBy(each.server, world.logins), 'property 1').toEqual(after);
  const exposure = exposureBetween(before, after);
  if (!isRequested) assert.isUndefined(exposure, 'property 4');
  if (exposure && server === host.server) assert.include(server.warnings.join(), `let ${exposure} in`, 'property 4');
  // Any password is one of an open server.
  if (before.includes(anonymous) || after.includes(anonymous)) return world.retired.clear();
  const revived = after.filter((login) => world.retired.delete(login));
  if (!isRequested)
    assert.deepEqual(
      revived.filter((login) => !world.isInAllFiles(login)),
      [],
      'property 3',
    );
  for (const login of before) if (!after.includes(login)) world.retired.add(login);
  return undefined;
}

const cases = ['a server', 'a group']
  .flatMap((kind) => Object.keys(layouts).map((layout) => [kind, layout] as const))
  .flatMap((each, i) => Array.from({ length: seedCount }, (_, n) => [...each, firstSeed + 100 * i + n] as const))
  .filter(([kind], i) => isLong || kind === 'a server' || i % 3 === 0);

test.each(cases)('the properties hold for %s with %s (seed %i)', async (kind, layout, seed) => {
  const world = new World(seed, layout, kind === 'a group');
  for (const host of world.hosts) {
    world.deliver(host, 0);
    await world.start(host);
  }
  const next = { main: world.newPassword('default'), second: '', app: world.newPassword('app') };
  // A rollout takes effect, and so does its rollback.
  for (const version of [next, world.versions[0]!]) {
    for (const host of world.hosts) {
      host.replace(world.layout(version));
      await world.restart(host);
    }
    expect(world.accepted).toEqual([`default ${version.main}`, `app ${version.app}`]);
  }
  const played: string[] = [];
  while (played.length < stepCount) {
    const [name, step] = world.pick(Object.entries(world.group === undefined ? serverSteps : groupSteps));
    const host = world.pick(world.running);
    played.push(`${name} at ${world.hosts.indexOf(host)}`);
    await playStep(world, step, host).catch((error: Error) => {
      throw Object.assign(error, { message: `${error.message}\nafter: ${played.join(', ')}` });
    });
  }
});
