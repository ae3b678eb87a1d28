/** Parses the word that names a server, for all commands: an address or a URL. No error repeats a word that may hold a password. */
import type { Endpoint } from './connect.ts';
import { UsageError } from './usage.ts';

/** How to get into a server, under the names of redis-cli's options. */
export interface AccessValues {
  readonly user?: string | undefined;
  readonly pass?: string | undefined;
  readonly tls: boolean;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly cacert?: string | undefined;
  readonly sni?: string | undefined;
  readonly insecure: boolean;
}

export interface ServerUrl extends Omit<Endpoint, 'access'> {
  /** Only what the URL itself says. */
  readonly values: Partial<AccessValues>;
}

const [usualPort, portMax] = ['6379', 65_535];
const parameters = ['cacert', 'cert', 'key', 'sni', 'insecure'];
const forms = 'a server is written HOST[:PORT], redis://[USER:PASSWORD@]HOST[:PORT][/DB], with rediss:// for TLS, or unix:///PATH; ' +
  'write # / ? @ % in a password as %23 %2F %3F %40 %25';

/** Throws UsageError. */
export function parseServerUrl(word: string): ServerUrl {
  const plain = parseHostPort(word);
  if (plain !== undefined) return { name: nameOf(plain), address: plain, db: undefined, values: {} };
  // The system would take the number for an IP address.
  if (/^[1-9]\d{0,4}$/.test(word)) throw new UsageError(`'${word}' is no host; that port of this machine is :${word}`);
  const url = URL.parse(word.includes('://') ? word : `redis://${word}`);
  if (url === null || url.hash !== '') throw new UsageError(forms);
  if (url.protocol === 'unix:' && url.pathname !== '') {
    return { name: url.pathname, address: { socketPath: decoded(url.pathname) }, db: undefined, values: valuesOf(url) };
  }
  if (!/^(?:redis|valkey)s?:$/.test(url.protocol) || url.hostname === '' || !/^\/?\d{0,6}$/.test(url.pathname)) throw new UsageError(forms);
  const address = parseHostPort(`${url.hostname}:${url.port || usualPort}`)!;
  return { name: nameOf(address), address, db: url.pathname.length > 1 ? Number(url.pathname.slice(1)) : undefined, values: valuesOf(url) };
}

export function isUrl(word: string): boolean {
  return /:\/\/|@/.test(word);
}

/** Returns undefined for anything but HOST:PORT. Without a host it is this machine, and an IPv6 address needs no brackets. */
export function parseHostPort(text: string): { host: string; port: number } | undefined {
  const [, host, digits] = /^([^/@?]*):(\d+)$/.exec(text) ?? [];
  if (host === undefined) return undefined;
  const port = Number(digits);
  if (port < 1 || port > portMax) throw new UsageError(`the port is a number from 1 to ${portMax}, not '${digits}'`);
  return { host: host.replace(/^\[(.*)\]$/, '$1') || '127.0.0.1', port };
}

/** Splits a list of servers at its commas, but not at those in a password. */
export function splitServers(list: string): string[] {
  return list.replaceAll(/:\/\/[^/]*@/g, (login) => login.replaceAll(',', '%2C')).split(',');
}

function nameOf({ host, port }: { host: string; port: number }): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function valuesOf({ protocol, username, password, searchParams }: URL): ServerUrl['values'] {
  if (searchParams.keys().some((name) => !parameters.includes(name))) throw new UsageError(`the options of a URL are ${parameters.join(', ')}`);
  const { insecure, ...texts } = Object.fromEntries(searchParams);
  return {
    ...texts,
    ...(insecure === undefined ? {} : { insecure: !/^(?:no|false|0)$/i.test(insecure) }),
    ...(protocol === 'rediss:' || protocol === 'valkeys:' ? { tls: true } : {}),
    ...(username === '' ? {} : { user: decoded(username) }),
    ...(password === '' ? {} : { pass: decoded(password) }),
  };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new UsageError('write % in a URL as %25');
  }
}
