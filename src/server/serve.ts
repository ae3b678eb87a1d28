/**
 * Begins the process: reads its configuration, and goes into the background if it is a daemon. The first workers start before
 * the rest of the program is loaded, since both take their time and there is more than one core. A witness and the server of a test are
 * to take little: they have one shard, whose thread starts when it is needed.
 */
import { readFileSync } from 'node:fs';
import { processLimitBytes } from '../base/host-limits.ts';
import { printableLines } from '../base/printable.ts';
import { fitThreadsToLimit } from '../base/thread-limits.ts';
import type { CommandLine } from '../config/command-line.ts';
import { Config } from '../config/config.ts';
import { ConfigFileError } from '../config/config-error.ts';
import type { ConfigValues } from '../config/options.ts';
import { startDaemon, takeDaemonMark } from '../lifecycle/daemonize.ts';
import { Leash } from '../lifecycle/leash.ts';
import { findSupervisor } from '../lifecycle/supervisor.ts';
import { addressSpaceWarnings, tooLittleAddressSpace } from './address-space.ts';
import { openFilesMax, tooFewFiles } from './descriptor-limit.ts';
import { fitToNode, fitToWitness } from './node-limits.ts';
import { doorThreadCount } from './doors/door-count.ts';
import { rehearses } from './rehearsal/rehearsal-length.ts';
import { sizeFilePool } from './threads/file-pool.ts';
import { keepsAllWorkers } from './threads/first-workers.ts';
import { startPrepared } from './threads/start-thread.ts';
import { enterDirectory } from './threads/working-directory.ts';

type RunCommandLine = Extract<CommandLine, { action: 'run' }>;

/** Starts the node; the process then lives until it is stopped. */
export async function serve(commandLine: RunCommandLine): Promise<void> {
  let standardInput: Uint8Array | undefined;
  const { config, warnings } = loadConfig(commandLine, () => (standardInput = readFileSync(0)));
  fitToWitness(config);
  const { daemonize, dir, shards, supervised } = config.values;
  if (daemonize && findSupervisor(supervised, process.env) === 'no' && !takeDaemonMark()) {
    await startDaemon(standardInput);
    process.exit(0);
  }
  const reductions = fitToNode(config);
  const refusal = tooFewFiles(config, openFilesMax()) ?? tooLittleAddressSpace(config.values);
  if (refusal !== undefined) refuse(refusal);
  sizeFilePool(shards, config.values['cluster-enabled'] || config.values.group.length > 0);
  enterDirectory(dir);
  config.onChange(['dir'], (values) => enterDirectory(values.dir));
  fitThreads(config.values);
  config.onChange(['maxmemory-process'], fitThreads);
  const wanted = keepsAllWorkers(config.values) ? shards : 1;
  const length = isSmall(config.values) ? 0 : wanted;
  const threads = Array.from({ length }, () => startPrepared('shard', rehearses(config.values)));
  // Failures are handled when the node takes these threads.
  void Promise.allSettled(threads);
  const { runNode } = await import('./run-node.ts');
  await runNode(config, [...warnings, ...reductions, ...addressSpaceWarnings(config.values)], threads);
}

function fitThreads(values: ConfigValues): void {
  fitThreadsToLimit(processLimitBytes(values['maxmemory-process']));
}

/** Whether this is a witness, or a test's server that leaves its only shard alone at first: nothing is loaded or logged, and no primary sends anything. */
function isSmall(values: ConfigValues): boolean {
  return values.witness || (Leash.isThere(process.env) && values.shards === 1 && doorThreadCount(values) === 0 && !values.appendonly && values.replicaof === undefined);
}

function loadConfig(commandLine: RunCommandLine, readStandardInput: () => Uint8Array): ReturnType<typeof Config.load> {
  try {
    return Config.load({ commandLine, readStandardInput });
  } catch (error) {
    if (!(error instanceof ConfigFileError)) throw error;
    refuse(error.message);
  }
}

function refuse(reason: string): never {
  process.stderr.write(`${printableLines(reason)}\n`);
  process.exit(1);
}
