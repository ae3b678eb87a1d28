/** Takes back what the configuration asks for and this Node cannot do, or a witness does not need. */
import type { Config } from '../config/config.ts';
import { canHandOverSockets } from '../socket/can-hand-over.ts';

/** A witness holds no data, so it may share its configuration with the members that do. Called before any thread has started. */
export function fitToWitness(config: Config): void {
  if (!config.values.witness) return;
  config.adjust({ 'shards': 1, 'io-threads': 1, 'appendonly': false, 'save': [], 'cold-directory': '' });
  config.onChange(['appendonly', 'save'], ({ appendonly, save }) => {
    if (appendonly || save.length > 0) throw new Error('A witness holds no data');
  });
}

/** Called before any thread has started. Returns warnings for the log. */
export function fitToNode(config: Config): string[] {
  const wanted = config.values['io-threads'];
  if (wanted === 1 || canHandOverSockets()) return [];
  config.adjust({ 'io-threads': 1 });
  return [
    `Node ${process.version} cannot hand sockets to other threads, so io-threads has been reduced from ${wanted} to 1. ` +
    "Update Node, or run 'tessera --version' once, which fetches one that can.",
  ];
}
