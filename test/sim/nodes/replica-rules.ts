/** What holds at a replica while no client is at work: it executes no client's write, and counts each command once. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection, type Words } from './connection.ts';
import { checkCopies } from './end-checks.ts';
import type { Node } from './node.ts';
import { ownerOf, type Pair } from './operator.ts';
import type { Task, World } from './world.ts';

export function* checkReplicaRules(world: World, pairs: readonly Pair[]): Task {
  const { groups, topology, forwards } = world.plan;
  const key = `${groups[0]}counted`;
  const { replica } = ownerOf(pairs, key);
  if (replica === undefined || world.isDisturbed) return;
  if (topology !== 'group') yield* checkReadOnly(world, replica, key);
  if (topology !== 'group' && !forwards) return;

  const set = (value: number): Words => ['SET', key, value];
  const commands = [set(1), ['STRLEN', key], ...(topology === 'group' ? [['MULTI'], set(2), set(3), ['EXEC']] : [])];
  yield* checkCounts(world, pairs, replica, commands);
}

function* checkReadOnly(world: World, replica: Node, key: string): Task {
  const script = `return redis.call('SET', '${key}', 'x')`;
  for (const write of [['SET', key, 'x'], ['EVAL', script, 0], ['FLUSHALL'], ['FLUSHDB'], ['FUNCTION', 'FLUSH']]) {
    if (world.isDisturbed) return;
    const reply = yield* replica.ask(...(world.scheduler.chance(0.5) ? [write] : [['MULTI'], write, ['EXEC']]));
    if (reply === undefined || [reply].flat()[0] instanceof ReplyError || world.isDisturbed) continue;
    fail('equal copies', `the replica ${replica.name} answers ${write[0]} with ${JSON.stringify(reply)}`);
  }
}

/** A forwarded write passes the replica twice: from its client, and in the replication stream. */
function* checkCounts(world: World, pairs: readonly Pair[], replica: Node, commands: readonly Words[]): Task {
  const before = yield* replica.info('commandstats');
  const connection = yield* Connection.open(world, replica.machine.ip);
  if (connection === undefined) return;
  const replies = yield* connection.call(commands);
  connection.close();
  yield* checkCopies(world, pairs);
  const after = yield* replica.info('commandstats');
  if (world.isDisturbed || replies.some((reply) => reply instanceof ReplyError)) return;
  for (const [name, { length }] of Map.groupBy(commands, ([word]) => `cmdstat_${String(word).toLowerCase()}`)) {
    const count = callsOf(after[name]) - callsOf(before[name]);
    if (count !== length) fail('replies', `${name} of ${replica.name} has grown by ${count} for ${length} calls`);
  }
}

function callsOf(statistics = 'calls=0'): number {
  return Number.parseInt(statistics.slice('calls='.length));
}
