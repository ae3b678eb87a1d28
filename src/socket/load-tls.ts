/** Turns the TLS directives into settings: reads each file once, checks the contents, and tries them in a handshake. */
import type { X509Certificate } from 'node:crypto';
import type { SecureContextOptions, SecureVersion } from 'node:tls';
import { crypto, tls } from '../base/lazy-modules.ts';
import { systemRandom } from '../base/system-random.ts';
import type { ConfigValues } from '../config/options.ts';
import { ListenError } from './listen-error.ts';
import { parseCertificates, readCaDirectory, readCaFile, readDhParams, readPem, tlsError } from './tls-files.ts';
import { busOptions, peerVerification, type TlsSettings } from './tls-settings.ts';
import { handshakeFailure } from './trial-handshake.ts';

export interface LoadedTls {
  readonly settings: TlsSettings;
  /** When the `server`, `client` and `ca` certificates expire, in milliseconds since 1970. */
  readonly expiriesMs: ReadonlyMap<string, number>;
  /** Reasons why connections would fail although OpenSSL accepts the settings, as lines for the log. */
  readonly problems: readonly string[];
  /** The one of them that says that a member would refuse its own certificate; else ''. */
  readonly refusal: string;
}

/** The input of one load, and its findings so far. */
interface Load {
  readonly values: ConfigValues;
  readonly nowMs: number;
  readonly expiriesMs: Map<string, number>;
  readonly problems: string[];
}

const [ticketKeyBytes, nodeTicketKeyBytes] = [80, 48];

/** The protocol versions from the oldest to the newest, with the options that switch them off. */
const protocols = [
  ['TLSv1', 'SSL_OP_NO_TLSv1'],
  ['TLSv1.1', 'SSL_OP_NO_TLSv1_1'],
  ['TLSv1.2', 'SSL_OP_NO_TLSv1_2'],
  ['TLSv1.3', 'SSL_OP_NO_TLSv1_3'],
] as const satisfies readonly (readonly [version: SecureVersion, switchOff: string])[];

/** Whether any port of the node speaks TLS. */
export function acceptsTls(values: ConfigValues): boolean {
  return hasTlsClients(values) || hasTlsBus(values);
}

/** Whether the node connects to others over TLS. */
export function connectsOverTls(values: ConfigValues): boolean {
  return values['tls-replication'] || values['tls-cluster'];
}

/** Rejects with ListenError if no settings can be made of the values. */
export async function loadTls(values: ConfigValues, nowMs: number): Promise<LoadedTls> {
  const load: Load = { values, nowMs, expiriesMs: new Map(), problems: [] };
  const { expiriesMs, problems } = load;
  const common = { ...protocolOptions(values), ciphers: cipherList(load), ...groupOptions(values) };
  const { server, client } = await loadIdentities(load, common);
  const ca = await loadAuthorities(load);
  const dhFile = values['tls-dh-params-file'];
  const dhparam = dhFile === '' ? 'auto' : await readDhParams(dhFile, problems);
  tryContext(`Failed to load DH params: ${dhFile}`, { ...common, dhparam });
  const ticketKeys = systemRandom(ticketKeyBytes);
  const settings: TlsSettings = {
    options: {
      ...server,
      ca,
      dhparam,
      honorCipherOrder: values['tls-prefer-server-ciphers'],
      requestCert: values['tls-auth-clients'] !== 'no',
      rejectUnauthorized: values['tls-auth-clients'] === 'yes',
      sessionTimeout: values['tls-session-cache-timeout'] || undefined,
      secureOptions: common.secureOptions! | crypto().constants.SSL_OP_NO_RENEGOTIATION,
      ticketKeys: ticketKeys.subarray(0, nodeTicketKeyBytes),
    },
    outgoing: client && { ...client, ca },
    ticketKeys,
    isCertificateOptional: values['tls-auth-clients'] === 'optional',
    userField: values['tls-auth-clients-user'],
    handshakesPerTurn: values['max-new-tls-connections-per-cycle'],
  };
  const refusal = await tryHandshakes(load, settings, common);
  if (refusal !== '') problems.push(refusal);
  return { settings, expiriesMs, problems, refusal };
}

