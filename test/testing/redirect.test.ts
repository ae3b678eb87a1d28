/** Clients of ioredis in the tests of an application, with the package as it is installed and the real runners: none reaches the application's server. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { startServer } from '../../src/testing/library.ts';
import type { TestServer } from '../../src/testing/library.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const root = new URL('../..', import.meta.url).pathname;
const manual = readFileSync(join(root, 'docs/testing.md'), 'utf8').split('\n');
const jestSetup = manual.find((line) => line.endsWith('// jest.config.js'))!;
const vitestSetup = manual.find((line) => line.endsWith('// vitest.config.mjs'))!;
const jest = ['../node_modules/jest/bin/jest.js', '--runInBand', '--transform={}', '--testTimeout=60000'];
const vitest = ['../node_modules/vitest/vitest.mjs', 'run', '--globals', '--testTimeout=60000'];
/** A runner that does not exit by itself is ended after this time. */
const runMsMax = 170_000;

let application: string;
/** The server that the application names. */
let real: TestServer;
let connectionCount: number;

beforeAll(async () => {
  application = makeTempDir('redirected');
  const modules = join(application, 'node_modules');
  // Other tests write types and compiled code there meanwhile.
  const copying = { recursive: true, filter: (path: string) => !/dist\/types|program-\w+\.js\./.test(path) };
  for (const path of ['dist', 'package.json', 'src/node-options.txt']) cpSync(join(root, path), join(modules, 'tessera-testing', path), copying);
  for (const name of ['ioredis', 'ioredis-mock', 'vitest', 'jest']) symlinkSync(join(root, 'node_modules', name), join(modules, name));
  installMailer(modules);
  cpSync(join(root, 'test/testing/redirected'), application, { recursive: true });
  real = await startServer({ unixsocket: join(application, 'redis.sock') });
  connectionCount = await countConnections();
});

afterEach(async () => {
  const before = connectionCount;
  connectionCount = await countConnections();
  if (connectionCount !== before + 1) throw new Error(`${connectionCount - before - 1} connections have reached the server of the application`);
});

afterAll(() => real.stop());

/** Installs a package that has its own copy of ioredis, as those do that pin its version. */
function installMailer(modules: string): void {
  const own = join(modules, 'mailer/node_modules');
  cpSync(realpathSync(join(root, 'node_modules/ioredis')), join(own, 'ioredis'), { recursive: true, filter: (path) => !path.endsWith('.d.ts') });
  symlinkSync(join(root, 'node_modules'), join(own, 'ioredis/built/node_modules'));
  writeFileSync(join(modules, 'mailer/index.js'), `
    const Redis = require('ioredis');
    exports.connect = (options) => new Redis(options);
    exports.connectCluster = (nodes) => new Redis.Cluster(nodes);`);
}

async function countConnections(): Promise<number> {
  return Number(/total_connections_received:(\d+)/.exec(String(await real.command('INFO', 'stats')))![1]);
}

/** Runs a program in a new folder of the application with these files. Returns its output unless it has passed without a complaint. */
function run(words: readonly string[], files: Readonly<Record<string, string>>): string {
  const cwd = join(application, expect.getState().currentTestName!.replaceAll(/\W+/g, '-'));
  mkdirSync(cwd);
  for (const [name, text] of Object.entries({ 'package.json': '{}', ...files })) writeFileSync(join(cwd, name), text);
  const env = { ...process.env, APPLICATION_PORT: String(real.port), APPLICATION_SOCKET: join(application, 'redis.sock') };
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, env, encoding: 'utf8', timeout: runMsMax, killSignal: 'SIGKILL' });
  return status === 0 && !/did not exit|\[ioredis\]|\[WARN\]/.test(stdout + stderr) ? 'passed' : `${status}\n${stdout}\n${stderr}`;
}

