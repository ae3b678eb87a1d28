/** The way into a rehearsal, whose code is loaded only if there is one. */
import { flushCompileCache } from 'node:module';
import { performance } from 'node:perf_hooks';
import type { Logger } from '../../base/logger.ts';
import type { RehearsalLength } from './rehearsal-length.ts';
import type { Model } from './scratch-node.ts';

/** The thread must have no clients yet. A rehearsal that fails leaves it cold, and harms nothing else. */
export async function rehearseFor(length: RehearsalLength | undefined, model: Model, logger: Logger): Promise<void> {
  if (length === undefined) return;
  const fromMs = performance.now();
  const isOver = (): boolean => performance.now() - fromMs > length.msMax;
  try {
    const { rehearse } = await import('./rehearse.ts');
    const { exchangeCount, problems } = await rehearse(model, length.passesMax, isOver);
    flushCompileCache();
    logger.debug('Warmed up', { exchangeCount, problems, ms: Math.round(performance.now() - fromMs) });
  } catch (error) {
    logger.warning('The warm-up has failed, so the first requests will be slower', { error });
  }
}
