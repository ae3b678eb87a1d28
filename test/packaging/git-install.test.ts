/** `npm install --global` from a git URL, with the real npm and prepare.sh, and a small package in place of ours that needs no registry. */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import runtime from '../../runtime/package.json' with { type: 'json' };
import { longOnly } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const hasGit = spawnSync('git', ['--version']).status === 0;

test.runIf(hasGit)('installs what the tools of development have built, with the types', () => {
  const [source, prefix] = [makeTempDir('source'), makeTempDir('prefix')];
  const own = Object.entries(process.env).filter(([name]) => !/^(npm|git)_/i.test(name));
  const env = { ...Object.fromEntries(own), npm_config_cache: makeTempDir('cache'), npm_config_offline: 'true', npm_config_update_notifier: 'false' };
  const run = (program: string, ...words: readonly string[]): string => execFileSync(program, words, { cwd: source, env, encoding: 'utf8', stdio: 'pipe' });
  const write = (path: string, content: string | object): void => writeFileSync(join(source, path), typeof content === 'string' ? content : JSON.stringify(content));

  for (const folder of ['runtime', 'src', 'tool']) mkdirSync(join(source, folder));
  for (const path of ['prepare.sh', 'src/find-node.sh']) {
    copyFileSync(new URL(`../../${path}`, import.meta.url), join(source, path));
  }
  symlinkSync(process.execPath, join(source, 'runtime/node'));
  const pinned = Object.keys(runtime.optionalDependencies).map((name) => [name, process.versions.node]);
  write('runtime/package.json', Object.fromEntries(pinned));
  const tool = { name: 'typescript', version: '1.0.0', bin: { tool: 'index.js' } };
  write('tool/package.json', tool);
  const devDependencies = { typescript: 'file:tool' };
  const manifest = { name: 'example', version: '1.0.0', bin: { example: 'built.js' }, devDependencies };
  write('package.json', { ...manifest, files: ['built.js'], scripts: { prepare: 'sh prepare.sh' } });
  const packages = { '': manifest, 'node_modules/typescript': { resolved: 'tool', link: true }, tool };
  write('package-lock.json', { lockfileVersion: 3, packages });
  const built = "`#!/bin/sh\\necho ${require('typescript')} ${process.argv[2]}`";
  write('build.ts', `require('node:fs').writeFileSync('built.js', ${built});`);
  run('git', 'init');

  for (const release of ['first', ...longOnly('second')]) {
    write('tool/index.js', `module.exports = '${release}';`);
    run('git', 'add', '.');
    run('git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false', 'commit', '--message', release);
    run('npm', 'install', '--global', '--allow-git=root', '--prefix', prefix, '--no-audit', '--no-fund', `git+file://${source}`);
    expect(run(join(prefix, 'bin/example'))).toBe(`${release} --types\n`);
  }
});
