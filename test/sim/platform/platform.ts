/**
 * The platform that a simulated node is given in place of Node's: clocks and timers, files, network, threads and randomness. A real node pays
 * nothing for it. test/unit/layering.test.ts holds that a node imports nothing that is not named here.
 */
import { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import * as path from 'node:path';
import { deserialize, serialize } from 'node:v8';
import * as realCapacities from '../../../src/base/capacities.ts';
import { dateNow, promise, timerPromises, timers, uptimeMs } from './clock.ts';
import { coreCount, usageOf } from './cpu.ts';
import { workingDirectory } from './disk.ts';
import { filePromises, files, fillRandom, LockedFile } from './files.ts';
import type { Platform } from './realm.ts';
import { running } from './scheduler.ts';
import { NotedSharedArrayBuffer, wasm } from './shared-memory.ts';
import { Duplex, net } from './sockets.ts';
import { atomics, loops, Piscina, workerThreads } from './threads.ts';

/** Modules that only compute, and are the real ones. */
const pureModules = ['assert', 'buffer', 'string_decoder', 'url', 'util', 'vm', 'zlib'];
/** Modules of the parts that are not simulated. They are empty. */
export const absentModules = ['child_process', 'dns', 'dns/promises', 'ffi', 'http', 'https', 'tls'];

const memoryBytes = 16 * 2 ** 30;
const usedBytes = 2 ** 25;
const ignore = (): undefined => undefined;

const performance = {
  now: uptimeMs,
  nodeTiming: { uvMetricsInfo: { get loopCount() { return running().turnCount; } } },
  eventLoopUtilization: () => ({ active: running().cpuMs }),
};

/** The variables of all simulated processes. */
export const environment: Record<string, string> = {
  TESSERA_ASSERT_ALL: 'yes', TESSERA_MOVE_BLOCKS: 'yes', TESSERA_SUSPEND_SCRIPTS: 'yes', TESSERA_SKIP_REHEARSAL: 'yes',
  TESSERA_COMPRESS_ALL: process.env['TESSERA_COMPRESS_ALL'] ?? 'no',
  TESSERA_ALL_WORKERS: 'yes',
};

export type Capacities = Record<keyof typeof realCapacities, number>;
/** Takes the place of src/base/capacities.ts. Each seed puts its own values in. */
export const capacities: Capacities = { ...realCapacities };

const simulatedProcess = {
  platform: 'simulated', arch: 'x64', version: 'v26.0.0', versions: { node: '26.0.0' }, execPath: '/usr/bin/node', env: environment, argv: [],
  stdout: { isTTY: false, write: ignore },
  stderr: { write: (message: string) => running().process.onLog({ level: 'warning', message, error: undefined }) },
  execArgv: [],
  get pid() { return running().process.pid; },
  cwd: () => workingDirectory,
  chdir: ignore,
  on: (event: string, listener: () => void) => running().process.signals.on(event, listener),
  exit: (code: number) => running().process.end(`exit code ${code}`),
  getBuiltinModule: (name: string) => modules[name.replace(/^node:/, '')],
  cpuUsage: (before?: NodeJS.CpuUsage) => usageOf(running().process, before),
  threadCpuUsage: (before?: NodeJS.CpuUsage) => usageOf(running(), before),
  memoryUsage: { rss: () => usedBytes },
  resourceUsage: () => ({ maxRSS: usedBytes / 1024, majorPageFault: 0 }),
};

/** Hands the log's lines to the process. */
function pino({ level, customLevels }: { level: string; customLevels: Record<string, number> }) {
  const { process } = running();
  const method = (name: string) => [name, (details: { error?: unknown } | undefined, message: string) => process.onLog({ level: name, message, error: details?.error })];
  return {
    level,
    isLevelEnabled(name: string) { return customLevels[name]! >= customLevels[this.level]!; },
    child: () => Object.fromEntries(Object.keys(customLevels).map(method)),
  };
}

function once(emitter: EventEmitter, event: string): Promise<unknown> {
  return promise((resolve, reject) => {
    emitter.once('error', reject).once(event, (...args) => {
      emitter.off('error', reject);
      resolve(args);
    });
  });
}

/** Takes the place of WeakRef, so that a seed does not depend on the garbage collector. */
class LastingRef {
  readonly deref: () => object;

  constructor(target: object) {
    this.deref = () => target;
  }
}

/** Finds a file of the program as `createRequire` would from any folder of src. */
function requireSource(name: string): unknown {
  return running().realm.import(path.join('src/base', name).replace(/\.js$/, ''));
}

const { hash, timingSafeEqual } = process.getBuiltinModule('node:crypto');

const modules: Record<string, unknown> = {
  ...Object.fromEntries(pureModules.map((name) => [name, process.getBuiltinModule(name)])),
  path: { ...path, resolve: (...parts: string[]) => path.resolve(workingDirectory, ...parts) },
  module: { createRequire: () => requireSource, flushCompileCache: ignore },
  events: { EventEmitter, once },
  tty: { isatty: () => false },
  pino: { pino, destination: () => ({ on: ignore, write: ignore }), stdSerializers: {} },
  os: {
    getPriority: () => 0,
    constants, availableParallelism: () => coreCount, totalmem: () => memoryBytes, machine: () => 'x86_64', platform: () => 'simulated', release: () => '1', type: () => 'Simulated',
    hostname: () => running().process.machine.ip,
  },
  v8: {
    serialize, deserialize, setFlagsFromString: ignore, getHeapSpaceStatistics: () => [],
    getHeapStatistics: () =>
      ({ used_heap_size: usedBytes, total_physical_size: usedBytes, external_memory: 0, heap_size_limit: memoryBytes }),
  },

  'timers/promises': timerPromises,
  perf_hooks: { performance, PerformanceObserver: class { observe() {} takeRecords() { return []; } } },

  fs: files,
  'fs/promises': filePromises,
  sqlite: { DatabaseSync: LockedFile },

  net,
  stream: { Duplex },

  worker_threads: workerThreads,
  piscina: { Piscina },
  loop: loops,
  capacities,

  crypto: { hash, timingSafeEqual, randomBytes: (length: number) => fillRandom(Buffer.alloc(length)) },
};

export const platform: Platform = {
  modules,
  globals: {
    ...timers, process: simulatedProcess, performance, SharedArrayBuffer: NotedSharedArrayBuffer, WeakRef: LastingRef,
    WebAssembly: wasm,
  },
  atomics,
  checkpoint: () => running().checkpoint(0),
  dateNow,
  random: () => running().scheduler.random.float(),
};
