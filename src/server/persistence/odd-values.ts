/** Tells in the log what was odd about the values of a file: in one line for all, since a data set may have many. */
import type { Logger } from '../../base/logger.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { DumpReport } from '../../persistence/load-dump.ts';
import { LeftOut } from '../../persistence/rdb/left-out.ts';
import type { Host } from '../host.ts';

/** Begins to watch what the shards load. The returned function writes the lines, if there is anything to tell. */
export function watchValues({ pool, logger }: Pick<Host, 'pool' | 'logger'>): (path: string) => void {
  const countOf = (counter: number): number => pool.stats.reduce((sum, stats) => sum + stats.get(counter), 0);
  const [mendedBefore, emptyBefore] = [countOf(Counter.mendedValues), countOf(Counter.emptyValues)];
  return (path) => {
    const mended = countOf(Counter.mendedValues) - mendedBefore;
    const empty = countOf(Counter.emptyValues) - emptyBefore;
    if (mended > 0) logger.warning(`${path} holds ${keys(mended)} with a value that contradicts itself, such as a wrong count or an element that is there twice. What can be read was loaded, and the rest repaired`);
    if (empty > 0) logger.warning(`${path} holds ${keys(empty)} with a collection that has no elements. They are left out, as redis-server does it`);
  };
}

/** Tells what was left out of the file at `path`. */
export function tellLeftOut(logger: Logger, path: string, { modules, keys: unreadable }: LeftOut): void {
  for (const name of modules) {
    logger.warning(
      `${path} holds data of the module ${name} that cannot be read, ` +
        `and skip-unreadable-keys is set, so it is left out`,
    );
  }
  if (unreadable.size === 0) return;
  const count = [...unreadable.values()].reduce((sum, each) => sum + each, 0);
  const reasons = [...unreadable].map(([reason, each]) => `${each} with ${reason}`).join(', ');
  logger.warning(`${path} holds ${keys(count)} whose values cannot be read, and skip-unreadable-keys is set, so they are left out: ${reasons}`);
}

/** Brings together what the reader and the shards have left out. */
export function allLeftOut({ modules, leftOut }: DumpReport, damagedCount: number): LeftOut {
  const all = new LeftOut();
  for (const name of modules) all.modules.add(name);
  for (const [reason, count] of leftOut) all.noteKey(reason, count);
  if (damagedCount > 0) all.noteKey('a value that is damaged', damagedCount);
  return all;
}

function keys(count: number): string {
  return count === 1 ? '1 key' : `${count} keys`;
}
