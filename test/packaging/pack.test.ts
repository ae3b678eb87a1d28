/** The published package: what is in it, and that it runs where there is no source tree. */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { brokenLinks } from '../docs/broken-links.ts';
import { claimPort, claimPortRow } from '../support/free-port.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { builtParts, directives, optionsOf, useCommandParts, usedParts, useServerParts, withoutPackages } from './late-parts.ts';

const root = new URL('../..', import.meta.url).pathname;
const { version, main, types, dependencies } = manifest;

let application: string;
let command: string;

function run(program: string, ...words: string[]): string {
  const { status, stdout, stderr } = spawnSync(program, words, { cwd: root, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${words.join(' ')} ended with ${status}\n${stdout}\n${stderr}`);
  return stdout;
}

/** Packs, and lays the package out as npm does. It has to do without its dependencies, which only the sources need. */
beforeAll(() => {
  application = makeTempDir('package');
  const modules = join(application, 'node_modules');
  mkdirSync(join(modules, 'tessera-server'), { recursive: true });
  run('npm', 'pack', '--pack-destination', application);
  run('tar', '-xzf', join(application, `tessera-server-${version}.tgz`), '-C', join(modules, 'tessera-server'), '--strip-components=1');
  symlinkSync(process.execPath, join(modules, 'tessera-server/runtime/node'));
  command = join(modules, 'tessera-server/src/tessera.cjs');
}, 180_000);

describe('the packed package', () => {
  it('holds the built program, the launcher and the manuals, and nothing else', () => {
    const files = readdirSync(join(application, 'node_modules/tessera-server'), { recursive: true, encoding: 'utf8' });
    expect(files).toEqual(expect.arrayContaining([
      'package.json', 'LICENSE', 'README.md', 'docs/architecture.md', 'cluster.conf', 'src/launch.sh', 'src/find-node.sh', 'src/fetch-node.sh',
      'runtime/package.json', 'runtime/package-lock.json', main.slice(2), types.slice(2), 'CHANGELOG.md',
      'dist/src/main.js', 'dist/workers/shard.js', 'dist/workers/log.js', 'dist/testing/library.js', 'dist/testing/library.cjs', 'dist/types/testing/library.d.ts',
    ]));
    const strangers = files.filter((file) => /(?<!\.d)\.ts$|\.tgz$|^test\b|^bench\/(?!results)/.test(file));
    expect(strangers).toEqual([]);
  });

  it('has every file that its pages link to', () => {
    expect(brokenLinks(join(application, 'node_modules/tessera-server'))).toEqual([]);
  });

  it('has the licences of the libraries in its bundles', () => {
    const text = readFileSync(join(application, 'node_modules/tessera-server/dist/THIRD-PARTY-LICENSES.txt'), 'utf8');
    expect(Array.from(text.matchAll(/^== (\S+) /gm), ([, name]) => name)).toEqual(expect.arrayContaining([...Object.keys(dependencies), 'sonic-boom']));
    expect(text).toContain(readFileSync(join(root, 'node_modules/re2js/LICENSE'), 'utf8').trim());
  });

  it('tells its version and its usage', () => {
    expect(run(command, '--version')).toMatch(new RegExp(`^Tessera server v=${version} sha=(?!unbuilt)[\\w.-]+ node=v\\d+\\.\\d+\\.\\d+ bits=64\n$`));
    expect(run(command, '--help')).toContain('Usage: tessera [/path/to/cluster.conf]');
  });

  it('accepts the manual it ships as a configuration', () => {
    const { status, stderr } = spawnSync(command, [join(application, 'node_modules/tessera-server/cluster.conf'), '--port', 'x'], { encoding: 'utf8' });
    expect(status).toBe(1);
    expect(stderr).toContain(`>>> 'port "x"'\nargument couldn't be parsed into an integer\n`);
  });

  it.runIf(isLong)('makes a cluster, shows it and stops it', async () => {
    const dir = join(makeTempDir('packed-cluster'), 'cluster');
    const port = await claimPortRow(1);
    expect(run(command, 'cluster', 'create', '--dir', dir, '--nodes', '1', '--base-port', String(port))).toContain(`127.0.0.1:${port}  0-16383`);
    expect(run(command, 'cluster', 'status', `127.0.0.1:${port}`)).toContain('Cluster ok · all 16384 slots · 1 primary');
    expect(run(command, 'cluster', 'stop', '--dir', dir)).toBe(`  127.0.0.1:${port}  stopped\n`);
  });

  it('is tested with every part that the build loads late', () => {
    expect(usedParts).toEqual(builtParts());
  });

  it('serves with all these parts, and stops in order, after another version was copied over it', async () => {
    const [port, httpPort, dir, copy] = [await claimPort(), await claimPort(), makeTempDir('packed-data'), makeTempDir('upgraded')];
    cpSync(join(application, 'node_modules/tessera-server'), copy, { recursive: true });
    const [ownCommand, environment] = [join(copy, 'src/tessera.cjs'), withoutPackages];
    const args = optionsOf({ ...directives, port, 'http-port': httpPort, bind: '127.0.0.1' });
    const server = await new Server({ command: ownCommand, args, environment, address: { host: '127.0.0.1', port }, dir }).ready();
    expect(useCommandParts(ownCommand, copy, port)).toEqual([]);
    for (const path of globSync(`${copy}/dist/**/*.{js,cjs,html}`)) writeFileSync(path, 'throw new Error("another version");');
    for (const path of globSync(`${copy}/dist/*.archive`)) rmSync(path);
    expect(await useServerParts(port, httpPort)).toEqual([]);
    await server.stop();
  });
});

