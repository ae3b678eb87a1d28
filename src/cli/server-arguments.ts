/** The arguments that name a server and its login: an address or a URL, and redis-cli's options. */
import { isIP } from 'node:net';
import type { Access, Address, Endpoint } from './connect.ts';
import { flag, integer, parsed, pathOrEmpty, text } from './line/argument.ts';
import type { Environment, Values } from './line/command.ts';
import { type AccessValues, isUrl, parseServerUrl, type ServerUrl } from './server-url.ts';
import { UsageError } from './usage.ts';

/** A group or cluster: the directory that `create` has made, or any member. */
export interface Source {
  readonly from: { readonly dir: string } | Address;
  readonly access: Access;
}

/** Any server, or the directory of a group or cluster. */
export type Target = Endpoint | { readonly dir: string; readonly access: Access };

export const serverForms = `A server is HOST[:PORT], redis://[USER:PASSWORD@]HOST[:PORT][/DB], the same with rediss://
  for TLS, or unix:///PATH. A URL wins over these options:`;

export const accessOptions = {
  user: text('USER', 'the user to log in as'),
  pass: text('PASSWORD', 'the password. REDISCLI_AUTH may hold it, except for check, import and compare').with({
    short: 'a',
  }),
  tls: flag('connect with TLS'),
  cacert: text('FILE', 'the certificate authority'),
  cert: text('FILE', "the client's certificate"),
  key: text('FILE', "the client's private key"),
  sni: text('NAME', "the name that the server's certificate must have"),
  insecure: flag("do not check the server's certificate"),
};

export const addressOptionNames = ['host', 'port', 'socket'] as const;

export const connectionOptions = {
  host: parsed('HOST', parseHost, 'in place of the address: its host').with({ short: 'h', fallback: '127.0.0.1' }),
  port: integer('PORT', 1, 65_535, 'in place of the address: its port').with({ short: 'p', fallback: '6379' }),
  socket: pathOrEmpty('PATH', 'in place of the address: a unix socket').with({
    short: 's',
    excludes: ['host', 'port'],
  }),
  ...accessOptions,
};

export const serverArguments = {
  SERVER: text('SERVER', 'a server, or any member of a group or cluster, such as HOST:6379').with({
    isRequired: true,
    replacedBy: addressOptionNames,
  }),
  ...connectionOptions,
};

export const sourceArguments = {
  ...serverArguments,
  SERVER: serverArguments.SERVER.with({
    help: 'HOST:PORT of any member, or --dir DIR',
    replacedBy: ['dir', ...addressOptionNames],
  }),
  dir: pathOrEmpty('DIR', 'in place of SERVER: the directory that create has made').with({
    short: 'd',
    excludes: addressOptionNames,
  }),
};

export const targetArguments = {
  ...sourceArguments,
  SERVER: sourceArguments.SERVER.with({ help: serverArguments.SERVER.facts.help }),
};

type ServerValues = AccessValues & Partial<Values<typeof serverArguments>>;

/** A URL wins over the options, and those over `usualPassword`. */
export function serverOf(options: ServerValues, usualPassword: string | undefined): Endpoint {
  const { values, ...server } = locate(options);
  const given = { ...options, ...values };
  const access = accessOf(given, usualPassword);
  const { address } = server;
  if (access.tls === undefined || !('host' in address) || isIP(address.host) !== 0) return { ...server, access };
  return { ...server, access: { ...access, tls: { ...access.tls, givenName: address.host } } };
}

/** The same for an action on all databases. A database in the URL is refused where it would seem to select keys. */
export function wholeServerOf(
  action: string,
  options: ServerValues,
  environment: Environment,
): Pick<Endpoint, 'address' | 'access'> {
  const { address, access, db = 0 } = serverOf(options, environment['REDISCLI_AUTH']);
  if (db !== 0 && (action === 'backup' || action === 'restore'))
    throw new UsageError(`${action} is for all databases: leave /${db} out of the URL`);
  return { address, access };
}

export function sourceOf(action: string, values: Values<typeof sourceArguments>, environment: Environment): Source {
  // The nodes of a directory have their passwords in their configuration files.
  if (values.dir !== undefined) return { from: { dir: values.dir }, access: accessOf(values, undefined) };
  const { address, access } = wholeServerOf(action, values, environment);
  return { from: address, access };
}

export function targetOf(values: Values<typeof targetArguments>, environment: Environment): Target {
  if (values.dir !== undefined) return { dir: values.dir, access: accessOf(values, undefined) };
  return serverOf(values, environment['REDISCLI_AUTH']);
}

/** Returns HOST:PORT for the URL of a further node, which is reached like the first. Other words stay as they are. */
export function nodeNameOf(word: string, { login, tls }: Access): string {
  if (!isUrl(word)) return word;
  const { name, values } = parseServerUrl(word);
  const first: AccessValues = {
    user: login?.user,
    pass: login?.password,
    tls: tls !== undefined,
    cert: tls?.certFile,
    key: tls?.keyFile,
    cacert: tls?.caFile,
    sni: tls?.serverName,
    insecure: tls?.insecure === true,
  };
  if (Object.entries(values).every(([option, value]) => first[option as keyof AccessValues] === value)) return name;
  throw new UsageError(`${name} is reached with the login and TLS of the first server, so its URL cannot have others`);
}

function locate({ SERVER: word, host = '', port = 6379, socket }: ServerValues): ServerUrl {
  if (socket !== undefined) return { name: socket, address: { socketPath: socket }, db: undefined, values: {} };
  return parseServerUrl(word ?? `${host}:${port}`);
}

function accessOf(
  { user, pass, tls, cert, key, cacert, sni, insecure }: AccessValues,
  usualPassword: string | undefined,
): Access {
  if ((cert === undefined) !== (key === undefined)) throw new UsageError('--cert and --key belong together');
  const password = pass ?? usualPassword ?? (user === undefined ? undefined : '');
  return {
    ...(tls ? { tls: { insecure, certFile: cert, keyFile: key, caFile: cacert, serverName: sni || undefined } } : {}),
    ...(password === undefined ? {} : { login: { user, password } }),
  };
}

export function isHost(word: string): boolean {
  return /^[^\s:/@?,]+$/.test(word) || isIP(word.replace(/^\[(.*)\]$/, '$1')) !== 0;
}

function parseHost(word: string): string {
  if (isHost(word)) return word;
  throw new UsageError('-h takes a host name or an IP address; give HOST:PORT or a URL without -h');
}