const clientTests = "require('../clients.cjs')(Redis);";
const allTests = `${clientTests} describe('data', () => require('../data.cjs')(Redis));`;
const moduleHead = "import { createRequire } from 'node:module'; import Redis from 'ioredis'; const require = createRequire(import.meta.url);";
const onlyPackage = `test('a package', async () => {
  expect(await mailer.connect({ host: '127.0.0.1', port: process.env.APPLICATION_PORT }).incr('mails')).toBe(1);
});`;

test('the setup file in vitest', () => {
  expect(run(vitest, {
    'vitest.config.mjs': vitestSetup, 'all.test.mjs': moduleHead + clientTests, 'package.test.mjs': `import mailer from 'mailer'; ${onlyPackage}`,
  })).toBe('passed');
});

test.runIf(isLong)('the setup file in jest, also after its modules were reset', () => {
  expect(run(jest, {
    'jest.config.js': jestSetup,
    'all.test.js': `const Redis = require('ioredis'); ${allTests}`,
    'package.test.js': `jest.resetModules(); const mailer = require('mailer'); ${onlyPackage}`,
  })).toBe('passed');
});

test('the setup file in the runner of Node', () => {
  expect(run(['--import', 'tessera-testing/ioredis/setup', '--test'], {
    'open.test.mjs': `
      import assert from 'node:assert/strict'; import { test } from 'node:test'; import Redis from 'ioredis';
      const at = { host: '127.0.0.1', port: process.env.APPLICATION_PORT };
      test('waits', async () => assert.equal(await new Redis(at).blpop('nothing', 0.05), null));
      test('duplicates do not store data again', async () => {
        const redis = new Redis({ ...at, data: { count: 1, names: new Map([['a', 'b']]) } });
        await redis.incr('count');
        assert.deepEqual([await redis.createConnectedClient().get('count'), await redis.hget('names', 'a')], ['2', 'b']);
      });
      test('data that cannot be stored fails its client', async () => {
        const redis = new Redis({ ...at, data: { log: [['2-0', ['a', 'b']], ['1-0', ['a', 'b']]] } }).on('error', () => {});
        await assert.rejects(redis.ping(), /The option data cannot be stored: XADD log: ERR The ID/);
      });`,
  })).toBe('passed');
});

test('no module stands in for ioredis, since a mock is not loaded for a package that has its own copy', () => {
  const require = createRequire(join(application, 'package.json'));
  expect(() => require.resolve('tessera-testing/ioredis')).toThrow('not defined by "exports"');
});

test('the setup module holds for the file that requires it, whose open clients leave the next files alone', () => {
  const redirected = `
    require('tessera-testing/ioredis/setup');
    const Redis = require('ioredis');
    test('takes its own job', async () => {
      const redis = new Redis({ host: '127.0.0.1', port: process.env.APPLICATION_PORT, retryStrategy: () => 0 });
      await redis.rpush('jobs', 'own');
      expect(await redis.blpop('jobs', 0.2)).toEqual(['jobs', 'own']);
      expect(await redis.blpop('jobs', 0.2)).toBe(null);
      expect(await redis.info('clients')).toContain('blocked_clients:0');
      void redis.blpop('jobs', 0);
    });
    const mailer = require('mailer');
    ${onlyPackage}`;
  const plain = `
    const Redis = require('ioredis');
    test('is not redirected', () => expect(new Redis({ port: process.env.APPLICATION_PORT, lazyConnect: true }).connector.constructor.name).toBe('StandaloneConnector'));`;
  const inOrder = `module.exports = class {
    sort(tests) { return tests.sort((a, b) => a.path.localeCompare(b.path)); }
    cacheResults() {}
  };`;
  expect(run([...jest, '--testSequencer=./in-order.js'], {
    'in-order.js': inOrder, '1.test.js': redirected, '2.test.js': redirected, '3.test.js': plain,
  })).toBe('passed');
});

test.runIf(isLong)('ioredis-mock takes the same data', () => {
  expect(run(jest, { 'data.test.js': "require('../data.cjs')(require('ioredis-mock'));" })).toBe('passed');
});
