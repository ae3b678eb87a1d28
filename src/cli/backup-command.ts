/** `tessera backup` fetches a node's data over its client port, and writes it to a file or to standard output. */
import { SLOT_COUNT } from '../base/crc16.ts';
import { formatAmount } from './amounts.ts';
import { isErrorReply, withClient } from './connect.ts';
import type { Access, Address, Client } from './connect.ts';
import { fetchSnapshot, streamSnapshot } from './fetch-snapshot.ts';
import { interruptible, interruption } from './interrupt.ts';
import { firstContact, firstContactReason, reasonOf } from './reason.ts';
import { isMyself, parseNodeLines, parsePairs } from './replies.ts';
import { countSlots } from './slot-ranges.ts';
import { isStandardOutput } from './standard-streams.ts';
import type { Terminal } from './terminal.ts';
import { CommandError } from './usage.ts';

interface BackupRequest {
  readonly action: 'backup';
  readonly from: Address;
  readonly access: Access;
  readonly path: string;
  /** Whether it is enough to have the keys of this node, although its cluster has others. */
  readonly isNodeOnly: boolean;
}

export async function runBackup(request: BackupRequest, terminal: Terminal): Promise<void> {
  try {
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
    throw new CommandError(reasonOf(error), { cause: error });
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
