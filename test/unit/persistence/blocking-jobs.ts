/** The jobs on files as plain functions, for disks in memory. */
import { type BatchCut, makeCut, planCut } from '../../../src/persistence/batch-cut.ts';
import * as compaction from '../../../src/persistence/compaction.ts';
import { type FileJob, runBlocking } from '../../../src/persistence/file-job.ts';
import type { Files } from '../../../src/persistence/files.ts';
import * as logEnd from '../../../src/persistence/log-end.ts';
import * as manifest from '../../../src/persistence/manifest.ts';
import * as recoveryPlan from '../../../src/persistence/recovery-plan.ts';
import * as recovery from '../../../src/persistence/recovery.ts';

export const addIncrement = blocking(compaction.addIncrement);
export const adoptBase = blocking(compaction.adoptBase);
export const dropTornEnd = blocking(logEnd.dropTornEnd);
export const planRecovery = blocking(recoveryPlan.planRecovery);
export const readManifest = blocking(manifest.readManifest);
export const repairLog = blocking(recovery.repairLog);

export function cutIncomplete(...[files, plan, surveys]: Parameters<typeof planCut>): BatchCut | undefined {
  const cut = planCut(files, plan, surveys);
  return cut === undefined ? undefined : runBlocking(files, makeCut(files, plan, surveys, cut));
}

function blocking<Rest extends unknown[], Result>(job: (files: Files, ...rest: Rest) => FileJob<Result>): (files: Files, ...rest: Rest) => Result {
  return (files, ...rest) => runBlocking(files, job(files, ...rest));
}
