/** Asks the npm registry for releases of Node. */
import { execFileSync } from 'node:child_process';

export interface NodeRelease {
  readonly version: string;
  readonly integrity: string;
}

/** Returns a package's newest release in a range. npm itself would prefer the release that is tagged `latest`. */
export function newestRelease(name: string, range: string): NodeRelease {
  const words = ['view', `${name}@${range}`, 'version', 'dist.integrity', '--json'];
  const found: unknown = JSON.parse(execFileSync('npm', words, { encoding: 'utf8' }));
  const releases = [found].flat() as Record<'version' | 'dist.integrity', string>[];
  const newest = releases.toSorted((a, b) => a.version.localeCompare(b.version, 'en', { numeric: true })).at(-1)!;
  return { version: newest.version, integrity: newest['dist.integrity'] };
}
