/**
 * The routine phase of a seed, in which its features are at work on one primary at the same time, and nothing fails.
 * Clients write up to the memory limit and beyond, while an application is deployed and an operator saves, syncs and
 * moves data. It follows the check of the history, since a policy may evict any key.
 */
import { Client } from './client.ts';
import { stepClock } from './clock-steps.ts';
import { DataSet, smallValueBytes } from './data-set.ts';
import { checkDefinitions, define, deploy } from './definitions.ts';
import { checkCopies, checkRestart } from './end-checks.ts';
import { MemoryLimit, roomBytes } from './memory-limit.ts';
import type { Node } from './node.ts';
import { ownerOf, type Pair, primariesOf, settle } from './operator.ts';
import { Overcommit } from './overcommit.ts';
import { fetchDataSet, migrate, resynchronize, saveInBackground } from './progress.ts';
import { checkReplicaRules } from './replica-rules.ts';
import { type Request, type Requests, unchecked } from './requests.ts';
import type { Task, World } from './world.ts';

const writerCount = 2;

/** The fields of INFO that show that a feature has had an effect. */
const evidence = {
  aof: 'aof_current_size',
  replicas: 'connected_slaves',
  compression: 'compressions',
  'cold-values': 'cold_written_bytes',
  'field-expiry': 'expired_subkeys',
} as const;

export class Routine {
  readonly #world: World;
  readonly #requests: Requests;
  readonly #pairs: readonly Pair[];
  readonly #node: Node;
  /** The prefixes of keys. In a cluster they are hash tags of the node's slots, of which the second is migrated. */
  readonly #prefixes: readonly string[];
  readonly #data: DataSet;
  readonly #limit: MemoryLimit | undefined;
  readonly #writers: readonly Client[];

  constructor(world: World, requests: Requests, pairs: readonly Pair[]) {
    const { groups, isCluster, limitPolicy } = world.plan;
    this.#world = world;
    this.#requests = requests;
    this.#pairs = pairs;
    this.#node = world.scheduler.pick(pairs).primary;
    const tags = Array.from({ length: 30 }, (_, i) => `{t${i}}`);
    this.#prefixes = isCluster ? tags.filter((tag) => ownerOf(pairs, tag).primary === this.#node).slice(0, 2) : groups;
    this.#data = new DataSet(world);
    this.#limit = limitPolicy === undefined ? undefined : new MemoryLimit(world, this.#node, limitPolicy);
    this.#writers = Array.from({ length: writerCount }, (_, i) => new Client(world, requests, `w${i + 1}`));
  }