function hasTlsClients(values: ConfigValues): boolean {
  return values['tls-port'] !== 0 || (values['tls-http'] && values['http-port'] !== 0);
}

function hasTlsBus(values: ConfigValues): boolean {
  return values['tls-cluster'] && values['cluster-enabled'];
}

function protocolOptions(values: ConfigValues): SecureContextOptions {
  const words = (values['tls-protocols'].trim() || 'TLSv1.2 TLSv1.3').toLowerCase().split(/\s+/);
  const wanted = protocols.filter(([version]) => words.includes(version.toLowerCase()));
  if (wanted.length < new Set(words).size) {
    const hint = "Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.";
    throw tlsError(`Invalid tls-protocols specified. ${hint}`);
  }
  const { constants } = crypto();
  const noTickets = values['tls-session-caching'] ? 0 : constants.SSL_OP_NO_TICKET;
  const switchedOff = protocols.filter((protocol) => !wanted.includes(protocol));
  const secureOptions = switchedOff.reduce((sum, [, switchOff]) => sum | constants[switchOff], noTickets);
  return { minVersion: wanted[0]![0], maxVersion: wanted.at(-1)![0], secureOptions };
}

/** Node takes one list for TLS 1.3 and older versions. Each directive contributes only names of its own versions. */
function cipherList({ values, problems }: Load): string {
  return (['ciphersuites', 'ciphers'] as const)
    .flatMap((kind) => {
      const text = values[`tls-${kind}`] || tls().DEFAULT_CIPHERS;
      const words = text
        .split(':')
        .map((name) => name.trim())
        .filter((name) => name !== '');
      // Node takes every name that begins with TLS_ for TLS 1.3. A comma, which OpenSSL skips, hides older IANA names.
      const marked = words.map((name) => (name.includes('_WITH_') ? `,${name}` : name));
      const names = marked.filter((name) => /^!?TLS_/.test(name) === (kind === 'ciphersuites'));
      const line = `Failed to configure ${kind}: ${text}`;
      if (names.length === 0) problems.push(line);
      else tryContext(line, { ciphers: names.join(':') });
      return names;
    })
    .join(':');
}

function groupOptions({ 'tls-groups': groups }: ConfigValues): SecureContextOptions {
  if (groups === '') return {};
  tryContext(`Failed to configure TLS groups: ${groups}`, { ecdhCurve: groups });
  return { ecdhCurve: groups };
}

/** As in Redis, the client certificate counts once its key is set too. A node without a TLS port needs no other. */
async function loadIdentities(
  load: Load,
  common: SecureContextOptions,
): Promise<{ server: SecureContextOptions; client?: SecureContextOptions }> {
  const { values, problems } = load;
  const hasClient = values['tls-client-cert-file'] !== '' && values['tls-client-key-file'] !== '';
  const isClientOnly = hasClient && !acceptsTls(values);
  const server = await loadIdentity(load, isClientOnly ? 'client' : 'server', common);
  if (!hasClient || isClientOnly) return { server, client: server };
  try {
    return { server, client: await loadIdentity(load, 'client', common) };
  } catch (error) {
    if (!(error instanceof ListenError) || hasTlsBus(values)) throw error;
    problems.push(error.lines[0]!);
    return { server };
  }
}

