/** Has all who want the append-only files synced share their syncs. */
import type { LogFiles } from './node.ts';

/** The running sync of each node's files, and the next, which is shared by all who ask for one meanwhile. */
const syncs = new WeakMap<LogFiles, { current: Promise<void>; next?: Promise<void> | undefined }>();

/** Resolves once everything written so far is synced. There is one sync at a time. */
export function syncTogether(files: LogFiles): Promise<void> {
  const known = syncs.get(files) ?? { current: Promise.resolve() };
  syncs.set(files, known);
  known.next ??= known.current
    .catch(() => undefined)
    .then(() => {
      known.next = undefined;
      known.current = files.sync();
      return known.current;
    });
  return known.next;
}
