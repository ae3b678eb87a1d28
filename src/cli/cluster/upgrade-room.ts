/** Warns before a rolling upgrade of nodes that may be too full for it. */
import { tesseraCommit, tesseraVersion } from '../../config/version.ts';
import { formatAmount } from '../amounts.ts';
import type { NodeFigures } from './node-figures.ts';
import type { Report } from './report.ts';

/**
 * The most that a key has grown since any earlier build: a collection now keeps its size in its entry
 * (test/unit/keyspace/small-values.test.ts).
 */
const growthBytesPerKey = 8;

/** Returns a warning if a node runs another build than this command, and might refuse writes after its restart. */
export function upgradeWarning(name: string, figures: NodeFigures): string | undefined {
  const { server, keys, usedBytes, maxBytes, policy } = figures;
  const isOtherBuild = server.startsWith('Tessera') && server !== `Tessera ${tesseraVersion}+${tesseraCommit}`;
  const neededBytes = usedBytes + keys * growthBytesPerKey;
  if (!isOtherBuild || maxBytes === 0 || neededBytes <= maxBytes || policy?.startsWith('allkeys')) return undefined;
  return (
    `${name} may need up to ${formatAmount(neededBytes)} for its data after an upgrade, and has maxmemory ` +
    `${formatAmount(maxBytes)} with ${policy}: raise that first, or writes may get OOM`
  );
}

/** Adds the warnings for the nodes that are to be restarted. */
export function noteUpgradeRoom(report: Report, nodes: readonly (readonly [name: string, NodeFigures | null])[]): void {
  for (const [name, figures] of nodes) {
    const warning = figures === null ? undefined : upgradeWarning(name, figures);
    if (warning !== undefined) report.note(warning);
  }
}