async function loadIdentity(
  { values, nowMs, expiriesMs, problems }: Load,
  kind: 'server' | 'client',
  common: SecureContextOptions,
): Promise<SecureContextOptions> {
  const prefix = kind === 'server' ? 'tls' : 'tls-client';
  const [certFile, keyFile] = [values[`${prefix}-cert-file`], values[`${prefix}-key-file`]];
  if (certFile === '') throw tlsError('No tls-cert-file configured!');
  if (keyFile === '') throw tlsError('No tls-key-file configured!');
  const [badCert, badKey] = [`Failed to load certificate: ${certFile}`, `Failed to load private key: ${keyFile}`];
  const cert = await readPem('certificate', certFile);
  const key = await readPem('private key', keyFile);
  const passphrase = values[`${prefix}-key-file-pass`];
  // Node would take an empty string for an option that is not given.
  tryContext(badCert, { ...common, cert: [cert] });
  tryContext(badKey, { ...common, cert, key: [key], passphrase });
  // OpenSSL compares a key only with a certificate of the same type.
  if (!new (crypto().X509Certificate)(cert).checkPrivateKey(crypto().createPrivateKey({ key, passphrase }))) {
    problems.push(`${badKey}: it is not the key of ${certFile}`);
  }
  const chain = [...parseCertificates(cert, badCert, problems).values()];
  for (const [index, { validFrom, validTo }] of chain.entries()) {
    const name = `Certificate ${index + 1} in ${certFile}`;
    if (Date.parse(validTo) <= nowMs) problems.push(`${name} expired on ${validTo}`);
    else if (Date.parse(validFrom) > nowMs) problems.push(`${name} is not valid before ${validFrom}`);
  }
  expiriesMs.set(kind, Math.min(...chain.map(expiryMs)));
  return { ...common, cert, key, passphrase };
}

async function loadAuthorities({ values, nowMs, expiriesMs, problems }: Load): Promise<string[]> {
  const { 'tls-ca-cert-file': file, 'tls-ca-cert-dir': directory } = values;
  const verifiesIncoming = hasTlsBus(values) || (hasTlsClients(values) && values['tls-auth-clients'] !== 'no');
  const isNeeded = verifiesIncoming || connectsOverTls(values);
  if (file === '' && directory === '') {
    const line =
      'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or ' +
      'tls-auth-clients are enabled!';
    if (verifiesIncoming) throw tlsError(line);
    if (isNeeded) problems.push(line);
    return [];
  }
  const inFile = file === '' ? [] : [...(await readCaFile(file, problems))];
  const all = new Map([...inFile, ...(directory === '' ? [] : await readCaDirectory(directory, problems))]);
  // A list of authorities may keep expired ones.
  if (inFile.length > 0) expiriesMs.set('ca', Math.max(...inFile.map(([, certificate]) => expiryMs(certificate))));
  if (isNeeded && ![...all.values()].some((ca) => Date.parse(ca.validFrom) <= nowMs && nowMs < expiryMs(ca))) {
    problems.push(`No CA certificate in ${[file, directory].filter(Boolean).join(' or ')} is valid now`);
  }
  return [...all.keys()];
}

/**
 * Clients may trust other authorities than the node does, so the trial client accepts any certificate. Members of a
 * group or cluster connect to each other in both directions, so a member also has to accept itself.
 * Resolves with the reason why it does not, or with ''.
 */
async function tryHandshakes(load: Load, settings: TlsSettings, common: SecureContextOptions): Promise<string> {
  const { values, problems } = load;
  const { options, outgoing } = settings;
  if (!acceptsTls(values)) return '';
  const anyClient = { ...common, ca: [], rejectUnauthorized: false };
  const failure = await handshakeFailure({ ...options, ca: [], requestCert: false }, anyClient);
  if (failure !== undefined) problems.push(`A trial TLS handshake with a client failed: ${failure}`);
  const isMember = hasTlsBus(values) || (values['tls-replication'] && values.group.length > 0);
  if (failure !== undefined || !isMember || outgoing === undefined) return '';
  const incoming = hasTlsBus(values) ? busOptions(settings) : options;
  const refusal = await handshakeFailure(incoming, { ...outgoing, ...peerVerification });
  if (refusal === undefined) return '';
  // Node adds advice about its own options behind a semicolon.
  const advice = 'Check tls-cert-file against tls-ca-cert-file';
  return `A trial TLS handshake between members failed: ${refusal.split(';')[0]}. ${advice}`;
}

function expiryMs({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

function tryContext(line: string, options: SecureContextOptions): void {
  try {
    // Without `ca`, Node would load its built-in authorities.
    tls().createSecureContext({ ...options, ca: [] });
  } catch (error) {
    throw tlsError(`${line}: ${(error as Error).message}`, error);
  }
}
