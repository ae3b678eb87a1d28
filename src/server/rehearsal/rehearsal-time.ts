/** Decides whether threads rehearse, and for how long at most. */
import { hostLimits } from '../../base/host-limits.ts';
import type { ConfigValues } from '../../config/options.ts';
import { Leash } from '../../lifecycle/leash.ts';

/** Clients wait for a lone server, and for a further door. */
const awaitedMs = 800;
/** Other nodes serve while a member or a replica starts. */
const memberMs = 3000;

export function rehearses({ rehearsal, witness }: ConfigValues): boolean {
  if (rehearsal !== 'auto') return rehearsal === 'yes';
  // Servers of the testing library, and the short-lived ones of our own tests, are to start quickly.
  const isShortLived = Leash.isThere(process.env) || process.env['TESSERA_SKIP_REHEARSAL'] === 'yes';
  // Under `ulimit -v` the data needs the address space of a scratch node.
  return !witness && !isShortLived && hostLimits().addressSpaceBytes === Infinity;
}

/** Returns the time for a door; 0 for no rehearsal. */
export function rehearsalMs(values: ConfigValues, isAtStart: boolean): number {
  if (!rehearses(values)) return 0;
  const isMember = values.group.length > 0 || values['cluster-enabled'] || values.replicaof !== undefined;
  return isAtStart && isMember ? memberMs : awaitedMs;
}
