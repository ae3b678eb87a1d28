/** The way into a rehearsal, whose code is loaded only if there is one. */
import { performance } from 'node:perf_hooks';
import type { Logger } from '../../base/logger.ts';
import type { Model } from './scratch-node.ts';

/** Rehearses for about so long at most. A rehearsal that fails leaves the thread cold, and harms nothing else. */
export async function rehearseFor(forMs: number, model: Model, logger: Logger): Promise<void> {
  if (forMs === 0) return;
  const endMs = performance.now() + forMs;
  try {
    const { rehearse } = await import('./rehearse.ts');
    const { exchangeCount, problems } = await rehearse(model, () => performance.now() > endMs);
    logger.debug('Rehearsed', { exchangeCount, problems, ms: Math.round(performance.now() - endMs + forMs) });
  } catch (error) {
    logger.warning('The rehearsal has failed, so the first requests will be slower', { error });
  }
}
