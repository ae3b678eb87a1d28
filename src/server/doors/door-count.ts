/** Decides how many front doors have threads of their own. The main thread has one more. */
import type { ConfigValues } from '../../config/options.ts';
import { canHandOverSockets } from '../../socket/can-hand-over.ts';

export type DoorSettings = Pick<ConfigValues, 'io-threads'> & Partial<Pick<ConfigValues, 'group' | 'sync-replication' | 'witness'>>;

/** With `io-threads 1` the main thread serves clients, unless it keeps leases: no client's command may then hold it up. */
export function doorThreadCount({ 'io-threads': wanted, group = [], 'sync-replication': sync, witness }: DoorSettings): number {
  if (wanted > 1) return wanted;
  return (group.length > 0 || sync === 'yes') && witness !== true && canHandOverSockets() ? 1 : 0;
}
