/** Moves a slot key by key, as `redis-cli --cluster reshard` does. The scheduler may kill either end, so each try asks anew who leads. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { logins, port, type Words } from './connection.ts';
import type { Node } from './node.ts';
import type { Pair } from './operator.ts';
import type { Task, World } from './world.ts';

type Leader = Pick<Pair, 'primary' | 'id'>;
/** Returns why it has to be tried again, if it has. */
type Attempt = Task<string | undefined>;

export function* reshard(world: World, slot: number, source: Pair, target: Pair): Task {
  const insist = (attempt: (from: Leader, to: Leader) => Attempt): Task => world.until('answered', function* () {
    const [from, to] = [yield* leaderOf(source), yield* leaderOf(target)];
    return from === undefined || to === undefined ? `an end of the move of slot ${slot} has no primary` : yield* attempt(from, to);
  });
  yield* insist(function* (from, to) {
    return (yield* setSlot(to, [slot, 'IMPORTING', from.id])) ?? (yield* setSlot(from, [slot, 'MIGRATING', to.id])) ??
      (yield* migrate(world, slot, from.primary, to.primary));
  });
  yield* insist(function* (from, to) {
    return (yield* setSlot(to, [slot, 'NODE', to.id])) ?? (yield* setSlot(from, [slot, 'NODE', to.id]));
  });
}

function* leaderOf(pair: Pair): Task<Leader | undefined> {
  const leaders: Leader[] = [];
  for (const primary of [pair.primary, pair.replica!]) {
    const id = yield* primary.ask(['CLUSTER', 'MYID']);
    if (typeof id === 'string' && (yield* primary.info('replication'))['role'] === 'master') leaders.push({ primary, id });
  }
  return leaders.length === 1 ? leaders[0] : undefined;
}

function* setSlot({ primary }: Leader, words: Words): Attempt {
  const reply = yield* primary.ask(['CLUSTER', 'SETSLOT', ...words]);
  return reply === 'OK' ? undefined : `${primary.name} answers SETSLOT ${words.join(' ')} with ${JSON.stringify(reply)}`;
}

function* migrate(world: World, slot: number, from: Node, to: Node): Attempt {
  const batchSize = world.scheduler.pick([3, 100]);
  const options = world.has('users') ? ['REPLACE', 'AUTH2', ...logins.operator] : ['REPLACE'];
  for (;;) {
    const keys = (yield* from.insist(['CLUSTER', 'GETKEYSINSLOT', slot, batchSize])) as string[];
    if (keys.length === 0) return undefined;
    const reply = yield* from.ask(['MIGRATE', to.machine.ip, port, '', 0, 60_000, ...options, 'KEYS', ...keys]);
    if (!(reply instanceof ReplyError) || /IOERR|TRYAGAIN|CLUSTERDOWN|LOADING/.test(reply.text)) continue;
    const text = `MIGRATE is answered with ${reply.text}`;
    return world.endCount === world.settledEndCount ? fail('replies', text) : text;
  }
}
