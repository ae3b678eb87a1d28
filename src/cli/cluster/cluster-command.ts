/** Runs `tessera cluster …`. Exit codes: 0 all is well, 1 the command failed or the cluster is not well, 2 wrong arguments. */
import { parseClusterArguments } from '../arguments.ts';
import { isFleetAction } from './fleet-arguments.ts';
import { interruption } from '../interrupt.ts';
import { createCluster, startCluster } from './local-cluster.ts';
import { runCommand } from '../run-command.ts';
import { showStatus } from './show-status.ts';
import { stopNodes } from '../local/stop-nodes.ts';
import type { Terminal } from '../terminal.ts';
import { clusterUsage } from '../usage.ts';

/** Runs the command. `argv` has the words after `tessera cluster`. */
export async function runClusterCommand(argv: readonly string[]): Promise<void> {
  await runCommand('cluster', argv, (terminal) => run(argv, terminal));
}

/** Does what is asked for, and returns whether all is well. */
async function run(argv: readonly string[], terminal: Terminal): Promise<boolean> {
  const [action = '', ...words] = argv;
  if (isFleetAction(action)) {
    // These commands read RDB files, which the others need no code for.
    const { runFleetCommand } = await import('./fleet-command.ts');
    return await runFleetCommand(action, words, { terminal, environment: process.env, signal: interruption('run the same command again to finish it') });
  }
  const request = parseClusterArguments(argv, process.env);
  if (request.action === 'status') return await showStatus(request, terminal);
  if (request.action === 'create') await createCluster(request, terminal);
  else if (request.action === 'start') await startCluster(request.dir, terminal);
  else if (request.action === 'stop') await stopNodes(request.dir, 'cluster', terminal);
  else terminal.say(clusterUsage.trimEnd());
  return true;
}
