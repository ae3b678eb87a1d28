/** REPLICAOF and its old name SLAVEOF: whom the server follows. */
import { wordBytes } from '../../protocol/ascii.ts';
import { replicaofInGroup } from '../../protocol/group-errors.ts';
import * as errors from '../../protocol/replication-errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { PromotionRefusal } from '../call/replication.ts';
import type { DoorCommand } from '../table/command.ts';
import { doorRow } from './family.ts';

const no = wordBytes('no');
const one = wordBytes('one');
const portMax = 65_535;

export const replicaof = row('replicaof', '5.0.0');
export const slaveof = row('slaveof', '1.0.0');

function row(name: string, since: string): DoorCommand {
  return doorRow(name, {
    arity: 3, flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
    since, summary: 'Has the server follow another one, or no one.', syntax: `${name.toUpperCase()} <host port | NO ONE>`,
    execute,
  });
}

function execute(call: DoorCall): void | Promise<void> {
  const { replication, config, logger } = call.server;
  if (config.values['cluster-enabled']) return call.fail(errors.replicaofInCluster);
  if (call.server.group !== undefined) return call.fail(replicaofInGroup);
  const { following, failover } = replication.figures();
  if (failover !== 'no-failover') return call.fail(errors.replicaofWhileFailingOver);
  const client = call.session.connection.peerAddress;
  if (call.is(1, no) && call.is(2, one)) {
    if (following === undefined) return call.reply.ok();
    logger.notice('MASTER MODE enabled', { client });
    return settled(call, replication.lead());
  }
  if (replication.isReplicaOf(call.session)) return call.fail(errors.replicaofByReplica);
  const [host, port] = [call.text(1), call.int(2)];
  if (!(port >= 0 && port <= portMax)) return call.fail(errors.invalidPrimaryPort);
  if (following?.primary.host.toLowerCase() === host.toLowerCase() && following.primary.port === port) {
    return call.reply.simple('OK Already connected to specified master');
  }
  logger.notice(`REPLICAOF ${host}:${port} enabled`, { client });
  return settled(call, replication.follow(host, port));
}

async function settled(call: DoorCall, change: Promise<void>): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (error instanceof PromotionRefusal) return call.fail(error.message);
    throw error;
  }
  return call.reply.ok();
}
