/** The package tessera-testing: that it is small, and takes the place of a mock in the tests of an application. */
import { spawn, spawnSync } from 'node:child_process';
import { once as first } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { brokenLinks } from '../docs/broken-links.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { patienceMs } from '../support/until.ts';
import { directives, useServerParts, withoutPackages } from './late-parts.ts';

const root = new URL('../..', import.meta.url).pathname;
/** The runners allow a test five seconds, which is too little on a busy machine. */
const patience = '--testTimeout=60000';
const megabyte = 1024 * 1024;

let application: string;
/** The servers of a run have their files here. */
let temporary: string;

function run(words: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8', env: { ...process.env, TMPDIR: temporary } });
  return status === 0 ? 'passed' : `${stdout}\n${stderr}`;
}

beforeAll(() => {
  const outcome = run(['build.ts', '--testing'], root);
  if (outcome !== 'passed') throw new Error(outcome);
  application = makeTempDir('shop');
  temporary = makeTempDir('runs');
  const modules = join(application, 'node_modules');
  cpSync(join(root, 'dist-testing'), join(modules, 'tessera-testing'), { recursive: true });
  for (const name of ['ioredis', 'ioredis-mock', 'vitest', 'jest']) symlinkSync(join(root, 'node_modules', name), join(modules, name));
  cpSync(join(root, 'test/testing/shop'), application, { recursive: true });
  writeFileSync(join(application, 'package.json'), '{ "private": true, "type": "module" }');
});

function sizeOf(path: string): number {
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .reduce((sum, entry) => sum + (entry.isFile() ? statSync(join(entry.parentPath, entry.name)).size : 0), 0);
}

it('links to no file that it lacks', () => {
  expect(brokenLinks(join(root, 'dist-testing'))).toEqual([]);
});

it('is small, needs no other package, and runs nothing when it is installed', () => {
  expect(sizeOf(join(root, 'dist-testing'))).toBeLessThan(15 * megabyte);
  const manifest = JSON.parse(readFileSync(join(root, 'dist-testing/package.json'), 'utf8')) as object;
  expect(Object.keys(manifest).filter((key) => /dependencies|scripts/i.test(key))).toEqual([]);
});

it.runIf(isLong)('has all that a server does in its two programs, and keeps what V8 has compiled of them', () => {
  writeFileSync(join(application, 'all.js'), `
    import { deepStrictEqual } from 'node:assert';
    import { startCluster, startServer } from 'tessera-testing';
    const server = await startServer({ 'notify-keyspace-events': 'KEA' });
    deepStrictEqual(await server.command('EVAL', "return redis.call('INCR', KEYS[1])", '1', 'count'), 1);
    deepStrictEqual(await (await fetch(server.httpUrl + '/get/count', { headers: { authorization: 'Bearer ' + server.httpToken } })).json(), { result: '1' });
    await server.stop();
    const cluster = await startCluster({ primaries: 1, replicas: 1, shards: 2 });
    await cluster.nodes[0].command('SET', 'a', '1');
    await cluster.failOver(cluster.nodes[1]);
    deepStrictEqual(await cluster.nodes[1].command('GET', 'a'), '1');
    await cluster.stop();`);
  expect(run(['all.js'], application)).toBe('passed');
  const shared = join(application, 'node_modules/tessera-testing/dist/src/shared');
  const kept = readdirSync(shared).filter((name) => /^program-\w+\.js\./.test(name));
  expect(kept).toHaveLength(2);
  // A server that can use it does not write it anew.
  const timesMs = () => kept.map((name) => statSync(join(shared, name)).mtimeMs);
  const before = timesMs();
  const once = "import { startServer } from 'tessera-testing'; await (await startServer()).stop();";
  expect(run(['--input-type=module', '--eval', once], application)).toBe('passed');
  expect(timesMs()).toEqual(before);
});

it('has every part that a server loads late', async () => {
  const script = `
    import { startServer } from 'tessera-testing';
    const server = await startServer(${JSON.stringify(directives)});
    process.send([server.port, server.httpPort]);
    process.once('disconnect', () => server.stop());`;
  const env = { ...process.env, TMPDIR: temporary, ...withoutPackages };
  const child = spawn(process.execPath, ['--input-type=module', '--eval', script], { cwd: application, env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const exited = first(child, 'exit');
  onTestFinished(async () => {
    if (child.connected) child.disconnect();
    await exited;
  });
  const [[port, httpPort]] = await first(child, 'message') as [[number, number]];
  expect(await useServerParts(port, httpPort)).toEqual([]);
});

it.runIf(isLong).each([
  "alias: { ioredis: 'ioredis-mock' }", "setupFiles: ['tessera-testing/ioredis/setup']",
])('an application has the same tests with %s', (setting) => {
  writeFileSync(join(application, 'vitest.config.js'), `export default { test: { ${setting} } };`);
  expect(run(['node_modules/vitest/vitest.mjs', 'run', patience], application)).toBe('passed');
});

function leftFiles(): string[] {
  return readdirSync(temporary, { recursive: true, encoding: 'utf8' }).filter((path) => path.startsWith('tessera-'));
}

it.runIf(isLong).each(['vitest', 'jest'])('each file of %s begins with a clean server, and none is left after the run', async (runner) => {
  const folder = join(application, runner);
  mkdirSync(folder);
  const test = `
    test('begins clean', async () => {
      const server = await sharedServer();
      expect(process.env.REDIS_URL).toBe(server.url);
      expect(await server.command('DBSIZE')).toBe(0);
      expect(Math.abs(Number((await server.command('TIME'))[0]) - Date.now() / 1000)).toBeLessThan(60);
      await server.command('SET', 'session', 'x', 'EX', '3600');
      if (isMoving) await server.advanceTime({ hours: 1 });
      expect(await server.command('GET', 'session')).toBe(isMoving ? null : 'x');
    });`;
  for (const [index, isMoving] of [true, false, true, ...longOnly(false)].entries()) {
    const head = runner === 'jest' ? "const { sharedServer } = require('tessera-testing');" : "import { expect, test } from 'vitest'; import { sharedServer } from 'tessera-testing';";
    writeFileSync(join(folder, `${index}.test.${runner === 'jest' ? 'cjs' : 'js'}`), `${head}\nconst isMoving = ${isMoving};${test}`);
  }
  writeFileSync(join(folder, 'vitest.config.js'), "export default { test: { setupFiles: ['tessera-testing/vitest'], maxWorkers: 2 } };");
  writeFileSync(join(folder, 'jest.config.cjs'), "module.exports = { setupFiles: ['tessera-testing/jest'], testMatch: ['**/*.test.cjs'], maxWorkers: 2 };");
  const command = runner === 'jest' ? ['../node_modules/jest/bin/jest.js', patience] : ['../node_modules/vitest/vitest.mjs', 'run', patience];
  expect(run(command, folder)).toBe('passed');
  await expect.poll(leftFiles, { timeout: patienceMs }).toEqual([]);
});
