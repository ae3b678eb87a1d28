/**
 * Runs in an application that has installed the packages (node-versions.ts). It starts a server with two shards and two io-threads by the
 * command `tessera`, or by the library of the package that it is given, and has it work on every kind of thread. It prints on which Node
 * the server ran, and fails at the first wrong answer.
 */
import { deepStrictEqual, match, ok } from 'node:assert';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { Redis } from 'ioredis';
import { claimPort } from '../support/free-port.ts';
import { until } from '../support/until.ts';

interface Running {
  readonly port: number;
  stop(): Promise<void>;
}

const directives = { shards: 2, 'io-threads': 2, appendonly: 'yes', 'enable-debug-command': 'yes' } as const;
/** More than a shard's memory has at first, so that it grows. */
const largeValue = 'large'.repeat(4_000_000);
/** Node's own copy takes values of this size. */
const mediumValue = 'medium'.repeat(150);
// With this seed both shards begin near 8 GiB, where releases of Node differ (src/base/copy-bytes.ts).
process.env['TESSERA_HEAD_START'] = '23';

const way = process.argv[2]!;
const server = await (way === 'tessera' ? startCommand() : startByLibrary(way));
if (server === undefined) {
  console.log('refused');
} else {
  const clients = Array.from({ length: 4 }, () => new Redis(server.port, '127.0.0.1', { retryStrategy: () => null }));
  await work(clients);
  console.log(await describe(clients[0]!));
  for (const client of clients) client.disconnect();
  await server.stop();
}

async function startCommand(): Promise<Running> {
  const port = await claimPort();
  const options = { ...directives, bind: '127.0.0.1', port, dir: mkdtempSync('data-') };
  const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const child = spawn('node_modules/.bin/tessera', words, { stdio: ['ignore', 'pipe', 'inherit'] });
  let log = '';
  child.stdout.on('data', (text: Buffer) => { log += text.toString(); });
  process.once('exit', (code) => {
    child.kill('SIGKILL');
    if (code !== 0) console.error(log);
  });
  // The first start may have to fetch a Node.
  await until('the server is ready', () => log.includes('Ready to accept connections') || child.exitCode !== null, 120_000);
  return {
    port,
    async stop() {
      child.kill('SIGTERM');
      deepStrictEqual(await once(child, 'exit'), [0, null]);
    },
  };
}

/** Returns undefined if the package says that this Node is too old. */
async function startByLibrary(name: string): Promise<Running | undefined> {
  const { startServer } = createRequire(resolve('package.json'))(name) as typeof import('../../src/testing/library.ts');
  try {
    return await startServer(directives);
  } catch (error) {
    match((error as Error).message, /^tessera-testing needs Node 24 or newer/);
    return undefined;
  }
}

async function work(clients: readonly Redis[]): Promise<void> {
  const [first, second] = clients as [Redis, Redis];
  const keys = Array.from({ length: 500 }, (_, index) => `key:${index}`);
  await Promise.all(clients.flatMap((client) => keys.map((key) => client.incr(key))));
  await first.set('medium', mediumValue);
  deepStrictEqual(await first.get('medium'), mediumValue);
  const popped = second.blpop('jobs', 0);
  await first.multi().set('large', largeValue).rpush('jobs', 'one').exec();
  deepStrictEqual(await popped, ['jobs', 'one']);
  deepStrictEqual(await first.eval("return cjson.encode({ redis.call('GET', KEYS[1]) })", 1, keys[0]!), '["4"]');
  for (const [name, x, y] of [['east', 1, 0], ['north', 0, 1]] as const) await first.call('VADD', 'points', 'VALUES', 2, x, y, name);
  deepStrictEqual(await first.save(), 'OK');
  deepStrictEqual(await first.call('DEBUG', 'LOADAOF'), 'OK');
  deepStrictEqual(await second.mget(keys), keys.map(() => '4'));
  ok(await second.get('large') === largeValue, 'the large value is as it was');
  deepStrictEqual(await second.call('VSIM', 'points', 'VALUES', 2, 0.1, 0.9), ['north', 'east']);
}

async function describe(client: Redis): Promise<string> {
  const info = await client.info('server');
  const field = (name: string): string => new RegExp(`^${name}:(.*)\r$`, 'm').exec(info)![1]!;
  const version = execFileSync(field('executable'), ['--version'], { encoding: 'utf8' }).trim();
  const [, threads] = await client.config('GET', 'io-threads') as [string, string];
  return `on ${version}, io-threads ${threads}, ${field('socket_driver')}`;
}
