/** Members with real configurations, users and records, whose roster is a variable. Whoever makes a change acts as the primary. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Config } from '../../../src/config/config.ts';
import type { Settings, Status } from '../../../src/group/status.ts';
import { Guard } from '../../../src/server/doors/guard.ts';
import type { GroupNode } from '../../../src/server/group/group-node.ts';
import { GroupSettings } from '../../../src/server/group/group-settings.ts';
import { MemberFiles } from '../../../src/server/group/member-files.ts';
import { PeerFiles } from '../../../src/server/group/peer-files.ts';
import { SecretWatch } from '../../../src/server/secret-watch.ts';
import { changeItems, runningItems } from '../../../src/server/settings/running-items.ts';
import { SettingsBackup } from '../../../src/server/settings/settings-backup.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

/** A server with this configuration, outside any group. */
export function serverWith(text: string, dir = makeTempDir()) {
  const configFile = join(dir, 'tessera.conf');
  writeFileSync(configFile, text);
  const commandLine = { action: 'run', configFile, readsStandardInput: false, lines: [`dir ${dir}`, 'group a:1 b:1 c:1'] } as const;
  const { config } = Config.load({ commandLine, readStandardInput: () => '' });
  const warnings: string[] = [];
  const logger = { warning: (line: string) => warnings.push(line), notice: () => undefined };
  const guard = new Guard({ config, logger, door: { sessions: [] } } as never, {} as never);
  guard.open(config);
  const host = { config, logger, access: guard.access, disk: { isStalled: false } as never };
  const group = { node: undefined as GroupNode | undefined, settings: new GroupSettings(host, () => files.digests) };
  const files: MemberFiles = new MemberFiles(host, group);
  const membership = Object.assign(group, { files });
  files.open();
  return Object.assign(membership, host, {
    dir, configFile, warnings, watch: new SecretWatch(host, membership), backup: new SettingsBackup(host, membership), told: {} as Partial<Status>,
  });
}

export class PlayedSettings {
  readonly members: ReturnType<typeof serverWith>[] = [];
  stored: Settings | undefined;
  hasEarlierPrimary = false;

  static async with(text: string) {
    const group = new PlayedSettings();
    await group.roll(text);
    return group;
  }

  async roll(text: string, dirOf?: () => string) {
    for (const i of [0, 1, 2]) await this.start(i, text, dirOf?.());
  }

  async start(i: number, text: string, dir = this.members[i]?.dir, told: Partial<Status> = {}) {
    const member = this.members[i] = Object.assign(serverWith(text, dir), { told });
    await member.settings.apply(this.stored ??= member.settings.current());
    const primary = () => (this.hasEarlierPrimary ? {} as Status : undefined);
    member.node = {
      key: 'key', view: () => ({ primary: {} }),
      changeSettings: (_by: unknown, _words: unknown, execute: () => Promise<void>) => this.#change(i, execute),
      changeBeforeServing: (execute: () => Promise<void>) => this.#change(i, execute).then(() => true),
      peers: new PeerFiles({
        members: ['0', '1', '2'], get primary() { return primary(); }, status: () => this.#statusOf(i)!, statusOf: (name) => this.#statusOf(Number(name)),
      }),
    } as unknown as GroupNode;
    await this.passSeconds(1);
    return member;
  }

  async passSeconds(count: number) {
    for (let second = 0; second < count; second++) for (const { watch } of this.members) await watch.everySecond();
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
    await execute();
    this.stored = this.members[i]!.settings.current(this.stored);
    for (const { settings } of this.members) await settings.apply(this.stored);
  }

  #statusOf(i: number) {
    const member = this.members[i];
    return member && {
      name: String(i), role: i === 0 ? 'leading' : 'follower', copyId: 'copy', memoryBytes: 100, filesDigest: member.files.digest,
      appliedSettings: member.settings.applied, ...member.told,
    } as Status;
  }
}
