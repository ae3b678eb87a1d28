/**
 * A reporter that ends a run with its CPU time, and with a line that says what was skipped and how to run it. With
 * `--outputFile` it writes the counts of the run and the reason for each skipped test. Vitest knows no reason for
 * `runIf`, so its condition is read from the source.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Reporter, TestCase, TestModule, TestSuite, Vitest } from 'vitest/node';
import { record } from './cpu-times.ts';
import { dependsOnSize, isIntended } from './intended-skips.ts';
import { isLong } from './long-run.ts';
import { filesOf, tierOf, type Tier } from './tiers.ts';

export interface RunReport {
  readonly isLong?: boolean;
  passedCount: number;
  /** Failed tests with their errors, and the names of files and suites that failed outside their tests. */
  readonly failed: string[];
  readonly skipped: { readonly file: string; readonly reason: string }[];
}

export class RunReporter implements Reporter {
  /** Undefined if the run is not that of one tier. */
  readonly #tier: Tier | undefined;
  #path: unknown;
  #hasNamePattern = false;

  constructor(tier: Tier | undefined) {
    this.#tier = tier;
  }

  onInit({ config }: Vitest): void {
    this.#path = config.outputFile;
    this.#hasNamePattern = config.testNamePattern !== undefined;
  }

  onTestRunEnd(modules: readonly TestModule[], errors: readonly { readonly message: string }[]): void {
    const report: RunReport = { isLong, passedCount: 0, failed: errors.map(({ message }) => message), skipped: [] };
    for (const module of modules) {
      const file = module.relativeModuleId;
      if ([module, ...module.children.allSuites()].some((suite) => suite.errors().length > 0)) report.failed.push(file);
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state === 'passed') report.passedCount++;
        else if (result.state === 'skipped') report.skipped.push({ file, reason: result.note ?? reasonOf(test) });
        else report.failed.push(`${file} > ${test.fullName}: ${result.errors?.[0]?.message.slice(0, 300)}`);
      }
    }
    if (typeof this.#path === 'string') writeFileSync(this.#path, JSON.stringify(report));
    reportCpuTimes(modules);
    if (!this.#hasNamePattern) console.log(skippedLine(report, this.#tier));
  }
}

/** Returns one line about the tests that a run has not had. */
export function skippedLine(report: RunReport, tier: Tier | undefined): string {
  const forSize = report.skipped.filter(({ reason }) => report.isLong !== true && dependsOnSize(reason));
  const forHost = report.skipped.filter((test) => !isIntended(test, report.isLong === true));
  const parts = [
    tier === 'quick' && `${fileCount('system')} files with real processes (npm run test:system)`,
    forSize.length > 0 && `${forSize.length} tests of the full size (npm run test:system)`,
    tier !== undefined && tier !== 'timing' && `${fileCount('timing')} files with bounds on time (npm run test:timing)`,
    forHost.length > 0 && `${forHost.length} tests that need root or a program such as redis-server (.ci/run has them)`,
  ];
  return `Skipped: ${parts.filter(Boolean).join('; ') || 'nothing that this run could have had'}.`;
}

function fileCount(tier: Tier): number {
  return filesOf('**/*').filter((path) => tierOf(path) === tier).length;
}

/** clean-up.ts has measured them. */
function reportCpuTimes(modules: readonly TestModule[]): void {
  const times = modules.flatMap((module) => {
    const { cpuSeconds } = module.meta() as { cpuSeconds?: number };
    return cpuSeconds === undefined ? [] : [[module.relativeModuleId, cpuSeconds] as const];
  });
  if (process.env['TEST_RECORD_TIMES'] === 'yes') record(Object.fromEntries(times));
  const total = times.reduce((sum, [, seconds]) => sum + seconds, 0);
  const costliest = times.toSorted(([, a], [, b]) => b - a).slice(0, 3);
  const list = costliest.map(([file, seconds]) => `${file} ${seconds.toFixed(0)} s`).join(', ');
  console.log(`CPU time of the files and their servers: ${total.toFixed(0)} s (${list})`);
}

/** Returns the condition of the declaration that includes a line, which counts from 1. Undefined if it has none. */
export function conditionAt(source: string, line: number): string | undefined {
  const lines = source.split('\n');
  const first = lines.slice(0, line).findLastIndex((text) => /^\s*(test|it|describe)([.(]|$)/.test(text));
  const [, kind, rest] = /^[\s\w.]*\.(runIf|skipIf)\((.*)/s.exec(lines.slice(first).join('\n')) ?? [];
  if (rest === undefined) return undefined;
  let end = 0;
  for (let depth = 1; depth > 0 && end < rest.length; end++) {
    depth += Number(rest[end] === '(') - Number(rest[end] === ')');
  }
  return `${kind === 'runIf' ? 'needs' : 'since'} ${rest.slice(0, end - 1).trim()}`;
}

function reasonOf(test: TestCase): string {
  const source = readFileSync(test.module.moduleId, 'utf8');
  const conditions = new Set<string | undefined>();
  for (let task: TestCase | TestSuite | TestModule = test; task.type !== 'module'; task = task.parent) {
    if (task.options.mode === 'skip' && task.location) conditions.add(conditionAt(source, task.location.line));
  }
  conditions.delete(undefined);
  return [...conditions].join(', ') || 'by a helper or a hook of the file';
}
