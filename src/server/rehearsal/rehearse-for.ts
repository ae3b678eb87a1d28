/** The way into a rehearsal, whose code is loaded only if there is one. */
import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { uncounted } from '../../base/busy-share.ts';
import type { Logger } from '../../base/logger.ts';
import { Counter, type ShardStats } from '../../channel/shard-stats.ts';
import type { Model } from './scratch-node.ts';

/** Ends what is left of a rehearsal. */
export type EndRehearsal = () => Promise<void>;

export interface RealDoor {
  readonly stats: ShardStats;
  readonly door: { readonly loading: boolean };
}

const lookMs = 20;
/** With so many commands on data the door is in use. Fewer may be a probe's. */
export const commandsMax = 16;

/**
 * Resolves after about `forMs` at most. The rest of the rehearsal runs while data loads or the door is idle, and ends
 * when the door's `stats` show clients' commands. One that fails leaves the thread cold, and harms nothing else.
 */
export async function rehearseFor(
  forMs: number,
  model: Model,
  { stats, door }: RealDoor,
  logger: Logger,
): Promise<EndRehearsal | undefined> {
  if (forMs === 0) return undefined;
  const endMs = performance.now() + forMs;
  const countCommands = (): number => stats.get(Counter.directCommands) + stats.get(Counter.queuedCommands);
  const commandsBefore = countCommands();
  const timeOver = Promise.withResolvers<void>();
  let isEnded = false;
  const isOver = (): boolean => {
    if (performance.now() > endMs) timeOver.resolve();
    return isEnded || Math.abs(countCommands() - commandsBefore) >= commandsMax;
  };
  // The long passes would keep V8's compiler from the code that loads.
  const giveWay = async (): Promise<void> => {
    while (performance.now() > endMs && !isOver() && door.loading) await delay(lookMs);
  };
  const done = run(model, logger, isOver, giveWay);
  await Promise.race([done, timeOver.promise]);
  return () => {
    isEnded = true;
    return done;
  };
}

async function run(model: Model, logger: Logger, isOver: () => boolean, giveWay: () => Promise<void>): Promise<void> {
  const fromMs = performance.now();
  try {
    const { rehearse } = await import('./rehearse.ts');
    const { exchangeCount, problems } = await uncounted(() => rehearse(model, isOver, giveWay));
    logger.debug('Rehearsed', { exchangeCount, problems, ms: Math.round(performance.now() - fromMs) });
  } catch (error) {
    logger.warning('The rehearsal has failed, so the first requests will be slower', { error });
  }
}
