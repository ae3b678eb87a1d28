/**
 * How a test starts a server: with the Node that runs the test where that is new enough, else with the Node that the package
 * tessera-server fetches. The package tessera-testing has none to fall back to.
 */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ServerError } from './server-error.ts';

/** A WebAssembly module that has only a shared memory with 64-bit addresses, in which servers keep their data. */
const memoryModule = Uint8Array.of(0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 5, 4, 1, 0b111, 0, 1);

declare const WebAssembly: { validate(code: Uint8Array): boolean };

/**
 * Those of src/node-options.txt that do not change how V8 compiles. With others it would not take the compiled code of Node's own modules, and so
 * compile them at each start, which costs more than a test gains from them. The room for young objects holds all that a start makes.
 */
const nodeOptions = ['--disable-sigusr1', '--disable-warning=ExperimentalWarning', '--min-semi-space-size=16', '--max-semi-space-size=16', '--v8-pool-size=0'];

let knownOptions: readonly string[] | undefined;

export interface LaunchCommand {
  readonly program: string;
  readonly words: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
}

export function launchCommand(): LaunchCommand {
  const root = findRoot();
  const launcher = join(root, 'src/launch.sh');
  // In a source tree the launcher knows whether what was built is still new. The tree's own suite has just built it, and says so.
  const mayBeStale = existsSync(join(root, 'src/main.ts')) && process.env['TESSERA_JUST_BUILT'] !== 'yes';
  if (mayBeStale || (!isNewEnough() && existsSync(launcher))) return { program: 'sh', words: [launcher], environment: {} };
  if (!isNewEnough()) {
    throw new ServerError(`tessera-testing needs Node 24 or newer, and this is ${process.version}: test with a newer one, or install tessera-server, which fetches one.`);
  }
  return quickCommand(root);
}

/** Starts what was built in `root` for tests, with the Node of this process. */
export function quickCommand(root: string): LaunchCommand {
  knownOptions ??= optionsKnownTo(process.execPath);
  const words = [...knownOptions, join(root, 'dist/src/quick-start.js')];
  return { program: process.execPath, words, environment: compileCache(root) };
}

/** Returns those of our options that a Node takes. A release of V8 may drop any of its own. */
export function optionsKnownTo(node: string): readonly string[] {
  const takes = (...options: string[]): boolean => spawnSync(node, [...options, '--version']).status === 0;
  return takes(...nodeOptions) ? nodeOptions : nodeOptions.filter((option) => takes(option));
}

function isNewEnough(): boolean {
  const { bun, electron } = process.versions;
  return bun === undefined && electron === undefined && WebAssembly.validate(memoryModule);
}

/** Names the place where Node keeps what it has compiled, as src/launch.sh does. */
function compileCache(root: string): NodeJS.ProcessEnv {
  try {
    accessSync(root, constants.W_OK);
    return { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(root, 'node_modules/.cache/tessera') };
  } catch {
    return {};
  }
}

/** Returns this package's directory, which is above this file, or above the bundle with it. */
function findRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, 'src/node-options.txt'))) {
    const parent = dirname(directory);
    if (parent === directory) throw new ServerError('The package has lost some of its files: install it again.');
    directory = parent;
  }
  return directory;
}
