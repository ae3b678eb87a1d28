/**
 * Prints what failed and what was skipped in some runs: `node test/support/summarize-runs.ts REPORT...`. The last line
 * counts all tests. Exits with 1 if one failed, or if a run left no report (run-report.ts) or passed no test. With
 * NO_SKIPS=yes a skipped test counts as failed too, unless intended-skips.ts has it.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isIntended } from './intended-skips.ts';
import type { RunReport } from './run-report.ts';

let [passedCount, failedCount, skippedCount] = [0, 0, 0];
for (const path of process.argv.slice(2)) {
  const report: RunReport = existsSync(path)
    ? JSON.parse(readFileSync(path, 'utf8'))
    : { passedCount: 0, failed: ['the run ended without a report'], skipped: [] };
  if (report.passedCount + report.failed.length === 0) report.failed.push('no test has run');
  if (process.env['NO_SKIPS'] === 'yes') {
    const unintended = report.skipped.filter((test) => !isIntended(test, report.isLong === true));
    report.failed.push(...new Set(unintended.map(({ file, reason }) => `${file} has skipped tests: ${reason}`)));
  }
  console.log(`${basename(path, '.json')} (${report.passedCount} passed)`);
  for (const name of report.failed) console.log(`  FAILED: ${name}`);
  for (const [reason, tests] of Map.groupBy(report.skipped, (test) => test.reason)) {
    const files = [...new Set(tests.map(({ file }) => file))];
    const text = reason === 'needs isLong' ? 'only test:system has them' : `${reason} (${files.join(', ')})`;
    console.log(`  ${tests.length} skipped: ${text}`);
  }
  passedCount += report.passedCount;
  failedCount += report.failed.length;
  skippedCount += report.skipped.length;
}
console.log(`\n${passedCount} passed, ${failedCount} failed, ${skippedCount} skipped`);
if (passedCount === 0 || failedCount > 0) process.exitCode = 1;
