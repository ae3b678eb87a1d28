/** Replaces the function libraries of the node by those of a data set that was taken over. */
import { dumpLibraries } from '../../commands/scripting/library-payload.ts';
import type { Host } from '../host.ts';
import { runInternally } from '../doors/internal-client.ts';

/** Replaces all libraries by `sources`. Rejects with the reason if one of them cannot be loaded; then those before stay. */
export async function replaceFunctions(host: Pick<Host, 'pool' | 'door'>, sources: readonly Uint8Array[]): Promise<void> {
  if (sources.length === 0 && host.pool.control.scripts.functions.libraries.length === 0) return;
  await runInternally(host.door, 'FUNCTION', 'RESTORE', dumpLibraries(sources), 'FLUSH');
}
