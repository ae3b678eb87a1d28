import { readFileSync, realpathSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { CostlyFirst } from './support/costly-first.ts';
import { isLong, longOnly, sized } from './support/long-run.ts';
import { withoutServers } from './support/redis-binary.ts';
import { RunReporter } from './support/run-report.ts';
import { filesOf, isRunIn, startsNoProcess, type Tier } from './support/tiers.ts';

const root = new URL('..', import.meta.url).pathname;
/** Where Node keeps what it has compiled of the sources, as src/launch.sh has it. Processes that load most of them take half the time. */
process.env['NODE_COMPILE_CACHE'] ??= `${root}node_modules/.cache/tessera`;
/** The tests' processes and their servers inherit this (src/base/assert.ts). */
process.env['TESSERA_ASSERT_ALL'] ??= 'yes';
/** A rehearsal would triple the cost of a start. The pool's servers have one all the same. */
process.env['TESSERA_SKIP_REHEARSAL'] ??= 'yes';
/** Servers with all doors have a worker for each shard too, and the host's memory adds no shards. */
process.env['TESSERA_ALL_WORKERS'] ??= 'yes';
process.env['TESSERA_SHARDS_BY_CORES'] ??= 'yes';
/** The temporary directory of macOS is behind a symbolic link, and its name leaves little room for that of a unix socket. */
if (process.platform === 'darwin') process.env['TMPDIR'] = realpathSync('/tmp');
/** What unit tests name that start processes or threads, that listen to signals, or that play the tests of other files, which a process loads only once. */
const leavesTraces = /\.test\.ts'|node:(child_process|worker_threads)|piscina|process\.(on|once|exit|kill)\(/;
/** The tests of families that need no server run the same code as unit tests, and so share what V8 has compiled. */
const units = [...filesOf('{unit,agreement}/**/*'), ...filesOf('{families,acl}/**/*').filter(startsNoProcess)];
const withTraces = units
  .filter((path) => /^test\/unit\/(lifecycle|memory|socket)\//.test(path) || leavesTraces.test(readFileSync(root + path, 'utf8')));
/**
 * These ask which differences between servers have come to pass in their process, how much memory that has left for Lua, whether its event loop
 * rests, and what code allocates, which depends on the uses that V8 has seen of it.
 */
const alone = [
  'test/generator/!(shrink).test.ts', 'test/acl/!(touched-keys).test.ts', 'test/lua/{limits,growth}.test.ts',
  'test/unit/socket/wire/{uring,epoll}.test.ts', 'test/unit/effects/effect-writer.test.ts',
  // Only the full size fills the heaps of shared processes.
  ...longOnly('test/lua/!(nothing-outlives|queue-calls).test.ts', 'test/unit/socket/**/*.test.ts'),
  ...longOnly('test/unit/door/shards/reply-rings.test.ts', 'test/unit/scripting/scripts.test.ts'),
];
/** These are run by test/e2e/clients/own-network.test.ts, in a network where they disturb nobody. */
const elsewhere = process.env['OWN_NETWORK'] === undefined ? ['test/own-network/**'] : [];
/** The long run has all tiers. Files and folders that the command line names are run whatever their tier is. */
const hasFilter = parseCLI(['vitest', ...process.argv.slice(2)]).filter.length > 0;
const tier = hasFilter ? undefined : ((process.env['TEST_TIER'] as Tier | undefined) ?? (isLong ? undefined : 'quick'));
/** start-server.ts chooses the options of servers by it. */
if (tier !== undefined) process.env['TEST_TIER'] = tier;
const leftOut = tier === undefined ? [] : filesOf('**/*').filter((path) => !isRunIn(tier, path));
/** Where nothing waits, each further worker would only load and compile the sources once more. */
const busyWorkers = Math.min(6, availableParallelism());
/** Each arena that a test makes would otherwise count as a reason for a full garbage collection, and V8 would optimize code that runs for one file. */
const execArgv = ['--external-memory-accounted-in-global-limit', '--initial-old-space-size=512', '--invocation-count-for-turbofan=10000'];
/** At the small size, inlining takes the compiler longer than it saves, and V8's helper threads find no idle core. */
const smallSizeArgv = [
  '--no-turbo-inlining', '--single-threaded', '--no-flush-bytecode',
  '--min-semi-space-size=32', '--initial-old-space-size=1024',
];

export default defineConfig({
  test: {
    root,
    // Projects add their own to these.
    exclude: leftOut,
    // With the same options all processes share one compile cache.
    // Without `gc`, Lua's limit of memory would count what earlier files have left in a shared process.
    execArgv: [...execArgv, '--expose-gc', ...sized(smallSizeArgv, [])],
    // Tests wait for conditions, and these waits end first, with words. A busy machine takes many times as long as an idle one.
    testTimeout: sized(180_000, 600_000),
    hookTimeout: 180_000,
    expect: { poll: { timeout: 30_000 } },
    // Many tests wait for servers most of their time. Each further worker has its own pool, and more idle servers.
    maxWorkers: withoutServers ? busyWorkers : sized(Math.min(3, busyWorkers), 6),
    sequence: { sequencer: CostlyFirst, groupOrder: 2, setupFiles: 'list' },
    // Node imports the files itself, as it does for the server. In Vite's copies each use of an import is a call, which slowed them by a quarter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    reporters: ['default', new RunReporter(tier)],
    includeTaskLocation: true,
    globalSetup: 'test/support/build-program.ts',
    setupFiles: ['test/support/plain-imports.ts', 'test/support/clean-up.ts'],
    // What runs in the processes of the tests. Servers run a bundle, and most of them end by SIGKILL, which leaves no counts.
    coverage: { include: ['src/**/*.ts'], exclude: ['**/*.d.ts'], reporter: ['text-summary', 'html'], reportOnFailure: true },
    projects: [
      // A process for each file takes a second of processor time, which is more than most tests need.
      { extends: true, test: {
        name: 'unit', include: units, exclude: [...withTraces, ...alone], isolate: false,
        // glibc would take large buffers from used memory, and clear them. Most tests touch few of their pages.
        env: { MALLOC_MMAP_THRESHOLD_: '262144', MALLOC_TRIM_THRESHOLD_: '67108864' },
        maxWorkers: busyWorkers, sequence: { groupOrder: 1 },
      } },
      { extends: true, test: {
        name: 'servers', include: ['test/!(unit|agreement|timing)/**/*.test.ts', ...withTraces],
        exclude: [...units.filter((path) => !withTraces.includes(path)), ...alone, ...elsewhere], isolate: false,
      } },
      { extends: true, test: { name: 'process', include: alone } },
      { extends: true, test: {
        name: 'timing', include: ['test/timing/**/*.test.ts'], maxWorkers: 1, sequence: { groupOrder: 3 },
      } },
    ],
  },
});
