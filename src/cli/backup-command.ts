/**
 * `tessera backup …` writes a node's data to a file or to standard output. It fetches the data over the node's client port. Exit codes: 0 done, 1
 * failed, 2 wrong arguments.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { formatAmount } from './amounts.ts';
import { type BackupRequest, parseBackupArguments } from './arguments.ts';
import { isErrorReply, withClient } from './connect.ts';
import type { Client } from './connect.ts';
import { fetchSnapshot, streamSnapshot } from './fetch-snapshot.ts';
import { interruptible, interruption } from './interrupt.ts';
import { firstContact, firstContactReason, reasonOf } from './reason.ts';
import { isMyself, parseNodeLines, parsePairs } from './replies.ts';
import { countSlots } from './slot-ranges.ts';
import { isStandardOutput } from './standard-streams.ts';
import { processTerminal } from './terminal.ts';
import { backupUsage, CommandError, UsageError } from './usage.ts';

/** Runs the command. `argv` has the words after `tessera backup`. */
export async function runBackupCommand(argv: readonly string[]): Promise<void> {
  const terminal = processTerminal();
  try {
    const request = parseBackupArguments(argv, process.env);
    if (request.action === 'help') return terminal.say(backupUsage.trimEnd());
    const share = request.isNodeOnly ? undefined : await askForShare(request);
    const warn = (text: string): void => terminal.complain(`WARNING: ${text}.`);
    if (isStandardOutput(request.path)) {
      // There is nothing to clean up, so a signal may end the process at once, also while nobody reads the output.
      await streamSnapshot({ ...request, warn, signal: new AbortController().signal });
    } else {
      const { bytes } = await interruptible((signal) => fetchSnapshot({ ...request, warn, signal }), interruption(`${request.path} is as it was`));
      terminal.say(`${request.path}: ${formatAmount(bytes)}`);
    }
    if (share === undefined) return;
    terminal.complain(`WARNING: this is no backup of the cluster. The node has ${share}, and the file lacks the keys of the other nodes.
"tessera cluster backup HOST:PORT DIR" saves the whole cluster; --node-only says that this node alone is meant.`);
  } catch (error) {
    process.exitCode = error instanceof UsageError ? 2 : 1;
    const advice = error instanceof UsageError ? '\n"tessera backup --help" tells how.' : '';
    terminal.complain(`tessera backup: ${error instanceof CommandError || error instanceof UsageError ? error.message : reasonOf(error)}${advice}`);
  }
}

async function askForShare({ from, access }: BackupRequest): Promise<string | undefined> {
  return await firstContact(() => withClient(from, { ...access, silenceMsMax: 60_000 }, shareOfCluster)).catch((error: unknown) => {
    // A node that will not tell, as one that is busy, may still give its data.
    if (isErrorReply(error)) return undefined;
    throw new CommandError(firstContactReason(error, access.tls !== undefined), { cause: error });
  });
}

/** Says which part of a cluster the node has; undefined if it has all keys. */
async function shareOfCluster(client: Client): Promise<string | undefined> {
  // Every user may send HELLO. Servers that do not know it tell their mode in INFO.
  const isCluster = await client.call('HELLO', '2').then((reply) => parsePairs(reply).get('mode') === 'cluster', async (error: unknown) => {
    if (!isErrorReply(error)) throw error;
    return (await client.text('INFO', 'cluster')).includes('cluster_enabled:1');
  });
  if (!isCluster) return undefined;
  const lines = await client.text('CLUSTER', 'NODES').then(parseNodeLines, () => undefined);
  const me = lines?.find(isMyself);
  if (lines === undefined || me === undefined) return 'a part of the slots';
  const count = countSlots((lines.find(({ id }) => id === me.primaryId) ?? me).slots) - me.open.filter(({ direction }) => direction === 'to').length;
  return count === SLOT_COUNT ? undefined : `${count} of the ${SLOT_COUNT} slots`;
}
