/**
 * Finds the keys for a bucket where AWS's own tools do: in variables, through a web identity token, in the shared files, at a container's
 * endpoint and, only if that is wanted, in an instance's metadata. No error has a secret in its text.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText } from '../base/text-file.ts';
import { systemReason } from '../config/system-reason.ts';
import { exchange, type HttpRequest, textOf } from './http-exchange.ts';
import { ArchiveError } from './store.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
  /** Infinity if they do not expire. */
  readonly expiresAtMs: number;
}

export interface CredentialOptions {
  readonly environment: Environment;
  readonly region: string;
  readonly usesInstanceMetadata: boolean;
}

const silenceMs = 5000;
/** Keys are renewed this long before they expire, or after half of their time if that is later. */
const earlyMs = 300_000;
/** Keys that name no end are looked up again after this time, since their file may have been replaced. */
const lookAgainMs = 60_000;
const retryMs = 5000;

export class Credentials {
  readonly #options: CredentialOptions;
  #keys: Keys | undefined;
  #renewAtMs = 0;
  #renewing: Promise<Keys> | undefined;

  constructor(options: CredentialOptions) {
    this.#options = options;
  }

  /** Throws ArchiveError. */
  async current(): Promise<Keys> {
    if (this.#keys !== undefined && Date.now() < this.#renewAtMs) return this.#keys;
    return await (this.#renewing ??= this.#renew().finally(() => { this.#renewing = undefined; }));
  }

  /** Has the keys looked up again, since they were refused. */
  doubt(): void {
    this.#renewAtMs = 0;
  }

  async #renew(): Promise<Keys> {
    try {
      this.#keys = await findKeys(this.#options);
      const leftMs = this.#keys.expiresAtMs - Date.now();
      this.#renewAtMs = Date.now() + (leftMs === Infinity ? lookAgainMs : Math.max(leftMs / 2, leftMs - earlyMs));
    } catch (error) {
      if (this.#keys === undefined || this.#keys.expiresAtMs <= Date.now()) throw error;
      this.#renewAtMs = Math.min(Date.now() + retryMs, this.#keys.expiresAtMs);
    }
    return this.#keys;
  }
}

async function findKeys({ environment, region, usesInstanceMetadata }: CredentialOptions): Promise<Keys> {
  const keys = keysOf(environment['AWS_ACCESS_KEY_ID'], environment['AWS_SECRET_ACCESS_KEY'], environment['AWS_SESSION_TOKEN'])
    ?? await fromWebIdentity(environment, region) ?? fromFiles(environment) ?? await fromContainer(environment)
    ?? (usesInstanceMetadata ? await fromInstance(environment) : undefined);
  if (keys !== undefined) return keys;
  throw new ArchiveError('there are no keys for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them into ~/.aws/credentials');
}

function keysOf(accessKeyId = '', secretAccessKey = '', sessionToken = '', expiration = ''): Keys | undefined {
  if (accessKeyId === '' || secretAccessKey === '') return undefined;
  // A header that is refused for its characters would be quoted in the error.
  if (/[^!-~]/.test(`${accessKeyId}${sessionToken}`.trim())) throw new ArchiveError('the access key id or the session token has spaces or control characters');
  return { accessKeyId: accessKeyId.trim(), secretAccessKey: secretAccessKey.trim(), sessionToken: sessionToken.trim(), expiresAtMs: Date.parse(expiration) || Infinity };
}

async function fromWebIdentity(environment: Environment, region: string): Promise<Keys | undefined> {
  const { AWS_WEB_IDENTITY_TOKEN_FILE: path, AWS_ROLE_ARN: role, AWS_ROLE_SESSION_NAME: session } = environment;
  if (!path || !role) return undefined;
  const url = environment['AWS_ENDPOINT_URL_STS'] || environment['AWS_ENDPOINT_URL'] || awsOrigin('sts', region);
  const form = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity', Version: '2011-06-15', RoleArn: role, RoleSessionName: session || 'tessera', WebIdentityToken: readText(path),
  });
  const xml = await ask(url, { method: 'POST', headers: { 'content-type': 'application/x-www-form-urlencoded' }, body: Buffer.from(form.toString()) });
  return keysOf(textOf(xml, 'AccessKeyId'), textOf(xml, 'SecretAccessKey'), textOf(xml, 'SessionToken'), textOf(xml, 'Expiration')) ?? noKeysFrom(url);
}

