/**
 * Sorts the test files into tiers by what they depend on. Paths begin with `test/`.
 *
 * - quick (`npm test`): files that start no process, and those that are named here.
 * - system: all other files, at the full size of the suite. It also repeats the quick files that have such a size.
 * - timing: the folder of that name, whose verdicts need a quiet host.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export type Tier = 'quick' | 'system' | 'timing';

/** The files with each feature's main path on a real server. */
export const mainPaths: readonly string[] = [
  'docs/readme',
  'e2e/main-paths',
  'e2e/messages/ioredis-messages',
  'e2e/cli/status',
  'generator/memory/memory',
  'application/sessions',
];

/** Unit tests, the simulators, stored formats and recorded answers are quick, though some of them start a process. */
export const quickPatterns: readonly string[] = [
  '{unit,sim,formats}/**/*',
  'conformance/{one-shard,three-shards,newer,coverage}',
  'families/*/recordings',
  'lua/programs',
  'acl/verdicts',
];

const root = join(import.meta.dirname, '../..');
export const filesOf = (pattern: string): string[] => globSync(`test/${pattern}.test.ts`, { cwd: root });
const named = new Set([...quickPatterns, ...mainPaths].flatMap(filesOf));
const startsProcesses = /^(node:child_process|test\/support\/server\.ts|src\/testing\/.*)$/;
/** These only ask for a program's version, or have OpenSSL make certificates. */
const harmless = /^test\/support\/(redis-binary|certificates)\.ts$/;
const importsByFile = new Map<string, string[]>();

export function tierOf(path: string): Tier {
  if (path.startsWith('test/timing/')) return 'timing';
  return named.has(path) || startsNoProcess(path) ? 'quick' : 'system';
}

export function startsNoProcess(path: string): boolean {
  return !reachedFrom(path).some((name) => startsProcesses.test(name));
}

/** Whether a run of `tier` has a file. */
export function isRunIn(tier: Tier, path: string): boolean {
  const own = tierOf(path);
  return own === tier || (tier === 'system' && own === 'quick' && hasTwoSizes(path));
}

export function hasTwoSizes(path: string): boolean {
  return reachedFrom(path).includes('test/support/long-run.ts');
}

/** Returns what a file imports, also through the helpers in `test`. */
function reachedFrom(path: string): string[] {
  const reached = new Set([path]);
  for (const file of reached) {
    if (file.startsWith('test/') && !harmless.test(file)) for (const name of importsOf(file)) reached.add(name);
  }
  return [...reached];
}

function importsOf(file: string): string[] {
  if (!importsByFile.has(file)) {
    const found = readFileSync(join(root, file), 'utf8').matchAll(
      /^(?:import|export) (?!type )(?:[^;']*?from )?'(.*?)'/gm,
    );
    importsByFile.set(
      file,
      Array.from(found, ([, name]) => (name!.startsWith('.') ? join(dirname(file), name!) : name!)),
    );
  }
  return importsByFile.get(file)!;
}
