/** A caching client that sends nothing while its primary has no replicas. A busy one would be closed with its void replies, and its cache with it. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection } from './connection.ts';
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

/** A write during `outage` may stay although it is never answered, and then the client has to be told. */
export function* cacheThrough(world: World, primary: Node, outage: Task): Task {
  const key = `cached-at-${world.nowMs}`;
  const connection = yield* Connection.open(world, primary.machine.ip);
  if (connection === undefined) return;
  let isTold = false;
  connection.onPush = () => { isTold = true; };
  const opening = yield* connection.call([['HELLO', 3], ['CLIENT', 'TRACKING', 'on'], ['GET', key]]);
  yield* world.all([outage, primary.ask(['SET', key, 'new'])]);
  yield* world.sleep(2 * world.plan.timeoutMs);
  const [value] = yield* connection.call([['GET', key]]);
  connection.close();
  const hasCached = opening[2] === null && !opening.some((reply) => reply instanceof ReplyError);
  if (hasCached && value === 'new' && !isTold) fail('messages', `a client of ${primary.name} is not told to forget ${key}`);
}