function fromFiles(environment: Environment): Keys | undefined {
  const profile = environment['AWS_PROFILE'] || 'default';
  const usual = (name: string): string => (environment['HOME'] ? join(environment['HOME'], '.aws', name) : '');
  return fromSection(environment['AWS_SHARED_CREDENTIALS_FILE'] || usual('credentials'), profile)
    ?? fromSection(environment['AWS_CONFIG_FILE'] || usual('config'), profile === 'default' ? profile : `profile ${profile}`);
}

function fromSection(path: string, wanted: string): Keys | undefined {
  if (!existsSync(path)) return undefined;
  const values = new Map<string, string>();
  let section = '';
  for (const line of readText(path).split(/[\r\n]/)) {
    section = /^\s*\[(.*)\]/.exec(line)?.[1]!.trim() ?? section;
    const [, name, value] = /^\s*(\w+)\s*=\s*(\S*)/.exec(line) ?? [];
    if (name !== undefined && section === wanted) values.set(name.toLowerCase(), value!);
  }
  return keysOf(values.get('aws_access_key_id'), values.get('aws_secret_access_key'), values.get('aws_session_token'));
}

async function fromContainer(environment: Environment): Promise<Keys | undefined> {
  const { AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: path, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenPath } = environment;
  const url = path ? `http://169.254.170.2${path}` : environment['AWS_CONTAINER_CREDENTIALS_FULL_URI'];
  if (!url) return undefined;
  const token = tokenPath ? readText(tokenPath) : environment['AWS_CONTAINER_AUTHORIZATION_TOKEN'];
  return keysInJson(await ask(url, { method: 'GET', headers: token ? { authorization: token } : {} })) ?? noKeysFrom(url);
}

async function fromInstance(environment: Environment): Promise<Keys> {
  const origin = (environment['AWS_EC2_METADATA_SERVICE_ENDPOINT'] || 'http://169.254.169.254').replace(/\/$/, '');
  const token = await ask(`${origin}/latest/api/token`, { method: 'PUT', headers: { 'x-aws-ec2-metadata-token-ttl-seconds': '60' } });
  const read = (role: string): Promise<string> =>
    ask(`${origin}/latest/meta-data/iam/security-credentials/${role}`, { method: 'GET', headers: { 'x-aws-ec2-metadata-token': token } });
  return keysInJson(await read((await read('')).split('\n')[0]!)) ?? noKeysFrom(origin);
}

export function awsOrigin(host: string, region: string): string {
  return `https://${host}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
}

async function ask(address: string, request: Omit<HttpRequest, 'url' | 'silenceMs'>): Promise<string> {
  if (!/^https?:/.test(address) || !URL.canParse(address)) throw new ArchiveError('the variable that names the source of keys has no URL');
  const url = new URL(address);
  const { status, body } = await exchange({ ...request, url, silenceMs });
  if (status !== 200) throw new ArchiveError(`${url.origin} gives no keys (${`${status} ${textOf(body.toString(), 'Code')}`.trim()})`);
  return body.toString().trim();
}

function keysInJson(text: string): Keys | undefined {
  try {
    const fields = JSON.parse(text) as Record<string, string | undefined>;
    return keysOf(fields['AccessKeyId'], fields['SecretAccessKey'], fields['Token'], fields['Expiration']);
  } catch {
    return undefined;
  }
}

function noKeysFrom(url: string): never {
  throw new ArchiveError(`the answer of ${new URL(url).origin} has no keys`);
}

function readText(path: string): string {
  try {
    return decodeText(readFileSync(path)).text.trim();
  } catch (error) {
    throw new ArchiveError(`cannot read ${path}: ${systemReason(error)}`, { cause: error });
  }
}
