/** Every tracked file that names a version of Tessera names the present one. A failure lists the lines to change. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tesseraVersion } from '../../src/config/version.ts';

const root = join(import.meta.dirname, '../..');
const isCheckout = existsSync(join(root, '.git'));

const release = String.raw`\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?(?![.\d]*\d)`;
/** What tells our versions from those of other programs: the text before them, or that they are release candidates. */
const introductions = [
  String.raw`[Tt]essera(?:-server|-testing|_version| server v)?[ :@=-]v?`,
  String.raw`(?:^version:|^appVersion:|^## |build-release|publish-packages|rehearse-release\.ts) ?v?`,
  String.raw`"name": "tessera-\w+",\s+"version": "`,
  String.raw`(?<![.\d])(?=\d+\.\d+\.\d+-rc\.)`,
];
const mention = new RegExp(`(?:${introductions.join('|')})(${release})`, 'gm');

/** The files and folders that name other versions on purpose. */
const exceptions: Readonly<Record<string, string>> = {
  'CHANGELOG.md': 'has a section for each release',
  'docs/upgrade-steps.md': 'has the steps from earlier releases',
  'bench/results/': 'say which build was measured',
  'test/': 'have data of earlier releases, and made-up versions',
};
/** The version of examples that stand for any release. */
const placeholder = /^1\.2\.3\b/;

function mentionsIn(path: string): { place: string; version: string }[] {
  const text = readFileSync(join(root, path), 'latin1');
  return [...text.matchAll(mention)].map((found) => ({
    place: `${path}:${text.slice(0, found.index + found[0].length).split('\n').length}`,
    version: found[1]!,
  }));
}

test.runIf(isCheckout)('no file names another version', () => {
  const paths = execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '' && existsSync(join(root, path)))
    .filter((path) => !Object.keys(exceptions).some((start) => path.startsWith(start)));
  const others = paths.flatMap(mentionsIn).filter(({ version }) => version !== tesseraVersion);
  expect(others.filter(({ version }) => !placeholder.test(version))).toEqual([]);
});

test.each([
  'package.json',
  'package-lock.json',
  'deploy/helm/tessera/Chart.yaml',
  'docs/deployment.md',
  'CHANGELOG.md',
])('the first version in %s is the present one', (path) => expect(mentionsIn(path)[0]?.version).toBe(tesseraVersion));
