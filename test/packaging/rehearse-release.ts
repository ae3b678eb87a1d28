/**
 * Publishes what .ci/build-release has made to a registry on loopback, as the release workflow does. Then it installs both packages from there, and
 * has them serve. It needs npm 11.5.1 or newer.
 *
 *   node test/packaging/rehearse-release.ts TAG DIRECTORY
 */
import { equal, match, ok, rejects } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { makeTempDir } from '../support/temp-dir.ts';
import { startRegistry } from './loopback-registry.ts';

const [tag, directory] = process.argv.slice(2);
if (tag === undefined || directory === undefined) {
  console.error('Usage: node test/packaging/rehearse-release.ts TAG DIRECTORY');
  process.exit(2);
}
const version = tag.slice(1);
const names = ['tessera-server', 'tessera-testing'];
const registry = await startRegistry();
const [home, application, release] = [makeTempDir('home'), makeTempDir('application'), makeTempDir('release')];
/** npm gets none of the user's settings, and so knows no other registry and no token. */
const environment = {
  PATH: `${dirname(process.execPath)}:${process.env['PATH']}`, HOME: home,
  npm_config_userconfig: join(home, '.npmrc'), npm_config_globalconfig: join(home, 'none'),
};
writeFileSync(environment.npm_config_userconfig, `registry=${registry.url}\naudit=false\nupdate-notifier=false\nloglevel=error\n`);
writeFileSync(join(application, 'package.json'), '{ "private": true }');
cpSync(directory, release, { recursive: true });

await rejects(publish({}), /ENEEDAUTH/);
console.log(await publish(registry.trustedJob));
equal(await publish(registry.trustedJob), names.map((name) => `${name}@${version} is published already`).join('\n'));
appendFileSync(join(release, `tessera-server-${version}.tgz`), '\0');
await rejects(publish(registry.trustedJob), /with other contents/);

const wanted = names.map((name) => `${name}@${version.includes('-') ? 'next' : 'latest'}`);
for (const name of wanted) match(await run('npm', ['view', name, 'repository.url']), /^git\+https:\/\/github\.com\/.+\/.+\.git$/);
await run('npm', ['install', ...wanted]);
const told = await run('node_modules/.bin/tessera', ['--version']);
ok(told.includes(` v=${version} `), told);
for (const way of ['tessera', ...names]) {
  const outcome = await run('node', [join(import.meta.dirname, 'serve-installed.ts'), way]);
  match(outcome, /^on v/);
  console.log(`${way} serves ${outcome}`);
}

function publish(variables: NodeJS.ProcessEnv): Promise<string> {
  return run(resolve(import.meta.dirname, '../../.ci/publish-packages'), [`v${version}`, release, registry.url], variables);
}

async function run(program: string, words: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
  return (await promisify(execFile)(program, words, { cwd: application, env: { ...environment, ...variables }, timeout: 300_000 })).stdout.trim();
}
