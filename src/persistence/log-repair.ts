/**
 * Makes a log whole again before it is continued: cuts a torn tail off its last file and appends the
 * transactions it lacks, copied as they are from the logs that have them. What the file holds may have
 * been written by a process that died before its sync, so it is synced in any case.
 */
import { assert } from '../base/assert.ts';
import { selectCommand } from '../effects/effect-writer.ts';
import type { Files } from './files.ts';
import { ifThereIsRoom } from './full-disk.ts';
import type { LogReport, MissingTransaction } from './log-report.ts';
import type { LogPlan } from './recovery-plan.ts';
import { writeFully } from './write-fully.ts';

const copyBytes = 1 << 20;

/** Returns false if the disk has no room for what the log lacks. The log must not be continued then. */
export function repairLog(
  files: Files, logs: readonly LogPlan[], report: LogReport, missing: readonly MissingTransaction[],
): boolean {
  const file = files.open(logs[report.log]!.paths.at(-1)!, 'write');
  try {
    if (report.torn !== undefined) files.truncate(file, report.endOffset);
    const isWhole = ifThereIsRoom(() => append(files, logs, missing, file, report.endOffset));
    if (!isWhole) files.truncate(file, report.endOffset);
    files.sync(file);
    return isWhole;
  } finally {
    files.close(file);
  }
}

function append(files: Files, logs: readonly LogPlan[], missing: readonly MissingTransaction[], file: number, endOffset: number): void {
  let position = endOffset;
  for (const { source, transaction } of missing) {
    const select = selectCommand(transaction.db);
    writeFully(files, file, select, position);
    position += select.length;
    const path = logs[source]!.paths[transaction.fileIndex]!;
    position += copyRange(files, path, transaction, file, position);
  }
}

/** Copies a range of the file at `path` to `target`. Returns the number of bytes copied. */
export function copyRange(
  files: Files, path: string, { offset: start, endOffset: end }: { offset: number; endOffset: number }, target: number, position: number,
): number {
  const source = files.open(path, 'read');
  try {
    const buffer = new Uint8Array(Math.min(copyBytes, end - start));
    for (let at = start; at < end;) {
      const count = files.read(source, buffer, 0, Math.min(buffer.length, end - at), at);
      assert(count > 0, 'what has been read is still there');
      writeFully(files, target, buffer.subarray(0, count), position + (at - start));
      at += count;
    }
    return end - start;
  } finally {
    files.close(source);
  }
}
