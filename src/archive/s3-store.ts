/**
 * Keeps an archive in a bucket, with the four requests that all servers of S3 have: PUT of a signed body with its length, GET, DELETE and
 * ListObjectsV2. Each can be repeated, so nothing depends on whether one that got no answer was carried out.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { AwsV4Signer } from 'aws4fetch';
import { crypto } from '../base/lazy-modules.ts';
import { endpointForm, isEndpoint } from '../config/archive-url.ts';
import { awsOrigin, Credentials, type Environment } from './credentials.ts';
import { elementsOf, exchange, type HttpAnswer, textOf } from './http-exchange.ts';
import { ArchiveError, type Entry, isInRange, type NameRange, type Store } from './store.ts';

export interface S3Options {
  readonly bucket: string;
  readonly prefix: string;
  /** These two are '' where the environment or AWS's default decides. */
  readonly endpoint: string;
  readonly region: string;
  readonly usesInstanceMetadata: boolean;
  readonly environment: Environment;
}

const silenceMs = 20_000;
const triesMax = 4;
const firstPauseMs = 200;
/** Errors with a status of 400 that pass. */
const passingCodes = ['RequestTimeout', 'ExpiredToken', 'TokenRefreshRequired'];
const verbs: Readonly<Record<string, string>> = { PUT: 'write to', GET: 'read', DELETE: 'delete in' };

export class S3Store implements Store {
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #region: string;
  /** The bucket's URL, which ends with a slash. */
  readonly #root: string;
  readonly #credentials: Credentials;

  constructor({ bucket, prefix, environment, usesInstanceMetadata, ...given }: S3Options) {
    const region = given.region || environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || 'us-east-1';
    const endpoint = given.endpoint || environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'];
    if (endpoint && !isEndpoint(endpoint)) throw new ArchiveError(`the endpoint is not valid. ${endpointForm}`);
    // AWS's certificate does not cover a host name with the dots of a bucket.
    const origin = endpoint?.replace(/\/$/, '') || (bucket.includes('.') ? awsOrigin('s3', region) : '');
    this.#root = origin === '' ? `${awsOrigin(`${bucket}.s3`, region)}/` : `${origin}/${bucket}/`;
    this.#bucket = bucket;
    this.#prefix = prefix;
    this.#region = region;
    this.#credentials = new Credentials({ environment, region, usesInstanceMetadata });
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.#request('PUT', this.#prefix + name, bytes);
  }

  async putIfNew(name: string, bytes: Uint8Array): Promise<boolean> {
    return await this.#request('PUT', this.#prefix + name, bytes, { 'if-none-match': '*' }) !== undefined;
  }

  async get(name: string): Promise<Buffer | undefined> {
    return await this.#request('GET', this.#prefix + name);
  }

  async list(range: NameRange): Promise<Entry[]> {
    const entries: Entry[] = [];
    const prefix = this.#prefix;
    let from = range.after === undefined ? '' : `&start-after=${encodeURIComponent(prefix + range.after)}`;
    for (;;) {
      const xml = String(await this.#request('GET', `?list-type=2&max-keys=1000&prefix=${encodeURIComponent(prefix + range.prefix)}${from}`));
      if (!/<ListBucketResult[^]*<\/ListBucketResult>/.test(xml)) throw new ArchiveError(`what answers at ${this.#root} is no server of S3`);
      const page = elementsOf(xml, 'Contents').map((item) => ({
        name: textOf(item, 'Key').slice(prefix.length), bytes: Number(textOf(item, 'Size')),
        storedAtMs: Date.parse(textOf(item, 'LastModified')) || undefined,
      }));
      entries.push(...page.filter(({ name }) => isInRange(name, range)));
      const isBeyond = range.before !== undefined && page.some(({ name }) => name >= range.before!);
      if (isBeyond || textOf(xml, 'IsTruncated') !== 'true') return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
      const next = `&continuation-token=${encodeURIComponent(textOf(xml, 'NextContinuationToken'))}`;
      if (next === from) throw new ArchiveError(`${this.#root} gives the same page of a list again`);
      from = next;
    }
  }

  async remove(name: string): Promise<void> {
    await this.#request('DELETE', this.#prefix + name);
  }

  /** Resolves with the body of the answer, or with undefined if there is no such object or the condition is not met. */
  async #request(method: string, path: string, body?: Uint8Array, condition?: Record<string, string>): Promise<Buffer | undefined> {
    // A bucket with Object Lock demands a checksum beside the signature, and this is the one that all providers know.
    const checksum = body && { 'content-md5': crypto().hash('md5', body, 'base64') };
    const headers = { 'x-amz-content-sha256': crypto().hash('sha256', body ?? ''), ...checksum, ...condition };
    for (let tries = 1; ; tries++) {
      const answer = await this.#send(method, path, body, headers).catch((error: Error) => error);
      if (answer instanceof Error) {
        if (tries === triesMax) throw answer;
      } else {
        const { status } = answer;
        if (status < 300) return answer.body;
        const code = textOf(answer.body.toString(), 'Code');
        if (status === 404 && code === 'NoSuchKey' && method !== 'PUT') return undefined;
        if (status === 412 && condition !== undefined) return undefined;
        if (status === 400 || status === 403) this.#credentials.doubt();
        const passes = (status >= 500 && status !== 501) || status === 429 || status === 409 || passingCodes.includes(code);
        if (!passes || tries === triesMax) throw new ArchiveError(this.#reason(path.startsWith('?') ? 'list' : verbs[method]!, answer, code));
      }
      await delay(firstPauseMs * 2 ** (tries - 1) * (0.5 + Math.random()));
    }
  }

  async #send(method: string, path: string, body: Uint8Array | undefined, given: Record<string, string>): Promise<HttpAnswer> {
    const { url, headers } = await new AwsV4Signer({
      ...await this.#credentials.current(), method, url: this.#root + path, service: 's3', region: this.#region, headers: given,
    }).sign();
    return await exchange({ method, url, headers: Object.fromEntries(headers), body, silenceMs });
  }

  /** The server's own message is left out, since it may quote the request with its token. */
  #reason(verb: string, { status, headers, body }: HttpAnswer, code: string): string {
    const { origin } = new URL(this.#root);
    const region = String(headers['x-amz-bucket-region'] ?? textOf(body.toString(), 'Region'));
    if (code === 'NoSuchBucket') return `there is no bucket ${this.#bucket} at ${origin}`;
    if (code === 'InvalidAccessKeyId') return `${origin} does not know the access key id`;
    if (code === 'SignatureDoesNotMatch') return `${origin} does not accept the secret access key`;
    if (code === 'RequestTimeTooSkewed') return `the clock of this host is too far from that of ${origin}`;
    if (code === 'AccessDenied') return `the keys have no right to ${verb} the bucket ${this.#bucket}`;
    if (status < 500 && /^[\w-]+$/.test(region) && region !== this.#region) return `the bucket ${this.#bucket} is in the region ${region}, not in ${this.#region}`;
    return `cannot ${verb} the bucket ${this.#bucket}: ${origin} answers ${status}${/^\w{1,64}$/.test(code) ? ` ${code}` : ''}`;
  }
}
