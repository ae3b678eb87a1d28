/** Decides whether threads rehearse, and for how long. */
import { hostLimits, processRoomBytes } from '../../base/host-limits.ts';
import type { ConfigValues } from '../../config/options.ts';
import { Leash } from '../../lifecycle/leash.ts';

/** A rehearsal ends at the first of these limits. */
export interface RehearsalLength {
  readonly passesMax: number;
  readonly msMax: number;
}

/** Nobody serves while a lone server starts. One pass shows V8 all branches, so that it deoptimizes little later. */
const ofLoneServer = { passesMax: 1, msMax: 800 };
/** The other doors are overloaded meanwhile. */
const ofFurtherDoor = { passesMax: Infinity, msMax: 800 };
/** Other nodes serve while a member or a replica starts. */
const ofMember = { passesMax: Infinity, msMax: 3000 };
/** A rehearsal takes up to 40 MB, which should be a small share of what the process can still take. */
const availableBytesMin = 256 * 2 ** 20;

export function rehearses(values: ConfigValues, roomBytes = processRoomBytes): boolean {
  const { rehearsal, witness, 'maxmemory-process': limitBytes } = values;
  if (rehearsal !== 'auto') return rehearsal === 'yes';
  // Servers of the testing library, and the short-lived ones of our own tests, are to start quickly.
  const isShortLived = Leash.isThere(process.env) || process.env['TESSERA_SKIP_REHEARSAL'] === 'yes';
  if (witness || isShortLived) return false;
  // Under `ulimit -v` the data needs the address space of a scratch node.
  return hostLimits().addressSpaceBytes === Infinity && roomBytes(limitBytes) >= availableBytesMin;
}

/** Returns undefined for no rehearsal. */
export function rehearsalLength(values: ConfigValues, isAtStart: boolean): RehearsalLength | undefined {
  if (!rehearses(values)) return undefined;
  if (!isAtStart) return ofFurtherDoor;
  const isMember = values.group.length > 0 || values['cluster-enabled'] || values.replicaof !== undefined;
  return isMember ? ofMember : ofLoneServer;
}
