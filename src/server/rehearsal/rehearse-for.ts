/** The way into a rehearsal, whose code is loaded only if there is one. */
import { flushCompileCache } from 'node:module';
import { performance } from 'node:perf_hooks';
import { trimAllocator } from '../../base/large-garbage.ts';
import type { Logger } from '../../base/logger.ts';
import { shrinkHeap } from '../../base/thread-start.ts';
import type { Door } from '../../door/door.ts';
import { IdleTime } from './idle-time.ts';
import type { RehearsalLength } from './rehearsal-length.ts';
import type { Outcome } from './rehearse.ts';
import type { Model } from './scratch-node.ts';

/**
 * Resolves when the door may open, which must have no clients yet. `ended` resolves when the sequel is over too. A
 * rehearsal that fails leaves the thread cold, and harms nothing else.
 */
export async function rehearseFor(
  length: RehearsalLength | undefined,
  model: Model,
  logger: Logger,
  door?: Door,
): Promise<{ readonly ended: Promise<void> }> {
  if (length === undefined) return { ended: Promise.resolve() };
  const fromMs = performance.now();
  const isOver = (): boolean => performance.now() - fromMs > length.msMax;
  const mayOpen = Promise.withResolvers<void>();
  let message = 'Warmed up';
  const report = (outcome: Outcome): void => {
    flushCompileCache();
    logger.debug(message, { ...outcome, ms: Math.round(performance.now() - fromMs) });
    message = 'Warmed up further while idle';
    mayOpen.resolve();
  };
  // The scratch clients need the commands' own names, which real ones must not have.
  const hasSequel = length.hasSequel === true && model.commandNames.size === 0 && door !== undefined;
  const idleTime = hasSequel ? new IdleTime(door) : undefined;
  const sequel = idleTime && { begin: report, next: () => idleTime.next() };
  const ended = import('./rehearse.ts')
    .then(async ({ rehearse }) => report(await rehearse(model, length.passesMax, isOver, sequel)))
    .then(() => returnGarbage(idleTime))
    .catch((error: unknown) =>
      logger.warning('The warm-up has failed, so the first requests will be slower', { error }),
    );
  await Promise.race([mayOpen.promise, ended]);
  return { ended };
}

async function returnGarbage(idleTime: IdleTime | undefined): Promise<void> {
  if (idleTime === undefined || !(await idleTime.next())) return;
  shrinkHeap();
  trimAllocator();
}
