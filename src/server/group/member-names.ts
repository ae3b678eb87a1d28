/** Makes the names of members from the `group` directive, and finds this server among them. */
import { isIP } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '../../base/logger.ts';
import { ipsOf } from '../../base/name-lookup.ts';
import type { ConfigValues } from '../../config/options.ts';
import { type Seed, seedText } from '../../config/seeds.ts';
import { addressOf } from '../../group/status.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { parseBindAddress } from '../../socket/bind-address.ts';

const retryMs = 500;
const triesPerWarning = 120;

/** Returns `host:port`. A member without a port has that of this server. */
export function memberName({ host, port }: Seed, values: ConfigValues): string {
  return seedText({ host: host.toLowerCase(), port: port || ownPort(values) });
}

/** Returns the sorted names. Throws StartError. */
export function listedNames(values: ConfigValues): string[] {
  const names = values.group.map((seed) => memberName(seed, values)).toSorted();
  const twice = names.find((name, i) => name === names[i + 1]);
  if (twice !== undefined) throw new StartError(`The group directive names ${twice} twice`);
  return names;
}

/**
 * Returns the name under which others reach this server. While that may be one that does not resolve, as in a container that has just started, it
 * waits if there is a `logger` to say so. Throws StartError.
 */
export async function findOwnName(names: readonly string[], values: ConfigValues, logger?: Pick<Logger, 'warning'>): Promise<string> {
  const port = ownPort(values);
  const announced = values['replica-announce-ip'].toLowerCase();
  const possible = names.filter((name) => addressOf(name).port === port && (announced === '' || addressOf(name).host === announced));
  const found = announced === '' ? await listenedAt(possible, values, logger) : possible;
  if (found.length === 1) return found[0]!;
  throw new StartError(found.length === 0
    ? `The group '${names.join(' ')}' lacks this server, which has port ${port}: add its address, or name it with replica-announce-ip and replica-announce-port`
    : `This server could be ${found.join(' or ')} in the group: say which with bind or replica-announce-ip`);
}

function ownPort(values: ConfigValues): number {
  return values['replica-announce-port'] || (values['tls-replication'] && values['tls-port']) || values.port || values['tls-port'];
}

/** Returns the names at whose addresses this server listens. */
async function listenedAt(names: readonly string[], { bind }: ConfigValues, logger: Pick<Logger, 'warning'> | undefined): Promise<string[]> {
  const bound = (await Promise.all(bind.map((word) => ipsOf(parseBindAddress(word).host)))).flat();
  const isBound = (ip: string): boolean => bound.includes(ip) || (bound.includes(isIP(ip) === 4 ? '0.0.0.0' : '::') && isLocal(ip));
  for (let tries = 0; ; tries++) {
    const ips = await Promise.all(names.map((name) => ipsOf(addressOf(name).host)));
    const found = names.filter((_, i) => ips[i]!.some(isBound));
    const unknown = names.filter((_, i) => ips[i]!.length === 0);
    if (found.length > 0 || unknown.length === 0 || logger === undefined) return found;
    if (tries % triesPerWarning === 0) logger.warning(`This server waits until it finds itself in its group. These names do not resolve yet: ${unknown.join(' ')}`);
    await delay(retryMs);
  }
}

function isLocal(ip: string): boolean {
  return ip.startsWith('127.') || Object.values(process.getBuiltinModule('node:os').networkInterfaces()).flat().some((local) => local?.address === ip);
}
