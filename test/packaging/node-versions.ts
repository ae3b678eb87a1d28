/**
 * Installs both packages with real releases of Node from the npm registry, has them serve (serve-installed.ts), and prints a table.
 * `node test/packaging/node-versions.ts [VERSION ...]`; a bare major number stands for the newest release of that line.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { rolldown } from 'rolldown';
import manifest from '../../package.json' with { type: 'json' };
import { newestRelease } from './node-releases.ts';

/** The oldest and the newest release of each line that runs servers, and of the oldest line that can install tessera-server. */
const usualVersions = ['20.0.0', '24.0.0', '24', '25.0.0', '25', '26.0.0', '26'];
const oldestServingMajor = 24;

const root = new URL('../..', import.meta.url).pathname;
const nodePackage = `node-${process.platform === 'darwin' && process.arch === 'arm64' ? 'bin-' : ''}${process.platform}-${process.arch}`;
const quietly = ['--no-audit', '--no-fund', '--loglevel=error'];
const work = mkdtempSync(join(tmpdir(), 'tessera-nodes-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));

const versions = process.argv.length > 2 ? process.argv.slice(2) : usualVersions;
await pack();
const rows = [];
let fetching = fetchNode(versions[0]!);
for (const index of versions.keys()) {
  const bin = await fetching;
  if (index + 1 < versions.length) fetching = fetchNode(versions[index + 1]!);
  rows.push(await tryNode(bin));
}
console.table(rows);

async function run(program: string, words: readonly string[], cwd: string, bin?: string): Promise<string> {
  const env = bin === undefined ? process.env : { ...process.env, PATH: `${bin}:${process.env['PATH']}` };
  return (await promisify(execFile)(program, words, { cwd, env, timeout: 300_000 })).stdout.trim();
}

/** Packs both packages, and turns serve-installed.ts into JavaScript, which Nodes before 24 need. */
async function pack(): Promise<void> {
  await run(process.execPath, ['build.ts', '--testing'], root);
  for (const folder of ['.', './dist-testing']) await run('npm', ['pack', folder, '--ignore-scripts', '--pack-destination', work], root);
  const bundle = await rolldown({ input: join(import.meta.dirname, 'serve-installed.ts'), platform: 'node', transform: { target: 'node20' } });
  await bundle.write({ file: join(work, 'serve-installed.mjs') });
}

/** Returns the directory of the program, within a directory that is to be the application's. */
async function fetchNode(version: string): Promise<string> {
  const application = mkdtempSync(join(work, 'application-'));
  const folder = join(application, 'node');
  mkdirSync(folder);
  const newest = newestRelease(nodePackage, version).version;
  const archive = await run('npm', ['pack', '--silent', `${nodePackage}@${newest}`], folder);
  await run('tar', ['-xzf', archive, '--strip-components=1', 'package/bin/node'], folder);
  return join(folder, 'bin');
}

async function tryNode(bin: string): Promise<Record<string, string>> {
  const application = join(bin, '../..');
  const version = await run('node', ['--version'], application, bin);
  writeFileSync(join(application, 'package.json'), '{ "private": true }');
  const archives = ['tessera-server', 'tessera-testing'].map((name) => join(work, `${name}-${manifest.version}.tgz`));
  // Without install scripts no other Node is fetched for one that can run a server.
  await run('npm', ['install', '--ignore-scripts', '--prefer-offline', ...quietly, ...archives], application);
  const canServe = Number.parseInt(version.slice(1), 10) >= oldestServingMajor;
  const row: Record<string, string> = { Node: version };
  for (const way of ['tessera', 'tessera-server', 'tessera-testing']) {
    const expected = canServe ? `on ${version},` : way === 'tessera-testing' ? 'refused' : 'on v';
    const outcome = await run('node', [join(work, 'serve-installed.mjs'), way], application, bin).catch((error: Error) => {
      console.error(`${way} with Node ${version}: ${error.message}`);
      return 'failed';
    });
    if (!outcome.startsWith(expected)) process.exitCode = 1;
    row[way === 'tessera' ? 'the command tessera' : `startServer of ${way}`] = outcome.startsWith(expected) ? outcome : `WRONG: ${outcome}`;
  }
  rmSync(application, { recursive: true });
  return row;
}
