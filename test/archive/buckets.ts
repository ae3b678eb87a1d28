/**
 * Places for the archives of tests: MinIO on loopback behind a proxy that makes faults, or directories where there is no `minio` on the PATH.
 * Keys and endpoints are always given, so nothing ever asks a real provider or a metadata address.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, renameSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { AwsClient } from 'aws4fetch';
import { atExit } from '../support/at-exit.ts';
import { claimPort } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

export const hasS3 = spawnSync('sh', ['-c', 'command -v minio']).status === 0;
export const testKeys = { AWS_ACCESS_KEY_ID: 'tessera-test', AWS_SECRET_ACCESS_KEY: 'secret-of-the-test-bucket' };
export const bucketName = 'backups';

/** A status to answer with, `drop`: the request never arrives, or `lose`: its answer does not. */
export type Fault = number | 'drop' | 'lose';

export interface Bucket {
  readonly url: string;
  /** The directives that lead to it. */
  readonly config: Readonly<Record<string, string>>;
  /** The same for a command. */
  readonly words: readonly string[];
  setDown(isDown: boolean): void;
}

export interface Proxy {
  readonly endpoint: string;
  readonly requests: IncomingMessage[];
  fault: (request: IncomingMessage) => Fault | undefined;
  delayMs: (request: IncomingMessage) => number;
}

let minioPort: Promise<number> | undefined;
let bucketCount = 0;

export async function makeBucket(): Promise<Bucket> {
  if (!hasS3) return makeDirectoryBucket();
  const proxy = await openProxy();
  const url = `s3://${bucketName}/archive-${++bucketCount}`;
  return {
    url, config: { 'archive-url': url, 'archive-endpoint': proxy.endpoint, 'archive-interval': '1' }, words: [url, '--archive-endpoint', proxy.endpoint],
    setDown: (isDown) => { proxy.fault = () => (isDown ? 503 : undefined); },
  };
}

export function makeDirectoryBucket(): Bucket & { readonly directory: string } {
  const volume = join(makeTempDir('bucket'), 'volume');
  const directory = join(volume, 'archive');
  const url = `file://${directory}`;
  mkdirSync(volume);
  return {
    url, directory, config: { 'archive-url': url, 'archive-interval': '1' }, words: [url],
    setDown: (isDown) => (isDown ? renameSync(volume, `${volume}.away`) : renameSync(`${volume}.away`, volume)),
  };
}

export async function openProxy(): Promise<Proxy> {
  const port = await (minioPort ??= startMinio());
  const proxy: Proxy = {
    requests: [], fault: () => undefined, delayMs: () => 0,
    endpoint: await serve((asked, answer) => {
      const fault = proxy.fault(asked);
      proxy.requests.push(asked);
      if (fault === 'drop') return void asked.socket.destroy();
      if (typeof fault === 'number') return void asked.resume().on('end', () => answer.writeHead(fault).end());
      const passed = request({ host: '127.0.0.1', port, method: asked.method, path: asked.url, headers: asked.headers }, (given) =>
        (fault === 'lose' ? given.resume().on('end', () => asked.socket.destroy()) : given.pipe(answer.writeHead(given.statusCode!, given.headers))));
      answer.on('close', () => answer.writableEnded || passed.destroy());
      passed.on('error', () => asked.socket.destroy());
      return void setTimeout(() => asked.pipe(passed), proxy.delayMs(asked));
    }),
  };
  return proxy;
}

/** Resolves with the URL of an HTTP server on loopback. */
export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  atExit(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function startMinio(): Promise<number> {
  const [port, home] = [await claimPort(), makeTempDir('minio')];
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = testKeys;
  const child = spawn('minio', ['server', '--quiet', '--address', `127.0.0.1:${port}`, join(home, 'data')], {
    stdio: 'ignore',
    env: {
      PATH: process.env['PATH'], HOME: home, MINIO_ROOT_USER: accessKeyId, MINIO_ROOT_PASSWORD: secretAccessKey, MINIO_UPDATE: 'off', MINIO_BROWSER: 'off',
      MINIO_CALLHOME_ENABLE: 'off', MINIO_CI_CD: 'on',
    },
  });
  // Servers and commands inherit the keys.
  Object.assign(process.env, testKeys);
  atExit(() => {
    child.kill('SIGKILL');
    minioPort = undefined;
    for (const name of Object.keys(testKeys)) delete process.env[name];
  });
  const client = new AwsClient({ accessKeyId, secretAccessKey, service: 's3', region: 'us-east-1', retries: 0 });
  await until('MinIO has made the bucket', () => client.fetch(`http://127.0.0.1:${port}/${bucketName}`, { method: 'PUT' }).then(({ ok }) => ok, () => false));
  return port;
}
