/** Makes the names of members from the `group` directive, and finds this server among them. */
import { isIP } from 'node:net';
import type { ConfigValues } from '../../config/options.ts';
import { type Seed, seedText } from '../../config/seeds.ts';
import { addressOf } from '../../group/status.ts';
import { StartError } from '../../lifecycle/start-error.ts';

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

/** Returns the name under which others reach this server. Throws StartError. */
export async function findOwnName(names: readonly string[], values: ConfigValues): Promise<string> {
  const port = ownPort(values);
  const announced = values['replica-announce-ip'].toLowerCase();
  const found = [];
  for (const name of names) {
    const address = addressOf(name);
    if (address.port === port && (announced === '' ? await listensAt(address.host, values) : address.host === announced)) found.push(name);
  }
  if (found.length === 1) return found[0]!;
  throw new StartError(found.length === 0
    ? `The group '${names.join(' ')}' lacks this server, which has port ${port}: add its address, or name it with replica-announce-ip and replica-announce-port`
    : `This server could be ${found.join(' or ')} in the group: say which with bind or replica-announce-ip`);
}

function ownPort(values: ConfigValues): number {
  return values['replica-announce-port'] || (values['tls-replication'] && values['tls-port']) || values.port || values['tls-port'];
}

async function listensAt(host: string, { bind }: ConfigValues): Promise<boolean> {
  const bound = (await Promise.all(bind.map((address) => resolve(address.replace(/^-/, ''))))).flat();
  return (await resolve(host)).some((ip) => bound.includes(ip) || (bound.includes(isIP(ip) === 4 ? '0.0.0.0' : '::') && isLocal(ip)));
}

function isLocal(ip: string): boolean {
  return ip.startsWith('127.') || Object.values(process.getBuiltinModule('node:os').networkInterfaces()).flat().some((local) => local?.address === ip);
}

async function resolve(host: string): Promise<string[]> {
  if (host === '*' || host === '::*') return [host === '*' ? '0.0.0.0' : '::'];
  if (isIP(host) !== 0) return [host];
  const found = await process.getBuiltinModule('node:dns/promises').lookup(host, { all: true }).catch(() => []);
  return found.map(({ address }) => address);
}
