/** Clients that look at all keys. Each ends with its round or its connection. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection, type Words } from './connection.ts';
import type { Flags } from './flags.ts';
import { pause } from './subscriber.ts';
import type { Task, World } from './world.ts';

/** The database that has one key for each renaming client, and no other. */
const countedDb = 2;

export function* scan(world: World, flags: Flags): Task {
  const connection = yield* Connection.open(world, world.nodes[0]!.machine.ip);
  if (connection === undefined) return undefined;
  while (!world.isCalm) {
    const [check, found] = [flags.beginScan(), new Set<string>()];
    let cursor = '0';
    do {
      const [reply] = yield* connection.call([['SCAN', cursor, 'MATCH', flags.pattern, 'COUNT', world.scheduler.pick([5, 30, 1000])]]);
      // The node may have been killed before this client has connected.
      if (reply === undefined || (reply instanceof ReplyError && reply.text.startsWith('LOADING '))) return connection.close();
      if (!Array.isArray(reply)) fail('replies', `SCAN is answered with ${JSON.stringify(reply)}`);
      cursor = reply[0] as string;
      for (const key of reply[1] as string[]) found.add(key);
    } while (cursor !== '0');
    check(found);
    world.scheduler.count('whole SCANs that were checked');
    yield* pause(world);
  }
  return connection.close();
}

/** Has some clients each rename a key from shard to shard, which must never show in DBSIZE. */
export function* renameAndCount(world: World): Task {
  const names = ['a', 'b', 'c'];
  const reply = yield* world.nodes[0]!.ask(['SELECT', countedDb], ['MSET', ...names.flatMap((name) => [`${name}0`, 1])]);
  if (reply === 'OK') yield* world.all(names.map((name) => rename(world, name, names.length)));
}

function* rename(world: World, name: string, keyCount: number): Task {
  const connection = yield* Connection.open(world, world.nodes[0]!.machine.ip);
  if (connection === undefined) return;
  for (let count = 0; !world.isCalm; count++) {
    const [from, to] = [`${name}${count}`, `${name}${count + 1}`];
    const move = world.scheduler.pick<Words[]>([[['RENAME', from, to]], [['MULTI'], ['DEL', from], ['SET', to, 1], ['EXEC']]]);
    const replies = yield* connection.call([['SELECT', countedDb], ...move, ['DBSIZE']]);
    if (connection.isOver || replies.some((reply) => reply instanceof ReplyError && /\b(OOM|LOADING) /.test(reply.text))) break;
    if (replies.at(-1) !== keyCount) fail('atomic', `DBSIZE is ${JSON.stringify(replies.at(-1))} while ${keyCount} keys are renamed`);
    yield* pause(world);
  }
  connection.close();
}
