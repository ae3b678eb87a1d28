/** Bundles the program once before all tests, since the servers of tests run the bundle. One that is newer than the sources is left alone. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { isLong } from './long-run.ts';
import { withoutServers } from './redis-binary.ts';

const root = new URL('../..', import.meta.url).pathname;

export default function setup(): void {
  if (withoutServers) return;
  execFileSync(process.execPath, ['build.ts'], { cwd: root, stdio: 'inherit' });
  // The testing library then starts its servers as an installed package does. The long run has its other way, by the launcher.
  if (!isLong) process.env['TESSERA_JUST_BUILT'] = 'yes';
  // The servers of `npm test` have other options of V8, and so other code caches. A build removes them with this mark.
  const mark = `${root}dist/src/shared/program-warm.js.${process.env['TEST_TIER'] === 'quick' ? 'quick' : 'other'}`;
  if (existsSync(mark)) return;
  writeFileSync(mark, '');
  // If no server can start, the tests say why.
  spawnSync(process.execPath, ['test/support/warm-up.ts'], { cwd: root });
}
