/** The figures of the keys that `metrics-key-patterns` names. */
import type { PatternUsage } from '../../observe/prefixes/report.ts';
import type { Exposition } from './exposition.ts';

export function addPatterns(metrics: Exposition, usages: readonly PatternUsage[]): void {
  for (const { db, pattern, keyCount, bytes, persistentBytes, idleBytes } of usages) {
    const labels = { db: `db${db}`, pattern: Buffer.from(pattern, 'latin1').toString() };
    metrics.add('gauge', 'tessera_pattern_keys', keyCount, labels);
    metrics.add('gauge', 'tessera_pattern_bytes', bytes, labels);
    metrics.add('gauge', 'tessera_pattern_without_expiry_bytes', persistentBytes, labels);
    metrics.add('gauge', 'tessera_pattern_idle_bytes', idleBytes, labels);
  }
}