  /** Returns the roles afterwards. */
  *play(): Task<Pair[]> {
    const [world, data, limit] = [this.#world, this.#data, this.#limit];
    world.note('--', `routine phase at ${this.#node.name}`);
    // In that mode each command walks through all keys.
    if (world.plan.isCold) for (const each of world.nodes) yield* each.insist(['DEBUG', 'SET-ALL-COLD', 0]);
    if (world.has('compression') && limit !== undefined) yield* this.#overcommit();
    if (!world.isDisturbed) world.causes.clear();
    yield* this.#load();
    if (limit !== undefined) yield* limit.set();
    yield* this.#write(roomBytes, (prefix) => data.movable(prefix));
    yield* world.all([this.#overfill(), deploy(world, this.#node, 25), ...this.#operations()]);
    for (const writer of this.#writers) writer.close();
    if (limit !== undefined) {
      yield* limit.checkAtRest(writerCount * data.writeBytesMax);
      yield* limit.checkReads(writerCount * data.writeBytesMax, data.coldReads(this.#prefixes[0]!));
      yield* limit.lift();
    }
    yield* noteEffects(world, this.#node);
    const { isDisturbed, endCount } = world;
    const pairs = yield* settle(world);
    if (!isDisturbed && world.endCount === endCount) {
      yield* data.check(pairs);
      yield* checkDefinitions(world, pairs);
    }
    yield* checkCopies(world, pairs);
    yield* checkReplicaRules(world, pairs);
    // Evicted keys do not come back.
    if (world.plan.topology === 'single' && world.scheduler.chance(0.2)) yield* checkRestart(world, this.#node);
    return pairs;
  }

  *#overcommit(): Task {
    const [world, node] = [this.#world, this.#node];
    yield* this.#empty();
    // Only the limit is to compress values.
    yield* node.insist(['CONFIG', 'SET', 'value-compression-idle', 300]);
    const pair = this.#pairs.find(({ primary }) => primary === node)!;
    yield* new Overcommit(world, pair, this.#prefixes[0]!).play();
    yield* node.insist(['CONFIG', 'SET', 'value-compression-idle', node.directives['value-compression-idle']!]);
  }

  *#empty(): Task {
    if (this.#world.has('indexes')) yield* this.#node.ask(['FT.DROPINDEX', 'colors']);
    yield* this.#world.all(primariesOf(this.#pairs).map((primary) => primary.ask(['FLUSHALL', 'SYNC'])));
  }

  *#load(): Task {
    const [world, node] = [this.#world, this.#node];
    yield* this.#empty();
    if (this.#limit !== undefined && world.plan.topology === 'single') yield* this.#leaveNothingToEvict();
    yield* define(world, this.#pairs, true);
    for (const prefix of this.#prefixes) {
      yield* this.#send(this.#writers[0]!, prefix, this.#data.base(prefix));
      // Each writer finds the primary before an operation can make a replica look like one.
      for (const writer of this.#writers) {
        yield* this.#send(writer, prefix, [unchecked([['HSET', `${prefix}document-${writer.name}`, 'color', 'red']])]);
      }
    }
    // A search waits for the index, whose memory the limit has to include.
    if (world.has('indexes')) yield* node.ask(['FT.SEARCH', 'colors', '*', 'LIMIT', 0, 0]);
    yield* noteEffects(world, node);
    if (!world.has('compression') || this.#limit === undefined) return;
    // Only the limit is to compress values.
    yield* node.insist(['CONFIG', 'SET', 'value-compression-idle', 300]);
  }

  /** Puts the node above a limit for a moment, with no key that its policy may evict. It has to evict again later. */
  *#leaveNothingToEvict(): Task {
    const [world, node] = [this.#world, this.#node];
    const { limitPolicy, directives } = world.plan;
    yield* node.ask(['MSET', ...'a1b2c3d4']);
    yield* node.insist(['CONFIG', 'SET', 'maxmemory', 1, 'maxmemory-policy', limitPolicy!]);
    for (const key of 'abcd') yield* node.ask(['SET', key, 'x']);
    yield* world.sleep(world.scheduler.spread(1, 200));
    yield* node.insist(['CONFIG', 'SET', 'maxmemory', directives['maxmemory'] ?? 0, 'maxmemory-policy', 'noeviction']);
  }

  /** Writes values that can be compressed or go to disk, small ones until the policy applies, and mostly a burst. */
  *#overfill(): Task {
    const [data, limit] = [this.#data, this.#limit];
    yield* this.#write((limit === undefined ? 1 : 3) * roomBytes, (prefix) => data.movable(prefix));
    if (limit === undefined) return;
    yield* limit.checkOtherWays();
    for (let left = 20; left > 0 && !(yield* limit.hasPolicyApplied()); left--) {
      yield* this.#write(400 * smallValueBytes, (prefix) => data.small(prefix, 100));
    }
    if (this.#world.scheduler.chance(0.3)) return;
    const burst = data.burst(this.#prefixes[0]!);
    yield* limit.checkUnderLoad(data.writeBytesMax, burst);
  }

  #operations(): Task[] {
    const [world, node] = [this.#world, this.#node];
    const tasks: Task[] = [world.passwords.rotate(node)];
    if (world.has('snapshots')) tasks.push(saveInBackground(world, node, 'BGSAVE'));
    if (world.has('aof') && world.scheduler.chance(0.5)) tasks.push(saveInBackground(world, node, 'BGREWRITEAOF'));
    if (world.plan.topology === 'pair') tasks.push(resynchronize(world, node, this.#pairs[0]!.replica!));
    else if (world.scheduler.chance(0.4)) tasks.push(fetchDataSet(world, node));
    if (world.has('migration')) {
      tasks.push(
        migrate(
          world,
          this.#prefixes[1]!,
          node,
          this.#pairs.find(({ primary }) => primary !== node)!,
        ),
      );
    }
    if (world.has('clock-steps')) tasks.push(stepClock(world, node, this.#prefixes[0]!));
    return tasks.map(function* (task) {
      yield* world.sleep(world.scheduler.spread(0.5, 30));
      yield* task;
    });
  }

  #write(byteCount: number, draw: (prefix: string) => Request): Task {
    const endBytes = this.#data.sentBytes + byteCount;
    return this.#world.all(this.#writers.map((writer) => this.#writeUntil(writer, endBytes, draw)));
  }

  *#writeUntil(writer: Client, endBytes: number, draw: (prefix: string) => Request): Task {
    const [world, data] = [this.#world, this.#data];
    const { scheduler } = world;
    while (data.sentBytes < endBytes) {
      const prefix = scheduler.pick(this.#prefixes);
      // A pipeline of all remaining writes leaves the node no idle time in which to free memory.
      const writes = [draw(prefix)];
      if (scheduler.chance(0.15)) while (data.sentBytes < endBytes) writes.push(draw(prefix));
      yield* writer.send(prefix, [...writes, ...this.#requests.drawFeatureWrites(prefix)]);
      if (this.#limit !== undefined && (writes.length > 1 || scheduler.chance(0.2))) {
        yield* this.#limit.checkUnderLoad(writerCount * data.writeBytesMax);
      }
      yield* world.sleep(scheduler.spread(0.05, 5));
    }
  }

  #send(writer: Client, prefix: string, requests: readonly Request[]): Task {
    const world = this.#world;
    return world.until('answered', function* () {
      return (yield* writer.send(prefix, requests)) || world.isDisturbed ? undefined : `${writer.name} is refused`;
    });
  }
}

/** Notes the features that have had an effect at the node since its start. */
export function* noteEffects(world: World, node: Node): Task {
  const info = yield* node.info('everything');
  for (const [feature, field] of Object.entries(evidence)) if (Number(info[field]) > 0) world.used.add(feature);
}
