/** A client with its own strings, lists and streams, and a model of them that has only the accepted writes. */
import { isDeepStrictEqual } from 'node:util';
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import type { World } from './world.ts';

/** The keys of each type. Few lists and streams become long, and many strings stay short. */
const keyCounts = { text: 40, list: 2, stream: 1 } as const;
export type Type = keyof typeof keyCounts;
export const elementBytes = 2000;
export const stepCountMax = 4;

const script = `
local replies, at = {}, 1
while at <= #ARGV do
  replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, at + ARGV[at]))
  at = at + ARGV[at] + 1
end
return replies`;

interface Step {
  readonly words: Words;
  /** Changes the model, and returns the reply that is due. */
  readonly apply: () => Reply;
}

/** A command, a transaction or a script. */
export interface Write {
  readonly commands: readonly Words[];
  readonly steps: readonly Step[];
}

export class OvercommitWriter {
  readonly #world: World;
  readonly #prefix: string;
  readonly #elements = new Map<string, string[]>();
  #lastId = 0;

  constructor(world: World, prefix: string) {
    this.#world = world;
    this.#prefix = prefix;
  }

  /** Returns a write that adds elements which shrink tenfold, or hardly at all. */
  draw(types: readonly Type[], shrinks: boolean): Write {
    const { scheduler } = this.#world;
    const form = scheduler.pick(['command', 'transaction', 'script']);
    const length = form === 'command' ? 1 : 1 + scheduler.random.below(stepCountMax);
    const steps = Array.from({ length }, () => this.#add(scheduler.pick(types), shrinks));
    // A script that begins with a pop is never refused, so only transactions do.
    if (form !== 'command' && scheduler.chance(0.3)) steps.splice(form === 'script' ? 1 : 0, 0, this.#pop());
    const words = steps.map((step) => step.words);
    if (form === 'command') return { commands: words, steps };
    if (form === 'transaction') return { commands: [['MULTI'], ...words, ['EXEC']], steps };
    const keys = words.map(([, key]) => key!);
    return {
      commands: [['EVAL', script, keys.length, ...keys, ...words.flatMap((one) => [one.length, ...one])]],
      steps,
    };
  }

  /** Returns whether a write was accepted. It has to be executed whole, or refused whole. */
  judge({ commands, steps }: Write, replies: readonly Reply[]): boolean {
    const last = replies.at(-1)!;
    if (last instanceof ReplyError && replies.some(isOom)) return false;
    const wanted = steps.map((step) => step.apply());
    if (isDeepStrictEqual(commands[0] === steps[0]!.words ? [last] : last, wanted)) return true;
    const names = steps.map(({ words }) => words.slice(0, 2).join(' ')).join(', ');
    return fail('atomic', `${commands[0]![0]} with ${names} gets ${JSON.stringify(last).slice(0, 300)}`);
  }

  /** Returns a read of each key, with the reply that is due. */
  reads(): [Words, Reply][] {
    return Array.from(this.#elements, ([key, elements]): [Words, Reply] => {
      if (key.includes('list')) return [['LRANGE', key, 0, -1], elements];
      if (key.includes('text')) return [['GET', key], elements.join('')];
      return [['XRANGE', key, '-', '+'], elements.map((element) => [element.split(' ')[0]!, ['line', element]])];
    });
  }

  /** Returns the deletion of the values that do not shrink. */
  deleteNoise(): Words {
    const keys = [...this.#elements.keys()].filter((key) => key.includes('noise'));
    for (const key of keys) this.#elements.delete(key);
    return ['DEL', `${this.#prefix}noise`, ...keys];
  }

  #add(type: Type, shrinks: boolean): Step {
    const { random } = this.#world.scheduler;
    const key = `${this.#prefix}${shrinks ? '' : 'noise-'}${type}${random.below(keyCounts[type])}`;
    const id = `${++this.#lastId}-0`;
    const codes = Array.from({ length: shrinks ? elementBytes / 16 : elementBytes }, () => 33 + random.below(94));
    const element = `${id} `.padEnd(elementBytes, String.fromCharCode(...codes));
    const push = (): number => {
      if (!this.#elements.has(key)) this.#elements.set(key, []);
      return this.#elements.get(key)!.push(element);
    };
    if (type === 'text') return { words: ['APPEND', key, element], apply: () => push() * elementBytes };
    if (type === 'list') return { words: ['RPUSH', key, element], apply: push };
    return { words: ['XADD', key, id, 'line', element], apply: () => push() && id };
  }

  #pop(): Step {
    const key = `${this.#prefix}list0`;
    return { words: ['LPOP', key], apply: () => this.#elements.get(key)?.shift() ?? null };
  }
}

function isOom(reply: Reply): boolean {
  return reply instanceof ReplyError && reply.text.includes('OOM ');
}
