/** Decides with how many workers a node begins. */
import type { ConfigValues } from '../../config/options.ts';

/** Whether each shard has a worker of its own for good. Tests ask for that, since their loads would start only one. */
export function keepsAllWorkers(values: ConfigValues): boolean {
  return values['io-threads-always-active'] && process.env['TESSERA_ALL_WORKERS'] === 'yes';
}
