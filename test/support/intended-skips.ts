/** The skips that a release accepts. Any other means that its host lacks a program or a privilege. */
import type { RunReport } from './run-report.ts';

/** Conditions that choose among the variants of a test, and do not depend on the host. */
const variants = new Set([
  'needs records',
  'needs wire',
  'since wire',
  'since isCluster',
  'needs index === 1',
  'needs threadCount > 0',
  "needs isLong && kind === 'tessera'",
]);
/** The workflows run test/deploy in a job of its own. Client libraries are tried as far as they are there. */
const elsewhere = /^test\/(deploy\/|timing\/ride-through|docs\/client-snippets)/;

export function isIntended({ file, reason }: RunReport['skipped'][number], isLong: boolean): boolean {
  if (!isLong && dependsOnSize(reason)) return true;
  return elsewhere.test(file) || variants.has(reason);
}

export function dependsOnSize(reason: string): boolean {
  return /\bisLong\b|\bsized\(/.test(reason);
}
