/** Whoever copies the manual's recipes gets a safe setup, and README names the limit of its promise beside it. */
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { makeTempDir } from '../support/temp-dir.ts';
import { blocksOf } from './reader.ts';

test.each(['docs/cluster.md', 'docs/forming.md'])('no recipe of %s opens the bus', (page) => {
  expect(blocksOf(page).filter(({ text }) => /protected-mode no/.test(text))).toEqual([]);
});

test.each(['Compose', 'The image'])("the host's other users cannot reach the password of %s", (heading) => {
  const home = makeTempDir('recipe');
  mkdirSync(join(home, 'deploy/compose'), { recursive: true, mode: 0o755 });
  const lines = blocksOf('docs/deployment.md', heading)[0]!.text.replaceAll('\\\n', '').split('\n');
  const script = lines.filter((line) => !line.startsWith('docker ')).join('\n');
  execFileSync('sh', ['-ec', script], { cwd: home, env: { PATH: process.env['PATH'], HOME: home } });
  const [path] = globSync(join(home, '*/**/password'));
  expect(statSync(dirname(path!)).mode & 0o077).toBe(0);
});

test('README says where it promises to lose no write that writes may have one copy', () => {
  const bullets = readFileSync(new URL('../../README.md', import.meta.url), 'utf8').split('\n- ');
  expect(bullets.find((text) => text.includes('loses no acknowledged write'))).toMatch(
    /one copy.*min-sync-replicas 1/s,
  );
});
