/** The real servers that this host has, if any: redis-server, the reference, and valkey-server. */
import { spawnSync } from 'node:child_process';

/** True while `npm run test:unit` runs, which starts no servers. */
export const withoutServers = process.env['TEST_SERVERS'] === 'none';

/** The version whose replies Tessera is compared with. */
export const REFERENCE_VERSION = '8.8.0';

/** The names under which hosts have servers, some of them beside others of another version. */
const commands = ['redis-server', 'redis8-server', 'redis88-server', 'valkey-server', 'valkey9-server'];

/** Returns the command that starts a server of a version, or undefined if this host has none. */
export function commandOf(version: string): string | undefined {
  return commands.find((command) => versionOf(command) === version);
}

/** True when this host has a redis-server of the reference version. */
export function hasReference(): boolean {
  return commandOf(REFERENCE_VERSION) !== undefined;
}

/** True when this host has a redis-server, of whatever version. */
export function hasRedis(): boolean {
  return redisVersion() !== undefined;
}

/** The version of the host's redis-server, or undefined when it has none. */
export function redisVersion(): string | undefined {
  return versionOf('redis-server');
}

/** The version of the host's valkey-server, or undefined when it has none. */
export function valkeyVersion(): string | undefined {
  return versionOf('valkey-server');
}

/** Returns the newest server of a kind that this host has, with its name and version. */
export function newestOf(kind: 'redis' | 'valkey'): { command: string; name: string } | undefined {
  const installed = commands.filter((command) => command.startsWith(kind) && versionOf(command) !== undefined);
  const command = installed.toSorted((a, b) => versionOf(b)!.localeCompare(versionOf(a)!, 'en', { numeric: true }))[0];
  return command === undefined ? undefined : { command, name: `${kind}-server ${versionOf(command)!}` };
}

const versions = new Map<string, string | undefined>();

function versionOf(command: string): string | undefined {
  if (withoutServers) return undefined;
  if (!versions.has(command)) {
    const run = spawnSync(command, ['--version'], { encoding: 'utf8' });
    versions.set(command, /v=(\d+\.\d+\.\d+)/.exec(run.stdout ?? '')?.[1]);
  }
  return versions.get(command);
}
