import { globSync, readFileSync, realpathSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { CostlyFirst } from './support/costly-first.ts';
import { isLong, sized } from './support/long-run.ts';
import { withoutServers } from './support/redis-binary.ts';
import { RunReporter } from './support/run-report.ts';
import { filesOf, isRunIn, type Tier } from './support/tiers.ts';

const root = new URL('..', import.meta.url).pathname;
/** Where Node keeps what it has compiled of the sources, as src/launch.sh has it. Processes that load most of them take half the time. */
process.env['NODE_COMPILE_CACHE'] ??= `${root}node_modules/.cache/tessera`;
/** The tests' processes and their servers inherit this (src/base/assert.ts). */
process.env['TESSERA_ASSERT_ALL'] ??= 'yes';
/** A rehearsal would triple the cost of a start. The pool's servers have one all the same. */
process.env['TESSERA_SKIP_REHEARSAL'] ??= 'yes';
/** The temporary directory of macOS is behind a symbolic link, and its name leaves little room for that of a unix socket. */
if (process.platform === 'darwin') process.env['TMPDIR'] = realpathSync('/tmp');
/** What unit tests name that start processes or threads, that listen to signals, or that play the tests of other files, which a process loads only once. */
const leavesTraces = /\.test\.ts'|node:(child_process|worker_threads)|piscina|process\.(on|once|exit|kill)\(/;
const withTraces = globSync('test/{unit,agreement}/**/*.test.ts', { cwd: root })
  .filter((path) => /^test\/unit\/(lifecycle|memory|socket)\//.test(path) || leavesTraces.test(readFileSync(root + path, 'utf8')));
/**
 * These ask which differences between servers have come to pass in their process, how much memory that has left for Lua, whether its event loop
 * rests, and what code allocates, which depends on the uses that V8 has seen of it.
 */
const alone = [
  'test/{generator,acl}/**/*.test.ts', 'test/lua/!(nothing-outlives|queue-calls).test.ts',
  'test/unit/socket/**/*.test.ts', 'test/unit/effects/effect-writer.test.ts',
  'test/unit/door/shards/reply-rings.test.ts', 'test/unit/scripting/scripts.test.ts',
];
/** These are run by test/e2e/clients/own-network.test.ts, in a network where they disturb nobody. */
const elsewhere = process.env['OWN_NETWORK'] === undefined ? ['test/own-network/**'] : [];
/** The long run has all tiers. Files and folders that the command line names are run whatever their tier is. */
const hasFilter = parseCLI(['vitest', ...process.argv.slice(2)]).filter.length > 0;
const tier = hasFilter ? undefined : ((process.env['TEST_TIER'] as Tier | undefined) ?? (isLong ? undefined : 'quick'));
const leftOut = tier === undefined ? [] : filesOf('**/*').filter((path) => !isRunIn(tier, path));
/** Where nothing waits, each further worker would only load and compile the sources once more. */
const busyWorkers = Math.min(6, availableParallelism());
/** Each arena that a test makes would otherwise count as a reason for a full garbage collection, and V8 would optimize code that runs for one file. */
const execArgv = ['--external-memory-accounted-in-global-limit', '--initial-old-space-size=512', '--invocation-count-for-turbofan=10000'];

export default defineConfig({
  test: {
    root,
    // Projects add their own to these.
    exclude: leftOut,
    // With the same options all processes share one compile cache.
    execArgv,
    // Tests wait for conditions, and these waits end first, with words. A busy machine takes many times as long as an idle one.
    testTimeout: sized(180_000, 600_000),
    hookTimeout: 180_000,
    expect: { poll: { timeout: 30_000 } },
    // Many tests wait for servers most of their time. Each further worker has its own pool, and more idle servers.
    maxWorkers: withoutServers ? busyWorkers : sized(3, 6),
    sequence: { sequencer: CostlyFirst, groupOrder: 2 },
    // Node imports the files itself, as it does for the server. In Vite's copies each use of an import is a call, which slowed them by a quarter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    reporters: ['default', new RunReporter(tier)],
    includeTaskLocation: true,
    globalSetup: 'test/support/build-program.ts',
    setupFiles: 'test/support/clean-up.ts',
    // What runs in the processes of the tests. Servers run a bundle, and most of them end by SIGKILL, which leaves no counts.
    coverage: { include: ['src/**/*.ts'], exclude: ['**/*.d.ts'], reporter: ['text-summary', 'html'], reportOnFailure: true },
    projects: [
      // A process for each file takes a second of processor time, which is more than most tests need.
      { extends: true, test: {
        name: 'unit', include: ['test/{unit,agreement}/**/*.test.ts'], exclude: [...withTraces, ...alone], isolate: false,
        maxWorkers: busyWorkers, sequence: { groupOrder: 1 },
      } },
      { extends: true, test: {
        name: 'servers', include: ['test/!(unit|agreement|timing)/**/*.test.ts', ...withTraces],
        exclude: [...alone, ...elsewhere], isolate: false,
      } },
      { extends: true, test: { name: 'process', include: alone } },
      { extends: true, test: {
        name: 'timing', include: ['test/timing/**/*.test.ts'], maxWorkers: 1, sequence: { groupOrder: 3 },
      } },
    ],
  },
});
