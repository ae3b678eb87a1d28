/** Members with real configurations, users and records, whose roster is a variable. Whoever makes a change acts as the primary. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileChangesEnded } from '../../../src/base/durable-file.ts';
import { Config } from '../../../src/config/config.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import { escapedNames, type Settings, type Status } from '../../../src/group/status.ts';
import { Guard } from '../../../src/server/doors/guard.ts';
import type { GroupNode } from '../../../src/server/group/group-node.ts';
import { GroupMembership } from '../../../src/server/group/group-membership.ts';
import { PeerFiles } from '../../../src/server/group/peer-files.ts';
import { SecretWatch } from '../../../src/server/secret-watch.ts';
import { changeItems, runningItems } from '../../../src/server/settings/running-items.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

/** A server with this configuration, outside any group. */
export function serverWith(text: string, dir = makeTempDir()) {
  const configFile = join(dir, 'tessera.conf');
  writeFileSync(configFile, text);
  return serverFrom(configFile, dir, 'a:1 b:1 c:1');
}

export type PlayedServer = ReturnType<typeof serverFrom>;

export function serverFrom(configFile: string, dir: string, list: string, moreLines: readonly string[] = []) {
  const lines = [`dir ${dir}`, 'group ""', `group "${list}"`, ...moreLines];
  const commandLine = { action: 'run', configFile, readsStandardInput: false, lines } as const;
  const { config } = Config.load({ commandLine, readStandardInput: () => '' });
  const warnings: string[] = [];
  const logger = { warning: (line: string) => warnings.push(line), notice: () => undefined };
  const sessions = Object.assign(new Set<Session>(), { numberFrom: () => undefined });
  const door = { sessions, closeNow: (session: Session) => sessions.delete(session) };
  const [clock, doors] = [{ now: () => 0, uptimeMs: () => 0 }, { each: () => [] }];
  const guard = new Guard({ config, logger, door, clock } as never, { audit: () => undefined } as never);
  guard.open(config);
  const host = { config, logger, door, clock, doors, access: guard.access, disk: { isStalled: false } };
  const membership = new GroupMembership(host as never, {} as never);
  membership.files.open();
  return Object.assign(membership, host, {
    dir, configFile, warnings, guard, watch: new SecretWatch(host, membership), told: {} as Partial<Status>,
  });
}

export class PlayedSettings {
  readonly members: PlayedServer[] = [];
  readonly stopped = new Set<PlayedServer>();
  stored: Settings | undefined;

  static async with(text: string) {
    const group = new PlayedSettings();
    await group.roll(text);
    return group;
  }

  /** Begins a group whose members are all there. The first one is its primary. */
  static async of(servers: readonly PlayedServer[], hasServed = false) {
    const group = new PlayedSettings();
    const { files, settings } = servers[0]!;
    group.members.push(...servers);
    group.stored = settings.revision === undefined ? files.foundingSettings(group.#peersOf(0), hasServed) : undefined;
    for (const [i, server] of servers.entries()) await group.join(i, server);
    return group;
  }

  async roll(text: string, dirOf?: () => string) {
    for (const i of [0, 1, 2]) await this.start(i, text, dirOf?.());
  }

  async start(i: number, text: string, dir = this.members[i]?.dir, told: Partial<Status> = {}) {
    await fileChangesEnded();
    const member = Object.assign(serverWith(text, dir), { told });
    await this.join(i, member);
    await this.passSeconds(1);
    return member;
  }

  get running() {
    return this.members.filter((member) => !this.stopped.has(member));
  }

  async join(i: number, member: PlayedServer) {
    this.members[i] = member;
    await member.settings.apply(this.stored ??= member.settings.current());
    member.settings.confirm();
    member.node = {
      key: 'key', view: () => ({ primary: {} }),
      changeSettings: (_by: unknown, _words: unknown, execute: () => Promise<void>) => this.#change(i, execute),
      changeBeforeServing: (execute: () => Promise<void>) => this.#change(i, execute).then(() => true),
      peers: this.#peersOf(i),
    } as unknown as GroupNode;
  }

  async passSeconds(count: number) {
    for (let second = 0; second < count; second++) for (const { watch } of this.running) await watch.everySecond();
    await fileChangesEnded();
  }

  /** Does what CONFIG SET and ACL commands do. */
  set(items: Record<string, string | undefined>) {
    return this.#change(0, () => changeItems(this.members[0]!, new Map(Object.entries(items))));
  }

  get(name: string) {
    return runningItems(this.members[2]!).get(name);
  }

  accepts(user: string, ...passwords: string[]) {
    return passwords.filter((password) => this.members[2]!.access.find(user)?.accepts(Buffer.from(password)));
  }

  async diff(i = 0) {
    const { files } = this.members[i]!;
    await files.refresh();
    return files.report()!.differences.map(({ remedy, name }) => `${remedy} ${name}`);
  }

  async #change(i: number, execute: () => Promise<unknown>) {
    this.stored = await this.members[i]!.settings.after(this.stored!, execute);
    for (const { settings } of this.running) {
      await settings.apply(this.stored);
      settings.confirm();
    }
  }

  #peersOf(i: number) {
    return new PeerFiles({
      members: ['0', '1', '2'], status: () => this.#statusOf(i)!, statusOf: (name) => this.#statusOf(Number(name)),
    });
  }

  #statusOf(i: number) {
    const member = this.members[i];
    return member === undefined || this.stopped.has(member) ? undefined : {
      name: String(i), role: i === 0 ? 'leading' : 'follower', copyId: 'copy', memoryBytes: 100, filesDigest: member.files.digest,
      appliedSettings: member.settings.applied, proposals: member.files.proposalIds,
      fileDigests: escapedNames(member.files.digests), ...member.told,
    } as Status;
  }
}

export const right = 'maxmemory 4gb\nrequirepass pw\nrole r +get\nuser app on >pw role=r';

/** The file `right` with one mistake each. */
export const mistakes = [
  right.replace('4gb', '4mb'), right.replace('4gb', '40gb'), right.replace('maxmemory 4gb', ''),
  right.replace('pass pw', 'pass typo'), right.replace('>pw', '>typo'), right.replace('on >', 'off >'),
  right.replace('+get', '+@all'), right.replace(/user app.*/, ''), `${right}\nuser guest on >guest +@all`,
  ...[
    'maxmemory-policy allkeys-lru', 'database-maxmemory 0 1mb allkeys-lru', 'archive-retention 1h', 'timeout 1',
    'ts-retention-policy 1', 'min-sync-replicas 3', 'commands-per-second-per-user 1', 'group-name other',
    'requirepass-second guest',
  ].map((line) => `${right}\n${line}`),
];
