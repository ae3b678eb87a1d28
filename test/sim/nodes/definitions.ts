/** The function library and the search index of a seed: they are kept like data, and the index agrees with the keys. */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import type { Node } from './node.ts';
import { type Pair, primariesOf } from './operator.ts';
import { commonText } from './requests.ts';
import type { Task, World } from './world.ts';

const library = `#!lua name=application\nredis.register_function('run', function(KEYS, ARGV) ${commonText} end)`;

/** Makes the library and the index where they are missing. That is a failure unless `mayBeMissing`. */
export function* define(world: World, pairs: readonly Pair[], mayBeMissing: boolean): Task {
  const definitions: [name: string, list: Words, make: Words][] = [];
  if (world.has('functions')) definitions.push(['application', ['FUNCTION', 'LIST'], ['FUNCTION', 'LOAD', library]]);
  if (world.has('indexes')) {
    definitions.push(['colors', ['FT._LIST'], ['FT.CREATE', 'colors', 'ON', 'HASH', 'SCHEMA', 'color', 'TAG']]);
  }
  for (const [name, list, make] of definitions) {
    for (const primary of primariesOf(pairs)) {
      yield* world.until('answered', function* () {
        if (String(yield* primary.insist(list)).includes(name) || world.isDisturbed) return undefined;
        if (!mayBeMissing) fail('acknowledged', `${list.join(' ')} at ${primary.name} lacks ${name}`);
        return `${primary.name} answers ${make[0]} with ${JSON.stringify(yield* primary.ask(make))}`;
      });
    }
  }
}

/** Does what each instance of an application may do at its start, on a library and databases that no client uses. */
export function* deploy(world: World, node: Node, instanceCount: number): Task {
  const { scheduler, plan } = world;
  const steps: (() => Words[])[] = plan.isCluster ? [] : [() => [['SWAPDB', 2, 3]], () => [['SELECT', 2], ['FLUSHDB']]];
  if (world.has('functions')) {
    steps.push(() => [
      [
        'FUNCTION',
        'LOAD',
        'REPLACE',
        `#!lua name=release\nredis.register_function('version', function() return ${world.tokenCount++} end)`,
      ],
    ]);
  }
  for (let left = steps.length === 0 || (plan.isCluster && node.isWitness) ? 0 : instanceCount; left > 0; left--) {
    const [commands, sentMs] = [scheduler.pick(steps)(), world.nowMs];
    const reply = yield* node.ask(...commands);
    if (reply instanceof ReplyError) world.checkRefusal(node, String(commands.at(-1)![0]), reply.text, sentMs);
    yield* world.sleep(scheduler.spread(0.2, 8));
  }
}

/** Replicas have their primaries' libraries, and each node finds exactly the hashes that have the color. */
export function* checkDefinitions(world: World, pairs: readonly Pair[]): Task {
  for (const { primary, replica } of world.has('functions') ? pairs : []) {
    yield* world.until('equal copies', function* () {
      const isEqual = replica === undefined || (yield* librariesOf(primary)) === (yield* librariesOf(replica));
      return isEqual ? undefined : `${primary.name} and its replica ${replica.name} have different libraries`;
    });
  }
  if (!world.has('indexes')) return;
  const { primary, replica } = world.scheduler.pick(pairs);
  for (const node of replica === undefined ? [primary] : [primary, replica]) {
    yield* world.until('equal copies', function* () {
      const wanted = yield* redKeys(pairs);
      const reply = yield* node.ask(['FT.SEARCH', 'colors', '@color:{red}', 'NOCONTENT', 'LIMIT', 0, 1000]);
      const found = Array.isArray(reply) ? reply.slice(1).toSorted().join(' ') : JSON.stringify(reply);
      if (wanted !== '') world.used.add('indexes');
      return found === wanted || world.isDisturbed ? undefined : `${node.name} finds [${found}] and not [${wanted}]`;
    });
  }
}

function* librariesOf(node: Node): Task<string> {
  return ((yield* node.insist(['FUNCTION', 'LIST', 'WITHCODE'])) as unknown[]).map(String).toSorted().join();
}

function* redKeys(pairs: readonly Pair[]): Task<string> {
  const red: string[] = [];
  for (const primary of primariesOf(pairs)) {
    for (const key of (yield* primary.insist(['KEYS', '*document*'])) as string[]) {
      if ((yield* primary.ask(['HGET', key, 'color'])) === 'red') red.push(key);
    }
  }
  return red.toSorted().join(' ');
}
