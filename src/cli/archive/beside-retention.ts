/** Lets a check of an archive run while retention deletes. That begins with the oldest manifests, which tells it from a loss. */
import type { Catalog } from '../../archive/catalog.ts';
import type { Line } from '../../archive/line.ts';

const triesMax = 10;

/** Repeats a check that rejects, or whose result is not good, if the beginning of a line has been deleted meanwhile. */
export async function besideRetention<T>(
  catalog: Catalog, check: (lines: readonly Line[]) => Promise<T>, isGood: (result: T) => boolean = () => true,
): Promise<T> {
  let lines = await catalog.lines();
  for (let tries = 1; ; tries++) {
    const checked = check(lines);
    if (tries === triesMax || await checked.then(isGood, () => false)) return await checked;
    const oldest = lines.flatMap((line) => snapshotsOf(line).slice(0, 1));
    lines = await catalog.lines();
    const left = new Set(lines.flatMap(snapshotsOf));
    if (oldest.every((name) => left.has(name))) return await checked;
  }
}

function snapshotsOf({ terms }: Line): string[] {
  return terms.flatMap(({ snapshots }) => snapshots.map(({ name }) => name));
}
