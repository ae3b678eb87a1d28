/**
 * A reporter that writes the counts of a run, and the reason for each skipped test, to `--outputFile`. Vitest knows no
 * reason for `runIf`, so its condition is read from the source. That needs `--includeTaskLocation`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Reporter, TestCase, TestModule, TestSuite, Vitest } from 'vitest/node';
import { isLong } from './long-run.ts';

export interface RunReport {
  readonly isLong?: boolean;
  passedCount: number;
  /** Failed tests with their errors, and the names of files and suites that failed outside their tests. */
  readonly failed: string[];
  readonly skipped: { readonly file: string; readonly reason: string }[];
}

export default class RunReporter implements Reporter {
  #path = '';

  onInit({ config }: Vitest): void {
    this.#path = String(config.outputFile);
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
    writeFileSync(this.#path, JSON.stringify(report));
  }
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
