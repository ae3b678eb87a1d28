/** The requests to a real server of S3, through faults, and the sources of keys, which are mocks. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { Catalog } from '../../src/archive/catalog.ts';
import { Credentials, type Environment } from '../../src/archive/credentials.ts';
import type { TermHeader } from '../../src/archive/objects.ts';
import { vaultOn } from '../../src/archive/open-vault.ts';
import { type S3Options, S3Store } from '../../src/archive/s3-store.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { bucketName, type Fault, hasS3, openProxy, serve, testKeys } from './buckets.ts';

const storeAt = (endpoint: string, changes: Partial<S3Options> = {}): S3Store =>
  new S3Store({ bucket: bucketName, prefix: 'a=1/b/', endpoint, region: '', usesInstanceMetadata: false, environment: testKeys, ...changes });

describe.runIf(hasS3)('a real server', () => {
  test('takes signed bodies with a length through passing faults', async () => {
    const proxy = await openProxy();
    const store = storeAt(proxy.endpoint);
    const faults: (Fault | undefined)[] = [503, 'lose', undefined, 429, 'drop', undefined, 409];
    proxy.fault = () => faults.shift();
    await store.put('x/one', Buffer.from('body'));
    expect(String(await store.get('x/one'))).toBe('body');
    await store.remove('x/one');
    expect([await store.get('x/one'), faults]).toEqual([undefined, []]);
    expect(proxy.requests[0]!.headers).toMatchObject({ 'content-length': '4', 'x-amz-content-sha256': expect.stringMatching(/^[\da-f]{64}$/) });
  });

  test('gives a count to one term only, also if the answer to its claim is lost', async () => {
    const proxy = await openProxy();
    const catalog = new Catalog(vaultOn(storeAt(proxy.endpoint, { prefix: 'claims/' }), undefined));
    const begin = (term: string): Promise<boolean> => catalog.beginTerm(term, { server: term } as TermHeader, true);
    const faults: (Fault | undefined)[] = ['lose', undefined, undefined, undefined, undefined, 403];
    proxy.fault = () => faults.shift();
    expect(await begin('main-00000001-aaaaaaaa')).toBe(true);
    await expect(begin('main-00000002-bbbbbbbb')).rejects.toThrow('answers 403');
    expect(await begin('main-00000002-cccccccc')).toBe(false);
    expect((await catalog.line('main')).terms.map(({ server }) => server)).toEqual(['main-00000001-aaaaaaaa', 'main-00000002-bbbbbbbb']);
  });

  test('has a wrong bucket or key said at once', async () => {
    const { endpoint, requests } = await openProxy();
    const list = (changes: Partial<S3Options>) => storeAt(endpoint, changes).list({ prefix: 'x/' });
    await expect(list({ bucket: 'other' })).rejects.toThrow(`there is no bucket other at ${endpoint}`);
    await expect(list({ environment: { ...testKeys, AWS_ACCESS_KEY_ID: 'nobody' } })).rejects.toThrow('does not know the access key id');
    await expect(list({ environment: { ...testKeys, AWS_SECRET_ACCESS_KEY: 'wrong' } })).rejects.toThrow('does not accept the secret access key');
    expect(requests).toHaveLength(3);
  });

  test.runIf(isLong)('lists in pages', async () => {
    const store = storeAt((await openProxy()).endpoint);
    const names = Array.from({ length: 1100 }, (_, i) => `many/${String(i).padStart(4, '0')}`);
    for (let at = 0; at < names.length; at += 50) await Promise.all(names.slice(at, at + 50).map((name) => store.put(name, Buffer.alloc(1))));
    expect((await store.list({ prefix: 'many/', after: names[9]!, before: names[1090]! })).map(({ name }) => name)).toEqual(names.slice(10, 1090));
  });
});

test.each([
  [403, '<Error><Code>AccessDenied</Code></Error>', 'the keys have no right to list the bucket backups'],
  [301, '<Error><Code>PermanentRedirect</Code><Region>eu-west-1</Region></Error>', 'the bucket backups is in the region eu-west-1, not in us-east-1'],
  [400, '<Error><Code>InvalidToken</Code><Message>the token</Message></Error>', /answers 400 InvalidToken$/],
  [200, '<html>Welcome</html>', 'is no server of S3'],
])('the answer %i %s is explained', async (status, body, reason) => {
  await expect(storeAt(await serve((_, answer) => answer.writeHead(status).end(body))).list({ prefix: 'x/' })).rejects.toThrow(reason);
});

test('an upload has the checksum that Object Lock demands, and goes to the path of the endpoint', async () => {
  const seen: unknown[] = [];
  const origin = await serve((request, answer) => {
    seen.push([request.url, request.headers['content-md5']]);
    request.resume().on('end', () => answer.end());
  });
  await storeAt(`${origin}/storage/v1/s3`, { prefix: '' }).put('x/one', Buffer.from('abc'));
  const environment = { ...testKeys, AWS_ENDPOINT_URL: `${origin}/s3/` };
  await storeAt('', { prefix: '', environment }).putIfNew('x/two', Buffer.from('abc'));
  expect(seen).toEqual([['/storage/v1/s3/backups/x/one', 'kAFQmDzST7DWlj99KOF/cg=='], ['/s3/backups/x/two', 'kAFQmDzST7DWlj99KOF/cg==']]);
  expect(() => storeAt(`${origin}/s3?a=1`)).toThrow('the endpoint is not valid');
});

const credentialsOf = (environment: Environment, usesInstanceMetadata = false): Credentials => new Credentials({ environment, region: 'test', usesInstanceMetadata });
const jsonKeys = (id: string, forMs: number): string =>
  JSON.stringify({ AccessKeyId: id, SecretAccessKey: 'secret', Token: 'token', Expiration: new Date(Date.now() + forMs).toISOString() });

function fileWith(content: string): string {
  const path = join(makeTempDir('keys'), 'file');
  writeFileSync(path, content);
  return path;
}

describe('keys', () => {
  test('come from the variables before the profile in a file', async () => {
    const files = { AWS_PROFILE: 'b', AWS_SHARED_CREDENTIALS_FILE: fileWith('[b]\r\naws_access_key_id = B\r\naws_secret_access_key=s\r\n[c]\naws_access_key_id = C\n') };
    expect(await credentialsOf(files).current()).toMatchObject({ accessKeyId: 'B', secretAccessKey: 's' });
    expect(await credentialsOf({ ...files, ...testKeys }).current()).toMatchObject({ accessKeyId: testKeys.AWS_ACCESS_KEY_ID });
  });

  test('are exchanged for a web identity token', async () => {
    const url = await serve((request, answer) => void text(request).then((form) => answer.end(`<Credentials><AccessKeyId>${new URLSearchParams(form).get('WebIdentityToken')}</AccessKeyId>
      <SecretAccessKey>a&amp;b</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>`)));
    const credentials = credentialsOf({ AWS_ENDPOINT_URL_STS: url, AWS_ROLE_ARN: 'role', AWS_WEB_IDENTITY_TOKEN_FILE: fileWith('jwt\n') });
    expect(await credentials.current()).toEqual({ accessKeyId: 'jwt', secretAccessKey: 'a&b', sessionToken: 't', expiresAtMs: Date.UTC(2100, 0) });
  });

  test('of a container are renewed before they expire, and kept while that fails', async () => {
    let count = 0;
    const url = await serve(({ headers }, answer) => (++count === 3 ? answer.writeHead(500).end() : answer.end(jsonKeys(`${headers.authorization}${count}`, count === 1 ? 400 : 3_600_000))));
    const credentials = credentialsOf({ AWS_CONTAINER_CREDENTIALS_FULL_URI: url, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: fileWith('pod') });
    await until('they are renewed', async () => {
      const [askedAtMs, { accessKeyId, expiresAtMs }] = [Date.now(), await credentials.current()];
      expect(expiresAtMs - askedAtMs).toBeGreaterThan(150);
      return accessKeyId === 'pod2';
    });
    credentials.doubt();
    expect([(await credentials.current()).accessKeyId, count]).toEqual(['pod2', 3]);
  });

  test('come from instance metadata only if that is wanted', async () => {
    const paths: string[] = [];
    const environment = {
      AWS_EC2_METADATA_SERVICE_ENDPOINT: await serve(({ url, method, headers }, answer) => {
        paths.push(url!);
        answer.end(method === 'PUT' ? 'ticket' : url!.endsWith('/role') ? jsonKeys(String(headers['x-aws-ec2-metadata-token']), 60_000) : 'role');
      }),
    };
    await expect(credentialsOf(environment).current()).rejects.toThrow('there are no keys for the bucket');
    expect(paths).toEqual([]);
    expect(await credentialsOf(environment, true).current()).toMatchObject({ accessKeyId: 'ticket' });
  });
});
