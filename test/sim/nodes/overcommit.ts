/**
 * Clients write three times what a memory limit leaves, in values that shrink tenfold, and then values that do not
 * until they are refused. The full node is copied to its replica or restarted, and takes writes again once it has room.
 */
import { isDeepStrictEqual } from 'node:util';
import { fail } from '../violation.ts';
import { Connection } from './connection.ts';
import { checkCopies, checkRestart } from './end-checks.ts';
import { MemoryLimit, roomBytes } from './memory-limit.ts';
import type { Node } from './node.ts';
import type { Pair } from './operator.ts';
import { elementBytes, OvercommitWriter, stepCountMax, type Type } from './overcommit-writer.ts';
import { resynchronize } from './progress.ts';
import type { Task, World } from './world.ts';

const writerCount = 2;
const writeBytes = writerCount * stepCountMax * elementBytes;

export class Overcommit {
  readonly #world: World;
  readonly #pair: Pair;
  readonly #node: Node;
  readonly #limit: MemoryLimit;
  readonly #prefix: string;
  readonly #evicts: boolean;
  readonly #writers: readonly OvercommitWriter[];
  readonly #types: readonly Type[];
  #refusedCount = 0;

  /** The primary of `pair` is empty, and has the keys under `prefix`. */
  constructor(world: World, pair: Pair, prefix: string) {
    const policy = world.plan.limitPolicy!;
    this.#world = world;
    this.#pair = pair;
    this.#node = pair.primary;
    this.#prefix = prefix;
    this.#evicts = policy.startsWith('allkeys');
    this.#limit = new MemoryLimit(world, this.#node, this.#evicts ? policy : 'noeviction');
    this.#writers = Array.from({ length: writerCount }, (_, i) => new OvercommitWriter(world, `${prefix}w${i}-`));
    this.#types = world.scheduler.pick<Type[]>([['text'], ['list'], ['stream'], ['text', 'list', 'stream']]);
  }

  /** A node that the scheduler has disturbed may lose writes, so the checks end there. */
  *play(): Task {
    const [world, limit] = [this.#world, this.#limit];
    // A shard's first key brings its table of slots, which the limit has to include for any number of shards.
    const tag = world.plan.isCluster ? this.#prefix : '';
    yield* this.#node.ask(['MSET', ...Array.from({ length: 100 }, (_, i) => [`${tag}first${i}`, i]).flat()]);
    yield* limit.set();
    yield* this.#write(3 * roomBytes, true);
    yield* limit.checkOtherWays();
    if (!this.#evicts) yield* this.#write(2 * roomBytes, false);
    yield* this.#checkData();
    if (!world.isDisturbed) yield* this.#checkCopy();
    if (!world.isDisturbed) yield* this.#checkResumption();
    yield* limit.lift();
  }

  /** Writes so many bytes, or until ten more writes have been refused. */
  *#write(byteCount: number, shrinks: boolean): Task {
    const refusedCountMax = this.#refusedCount + 10;
    const isFull = (): boolean => this.#refusedCount >= refusedCountMax;
    yield* this.#world.all(this.#writers.map((writer) => this.#run(writer, byteCount / writerCount, shrinks, isFull)));
  }

  *#run(writer: OvercommitWriter, byteCount: number, shrinks: boolean, isFull: () => boolean): Task {
    const world = this.#world;
    const connection = yield* Connection.open(world, this.#node.machine.ip);
    if (connection === undefined) return;
    for (let left = byteCount; left > 0 && !isFull() && !world.isDisturbed;) {
      const length = Math.ceil(world.scheduler.spread(1, 20));
      const writes = Array.from({ length }, () => writer.draw(this.#types, shrinks));
      const replies = yield* connection.call(writes.flatMap(({ commands }) => commands));
      if (world.isDisturbed) break;
      for (const write of writes) {
        if (!writer.judge(write, replies.splice(0, write.commands.length))) this.#refusedCount++;
        left -= write.steps.length * elementBytes;
      }
      yield* this.#limit.checkUnderLoad(writeBytes);
    }
    connection.close();
  }

  *#checkData(): Task {
    for (const [words, wanted] of this.#writers.flatMap((writer) => writer.reads())) {
      const reply = yield* this.#node.ask(words);
      if (this.#world.isDisturbed) return;
      if (!isDeepStrictEqual(reply, wanted)) fail('acknowledged', `${words[1]} differs from its accepted writes`);
    }
    yield* this.#limit.checkUnderLoad(writeBytes);
  }

  /** What has fitted goes on fitting, in a replica or after a restart with the same limit. */
  *#checkCopy(): Task {
    const [world, node, { replica }] = [this.#world, this.#node, this.#pair];
    if (world.has('database-limits')) return;
    const directives = { ...this.#limit.directives, 'value-compression-idle': 300 };
    if (world.plan.topology === 'single') {
      const former = { ...node.directives };
      Object.assign(node.directives, directives);
      yield* checkRestart(world, node);
      yield* this.#limit.checkLoaded(node, writeBytes);
      for (const name of Object.keys(directives)) delete node.directives[name];
      Object.assign(node.directives, former);
    } else if (world.plan.topology === 'pair') {
      const former = (yield* replica!.insist(['CONFIG', 'GET', ...Object.keys(directives)])) as string[];
      yield* replica!.insist(['CONFIG', 'SET', ...Object.entries(directives).flat()]);
      yield* resynchronize(world, node, replica!);
      yield* this.#limit.checkLoaded(replica!, writeBytes);
      if (!world.isDisturbed) yield* checkCopies(world, [this.#pair]);
      yield* replica!.insist(['CONFIG', 'SET', ...former]);
    }
  }

  *#checkResumption(): Task {
    for (const writer of this.#writers) yield* this.#node.ask(writer.deleteNoise());
    const formerCount = this.#refusedCount;
    yield* this.#write(roomBytes / 4, true);
    if (this.#refusedCount > formerCount && !this.#world.isDisturbed) {
      fail('memory', `${this.#node.name} refuses writes, although deletions have made room`);
    }
    yield* this.#checkData();
  }
}
