/**
 * Random schedules of clients that wait for lists over several shards, step by step against a naive model: who came first is
 * served first, no element is lost or given twice, and what is left is left in order.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { gatherCrowd } from '../../support/crowd.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { until } from '../../support/until.ts';
import { seed } from '../../unit/base/seed.ts';

const crowd = gatherCrowd(3);
const keys = ['a', 'b', 'c', 'd', 'e'];
const reads = keys.map((key) => ['LRANGE', key, 0, -1]);
const steps = 500;
/** The number under which `answers` has the reply to the client that unblocks another. */
const observer = -1;

interface Wish {
  readonly client: number;
  readonly keys: readonly string[];
  readonly fromLeft: boolean;
  /** The list to which the element moves; undefined if only the client gets it. */
  readonly target?: string;
}

class Model {
  readonly lists = new Map(keys.map((key) => [key, [] as string[]]));
  wishes: Wish[] = [];
  /** The replies that clients get in this step. */
  readonly answers = new Map<number, Reply>();
  readonly #ready = new Set<string>();

  push(key: string, elements: readonly string[], toLeft: boolean): void {
    this.#add(key, elements, toLeft);
    this.#serve();
  }

  wish(wish: Wish): void {
    const key = wish.keys.find((one) => this.lists.get(one)!.length > 0);
    if (key === undefined) this.wishes.push(wish);
    else this.#fulfil(wish, key);
    this.#serve();
  }

  #add(key: string, elements: readonly string[], toLeft: boolean): void {
    for (const element of elements) if (toLeft) this.lists.get(key)!.unshift(element); else this.lists.get(key)!.push(element);
    this.#ready.add(key);
  }

  /** All who wait for a key are served before the next key, which one of them may have filled. */
  #serve(): void {
    for (const key of this.#ready) {
      this.#ready.delete(key);
      for (const wish of this.wishes.filter((one) => one.keys.includes(key))) {
        if (this.lists.get(key)!.length === 0) break;
        this.wishes = this.wishes.filter((one) => one !== wish);
        this.#fulfil(wish, key);
      }
    }
  }

  #fulfil({ client, fromLeft, target }: Wish, key: string): void {
    const list = this.lists.get(key)!;
    const element = fromLeft ? list.shift()! : list.pop()!;
    this.answers.set(client, target === undefined ? [key, element] : element);
    if (target !== undefined) this.#add(target, [element], true);
  }
}

function commandOf({ keys: wanted, fromLeft, target }: Wish): Word[] {
  if (target === undefined) return [fromLeft ? 'BLPOP' : 'BRPOP', ...wanted, 0];
  return ['BLMOVE', wanted[0]!, target, fromLeft ? 'LEFT' : 'RIGHT', 'LEFT', 0];
}

test('clients are served as in a model', async () => {
  const [main, ...workers] = crowd.clients as [RespClient, ...RespClient[]];
  const ids = await Promise.all(workers.map(async (worker) => await worker.call('CLIENT', 'ID') as number));
  const random = new Random(seed);
  const pick = <T>(from: readonly T[]): T => from[random.below(from.length)]!;
  const model = new Model();
  let made = 0;
  for (let step = 0; step < steps; step++) {
    const what = `seed ${seed}, step ${step}`;
    model.answers.clear();
    const idle = workers.map((_, i) => i).filter((i) => model.wishes.every(({ client }) => client !== i));
    const kind = random.below(10);
    if (kind < 5 && idle.length > 0) {
      const client = pick(idle);
      const fromLeft = random.below(2) === 0;
      const isMove = random.below(4) === 0;
      const wanted = isMove ? [pick(keys)] : Array.from({ length: 1 + random.below(3) }, () => pick(keys));
      const wish: Wish = { client, keys: wanted, fromLeft, ...(isMove ? { target: pick(keys) } : {}) };
      model.wish(wish);
      workers[client]!.write(encodeCommand(commandOf(wish)));
    } else if (kind === 5 && model.wishes.length > 0) {
      const { client } = pick(model.wishes);
      model.wishes = model.wishes.filter((wish) => wish.client !== client);
      model.answers.set(client, null);
      model.answers.set(observer, 1);
      main.write(encodeCommand(['CLIENT', 'UNBLOCK', ids[client]!]));
    } else {
      const [key, toLeft] = [pick(keys), random.below(2) === 0];
      const elements = Array.from({ length: 1 + random.below(3) }, () => `element ${made++}`);
      const pushedLength = model.lists.get(key)!.length + elements.length;
      model.push(key, elements, toLeft);
      // The reads are in the pipeline of the push, so all whom it can serve have been served before them.
      const [length, ...lists] = await main.pipeline([[toLeft ? 'LPUSH' : 'RPUSH', key, ...elements], ...reads]);
      const isAlike = isDeepStrictEqual([length, lists], [pushedLength, [...model.lists.values()]]);
      if (!isAlike) throw new Error(`${what}: ${JSON.stringify([length, lists])} behind the push`);
    }
    const told = await Promise.all(Array.from(model.answers.keys(), async (client) => [client, decodeReply(await (workers[client] ?? main).readReply() as Buffer)] as const));
    if (!isDeepStrictEqual(new Map(told), model.answers)) throw new Error(`${what}: ${JSON.stringify(told)} instead of ${JSON.stringify([...model.answers])}`);
    await until(`those wait who should (${what})`, async () => String(await main.call('INFO', 'clients')).includes(`blocked_clients:${model.wishes.length}\r`));
  }
  expect(await main.pipeline(reads)).toEqual([...model.lists.values()]);
});
