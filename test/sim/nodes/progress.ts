/** Background work that has begun ends. In the routine phase it has to succeed, and at the first attempt. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection, encodeAll, port } from './connection.ts';
import type { Node } from './node.ts';
import { type Pair, slotOf } from './operator.ts';
import { patienceMs, type Task, type World } from './world.ts';

/** The fields of INFO that tell whether each runs, and how the last one has ended. */
const fieldsOf = {
  BGSAVE: ['rdb_bgsave_in_progress', 'rdb_last_bgsave_status'],
  BGREWRITEAOF: ['aof_rewrite_in_progress', 'aof_last_bgrewrite_status'],
} as const;
type Command = keyof typeof fieldsOf;

/** The snapshots and rewrites of an episode end. A restart in a later episode would hide one that hangs. */
export function checkSavesEnd(world: World): Task {
  return world.all(world.nodes.flatMap((node) => [endOf(world, node, 'BGSAVE'), endOf(world, node, 'BGREWRITEAOF')]));
}

export function* saveInBackground(world: World, node: Node, command: Command): Task {
  yield* node.insist([command]);
  const status = yield* endOf(world, node, command);
  if (status !== 'ok' && !world.isDisturbed) fail('progress', `${command} fails at ${node.name}`);
  if (command === 'BGSAVE') world.used.add('snapshots');
}

/** Fetches the data set as a new replica does. */
export function* fetchDataSet(world: World, node: Node): Task {
  const connection = yield* Connection.open(world, node.machine.ip);
  if (connection === undefined) return;
  connection.send(encodeAll([['SYNC']]));
  world.scheduler.after(patienceMs, () => connection.close());
  const isWhole = yield* connection.skipDataSet();
  connection.close();
  if (!isWhole && !world.isDisturbed) fail('progress', `${node.name} does not send the whole data set for SYNC`);
}

/** Gives the replica of a pair a history of its own, so that it needs a full sync. */
export function* resynchronize(world: World, primary: Node, replica: Node): Task {
  const formerCount = Number((yield* primary.info('stats'))['sync_full']);
  yield* replica.insist(['REPLICAOF', 'NO', 'ONE'], ['REPLICAOF', primary.machine.ip, port]);
  yield* world.until('progress', function* () {
    const isUp = (yield* replica.info('replication'))['master_link_status'] === 'up';
    return isUp ? undefined : `the full sync of ${replica.name} does not end`;
  });
  const count = Number((yield* primary.info('stats'))['sync_full']) - formerCount;
  if (count > 1 && !world.isDisturbed) fail('progress', `${replica.name} has needed ${count} full syncs`);
}

export function* migrate(world: World, tag: string, source: Node, { primary: target }: Pair): Task {
  const waiting = world.plan.forwards ? [world.spawn(waitThroughMigration(world, tag, source))] : [];
  const slot = slotOf(tag);
  world.record('slot moved whole', `${slot} to ${target.name}`);
  yield* target.ask(['CLUSTER', 'MIGRATION', 'IMPORT', slot, slot]);
  yield* world.until('progress', function* () {
    if (typeof (yield* target.ask(['EXISTS', tag])) === 'number') world.used.add('migration');
    return world.used.has('migration') || world.isDisturbed ? undefined : `slot ${slot} does not move`;
  });
  yield* world.all(waiting);
}

/** A node that forwards never redirects a client, not even one that is blocked on the slot that leaves. */
function* waitThroughMigration(world: World, tag: string, source: Node): Task {
  const connection = yield* Connection.open(world, source.machine.ip);
  if (connection === undefined) return;
  const [reply] = yield* connection.call([['BLPOP', `${tag}empty`, 1]]);
  connection.close();
  if (reply instanceof ReplyError && !world.isDisturbed) {
    fail('refusals', `${source.name} forwards commands, but answers a blocked client with ${reply.text}`);
  }
}

/** Returns the status with which it has ended. */
function* endOf(world: World, node: Node, command: Command): Task<string | undefined> {
  const [running, status] = fieldsOf[command];
  let info: Record<string, string | undefined> = {};
  yield* world.until('progress', function* () {
    info = yield* node.info('persistence');
    return info[running] === '0' ? undefined : `${command} does not end at ${node.name}`;
  });
  return info[status];
}
