/**
 * A primary extends the expiry of keys, hash fields and set members in time, but its replica hears of that only when
 * they are due. Reads at the replica must delete nothing meanwhile. Nothing overwrites these keys, so a difference
 * lasts until the copies are compared.
 */
import type { Words } from './connection.ts';
import type { Scene } from './faults.ts';
import { ownerOf } from './operator.ts';
import type { Task } from './world.ts';

interface Kind {
  readonly create: (key: string) => Words;
  /** Sets the expiry of the key, or of its element `short`. */
  readonly expire: (key: string, ms: number) => Words;
  readonly persist: (key: string) => Words;
  /** The commands that read it, without the key. */
  readonly reads: readonly Words[];
}

const kinds: Record<string, Kind> = {
  string: {
    create: (key) => ['SET', key, 'value'],
    expire: (key, ms) => ['PEXPIRE', key, ms],
    persist: (key) => ['PERSIST', key],
    reads: [['GET'], ['PTTL'], ['EXISTS'], ['TOUCH'], ['DUMP']],
  },
  hash: {
    create: (key) => ['HSET', key, 'lasting', 1, 'short', 2],
    expire: (key, ms) => ['HPEXPIRE', key, ms, 'FIELDS', 1, 'short'],
    persist: (key) => ['HPERSIST', key, 'FIELDS', 1, 'short'],
    reads: [['HGET', 'lasting'], ['HGET', 'short'], ['HGETALL'], ['HLEN'], ['HRANDFIELD'], ['HSCAN', 0], ['DUMP']],
  },
  set: {
    create: (key) => ['SADD', key, 'lasting', 'short'],
    expire: (key, ms) => ['SPEXPIRE', key, ms, 'MEMBERS', 1, 'short'],
    persist: (key) => ['SPERSIST', key, 'MEMBERS', 1, 'short'],
    reads: [['SISMEMBER', 'short'], ['SMEMBERS'], ['SCARD'], ['SRANDMEMBER'], ['SSCAN', 0], ['SUNION'], ['DUMP']],
  },
};

export function* extendExpiry({ world, pairs }: Scene): Task {
  const { scheduler, network, plan } = world;
  const group = scheduler.pick(plan.groups);
  const { primary, replica } = plan.isCluster ? ownerOf(pairs, group) : scheduler.pick(pairs);
  const keys = Object.entries(kinds).map(([name, kind]) => ({
    key: `${group}extended-${name}${world.nowMs}`,
    ...kind,
  }));
  const ttlMs = Math.floor(scheduler.spread(20, 200));
  yield* primary.ask(...keys.flatMap(({ key, create, expire }) => [create(key), expire(key, ttlMs)]), ['WAIT', 1, 10]);
  network.cut(primary.machine.ip, replica!.machine.ip);
  const extensions = keys.map(({ key, expire, persist }) => scheduler.pick([expire(key, 1e9), persist(key)]));
  const end = world.spawn(primary.ask(...extensions));
  yield* world.sleep(ttlMs + scheduler.spread(1, 150));
  const reads = keys.map(({ key, reads: all }) => scheduler.pick(all).toSpliced(1, 0, key));
  // The replica of a group or a synchronous cluster may keep the reads until it hears from its primary.
  const answer = world.spawn(
    replica!.ask(
      ...(plan.topology === 'pair' ? [] : [['READONLY']]),
      ...scheduler.pick([reads, reads, [['MULTI'], ...reads, ['EXEC']]]),
    ),
  );
  yield* world.sleep(10);
  network.heal();
  yield* world.all([end, answer]);
}