describe('the examples of docs/testing.md', () => {
  const pages = ['testing.md', 'internals/tools.md'].map((page) => readFileSync(join(root, 'docs', page), 'utf8'));
  const examples = [...pages.join('').matchAll(/```js\n\/\/ (\S+)\n(.*?)```/gs)];
  /** The search path without the Node that this tree brings, so that `node` is the user's own. */
  const PATH = process.env['PATH']!.split(':').filter((folder) => !folder.includes('node_modules')).join(':');

  const outcome = (program: string, ...words: readonly string[]): string => {
    const { status, stdout, stderr } = spawnSync(program, words, { cwd: application, encoding: 'utf8', env: { ...process.env, PATH, NODE_OPTIONS: '' } });
    return status === 0 ? 'passed' : `${stdout}\n${stderr}`;
  };

  beforeAll(() => {
    for (const name of ['ioredis', 'vitest', 'jest', 'typescript', '@types']) symlinkSync(join(root, 'node_modules', name), join(application, 'node_modules', name));
    writeFileSync(join(application, 'package.json'), '{ "private": true }');
    for (const [, name, text] of examples) writeFileSync(join(application, name!), text!.replace('tessera-testing', 'tessera-server'));
  });

  it.each(['node', ...longOnly(process.execPath)])('run in the test runner of %s', (node) => {
    expect(outcome(node, '--test', 'limits.test.mjs', ...longOnly('cluster.test.mjs', ...(node === 'node' ? ['group.test.mjs'] : [])))).toBe('passed');
  });

  it.runIf(isLong)('run in vitest and jest', () => {
    // Beside the other files of the long run, a start may take longer than these runners wait by default.
    const timeout = '--testTimeout=60000';
    const words = ['run', timeout, '--hookTimeout=60000', 'session.test.js'];
    expect(outcome(process.execPath, 'node_modules/vitest/vitest.mjs', ...words)).toBe('passed');
    const jest = 'node_modules/jest/bin/jest.js';
    expect(outcome('node', jest, timeout, '--testMatch', '**/queue.test.cjs')).toBe('passed');
    expect(examples.map(([, name]) => name)).toEqual(['session.test.js', 'group.test.mjs', 'cluster.test.mjs', 'limits.test.mjs', 'queue.test.cjs']);
  });

  it('have types that know the directives and their values', () => {
    writeFileSync(join(application, 'types.mts'), `
import { startCluster, startGroup, startServer } from 'tessera-server';
const server = await startServer({ maxmemory: '1mb', appendfsync: 'always', appendonly: true, databases: 2, save: '' });
await server.advanceTime({ hours: 1 });
const cluster = await startCluster({ primaries: 3, 'cluster-node-timeout': server.port });
await cluster.nodes[0]!.kill();
await cluster.cut(cluster.nodes[1]!, cluster.nodes);
await cluster.heal();
const group = await startGroup({ members: 5, witness: true, 'group-timeout': 300 });
await group.cut(await group.primary());
// @ts-expect-error: there is no such policy.
await startServer({ appendfsync: 'sometimes' });
// @ts-expect-error: there is no such directive.
await startServer({ nosuch: 1 });
`);
    writeFileSync(join(application, 'types.cts'), `
import { startServer } from 'tessera-server';
export const urlOf = async (): Promise<string> => (await startServer({ databases: 2 })).url;
// @ts-expect-error: there is no such directive.
export const none = startServer({ nosuch: 1 });
`);
    const words = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'esnext', '--types', 'node', 'types.mts', 'types.cts'];
    expect(outcome(process.execPath, 'node_modules/typescript/bin/tsc', ...words)).toBe('passed');
  });
});
