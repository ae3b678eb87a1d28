/**
 * Truncates the logs of all shards to one moment, or none of them. The caller holds the directory's lock.
 *
 *   1. All logs are verified, and the cuts are planned (rewind-plan.ts).
 *   2. The tails are copied to `dropped/`.
 *   3. The layout gets the line `rewinding <second>`, with which no server starts.
 *   4. The logs are truncated, and the line is removed.
 *
 * After a crash in step 4, a rewind to the same second finishes the work.
 */
import { piecesOf, truncateLog } from './batch-cut.ts';
import { type FileJob, sideBySide } from './file-job.ts';
import type { Files } from './files.ts';
import { historyName, readLayout, shardDirectory, writeLayout } from './layout.ts';
import { dropTornEnd, keepAside } from './log-end.ts';
import { manifestName } from './manifest.ts';
import { PersistenceError } from './persistence-error.ts';
import { findManifestName, type OwnPlan, planRecovery } from './recovery-plan.ts';
import { checkShard } from './recovery.ts';
import { type LogCut, planRewind } from './rewind-plan.ts';

/** Drops the writes from the Unix time `second` on, and returns their number. Throws PersistenceError. */
export function* rewindLogs(files: Files, root: string, second: number): FileJob<number> {
  const plan = yield* verifiedLogs(files, root, second);
  const { rewinding, ...layout } = readLayout(files, root)!;
  const cuts = planRewind(files, plan, second);
  const writeCount = cuts.reduce((sum, cut) => sum + cut.writeCount, 0);
  if (rewinding === undefined) {
    if (writeCount === 0) throw new PersistenceError('No write has a timestamp of that second or later');
    yield* copyTails(files, root, cuts, second);
    // Replicas must not continue from the offset of the last shutdown.
    files.remove(`${root}/${historyName}`);
    writeLayout(files, root, { ...layout, rewinding: second });
  }
  yield* sideBySide(cuts.map(({ paths, offset }) => truncateLog(files, paths, offset)));
  writeLayout(files, root, layout);
  return writeCount;
}

/** Checks the logs, and cuts off the holes that a power loss has left, as a start does. */
function* verifiedLogs(files: Files, root: string, rewinding: number): FileJob<OwnPlan> {
  const manifest = findManifestName(files, shardDirectory(root, readLayout(files, root)?.generation ?? 0, 0));
  const appendFilename = manifest?.slice(0, -manifestName('').length) ?? 'appendonly.aof';
  const plan = yield* planRecovery(files, { root, appendFilename, shardCount: 1, loadTruncated: true, rewinding });
  if (plan.kind !== 'own') throw new PersistenceError(`${root} has no append only files of Tessera`);
  for (const hole of checkShard(files, plan, 0)) yield* dropTornEnd(files, root, hole);
  return plan;
}

function* copyTails(files: Files, root: string, cuts: readonly LogCut[], second: number): FileJob {
  const copies: string[] = [];
  for (const cut of cuts.filter(({ writeCount }) => writeCount > 0)) {
    const copy = yield* keepAside(files, root, `shard-${cut.log}.since-${second}.aof`, piecesOf(files, cut.paths, cut));
    if (copy === undefined) {
      for (const path of copies) files.remove(path);
      throw new PersistenceError(`The later writes cannot be copied to ${root}/dropped: check its room and its owner`);
    }
    copies.push(copy);
  }
}
