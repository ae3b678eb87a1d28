/**
 * Many clients at once while all values are on disk before each command. Each has keys of its own, knows what they hold, and has to be
 * answered in the order of its commands, over one shard or several.
 */
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { longOnly, sized } from '../../support/long-run.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const seed = Number(process.env['TEST_SEED'] ?? 20_261);
const [clientCount, batchCount, keyCount] = [8, sized(15, 40), 6];
const padding = 'x'.repeat(150);
const join = 'local all = "" for i = 1, #KEYS do all = all .. redis.call("GET", KEYS[i]) end return all';
const config = { maxmemory: '1gb', 'cold-directory': 'cold' };

/** What a client knows of its keys, and the commands that it sends. */
class Owner {
  readonly #name: string;
  readonly #random: Random;
  readonly #texts = new Map<string, string>();
  readonly #lists = new Map<string, string[]>();

  constructor(name: string, random: Random) {
    this.#name = name;
    this.#random = random;
  }

  /** Returns a command and its reply. */
  next(): [command: readonly Word[], reply: unknown] {
    const key = this.#key('text');
    const before = this.#texts.get(key) ?? '';
    const word = `${this.#random.below(1000)}${padding}`;
    const keys = Array.from({ length: 3 }, () => this.#key('text'));
    const texts = keys.map((each) => this.#texts.get(each) ?? null);
    const listKey = this.#key('list');
    const list = this.#lists.get(listKey) ?? [];
    switch (this.#random.below(9)) {
      case 0:
        this.#texts.set(key, word);
        return [['SET', key, word], 'OK'];
      case 1:
        this.#texts.set(key, before + word);
        return [['APPEND', key, word], before.length + word.length];
      case 2:
        return [['DEL', key], this.#texts.delete(key) ? 1 : 0];
      case 3:
        return [['MGET', ...keys], texts];
      case 4:
        return texts.includes(null) ? [['STRLEN', key], before.length] : [['EVAL', join, keys.length, ...keys], texts.join('')];
      case 5:
        this.#lists.set(listKey, [word, ...list]);
        return [['LPUSH', listKey, word], list.length + 1];
      case 6:
        if (list.length === 0) return [['LLEN', listKey], 0];
        return [['BLPOP', listKey, 0], [listKey, list.shift()]];
      case 7:
        return [['LRANGE', listKey, 0, -1], [...list]];
      default:
        return [['GET', key], this.#texts.get(key) ?? null];
    }
  }

  #key(kind: string): string {
    return `${this.#name}:${kind}:${this.#random.below(keyCount)}`;
  }
}

async function converse(client: RespClient, owner: Owner, random: Random): Promise<void> {
  for (let batch = 0; batch < batchCount; batch++) {
    const pairs = Array.from({ length: 1 + random.below(12) }, () => owner.next());
    const isTransaction = random.below(5) === 0 && pairs.every(([[name]]) => name !== 'BLPOP');
    const commands = pairs.map(([command]) => command);
    const wanted = pairs.map(([, reply]) => reply);
    const replies = await client.pipeline(isTransaction ? [['MULTI'], ...commands, ['EXEC']] : commands);
    expect(isTransaction ? replies.at(-1) : replies).toEqual(wanted);
  }
}

test.each([
  ...longOnly({ shards: 1, driver: 'auto' }, { shards: 3, driver: 'auto' }), { shards: 2, driver: 'node' },
])(`each client is answered in its order with $shards shards and socket-driver $driver while values come from disk (TEST_SEED=${seed})`, async ({ shards, driver }) => {
  const server = await startTessera({ shards, config: { ...config, 'socket-driver': driver } });
  const admin = await connect(server);
  await admin.call('DEBUG', 'SET-ALL-COLD', 1);
  const clients = await Promise.all(Array.from({ length: clientCount }, async () => await connect(server)));
  const leaving = async (): Promise<void> => {
    for (let i = 0; i < batchCount; i++) {
      const { socket } = await connect(server);
      socket.end(Buffer.concat([encodeCommand(['APPEND', 'left', padding]), encodeCommand(['APPEND', 'left', padding])]));
      await once(socket, 'close');
    }
  };
  await Promise.all([
    leaving(), ...clients.map((client, i) => converse(client, new Owner(`client${i}`, new Random(seed + i)), new Random(seed - i))),
  ]);
  expect(await admin.call('STRLEN', 'left')).toBe(2 * batchCount * padding.length);
  const memory = String(await admin.call('INFO', 'memory'));
  expect(Number(/cold_reads_from_disk:(\d+)/.exec(memory)![1])).toBeGreaterThan(100);
  // What is under way when the server stops is answered, or its client learns that the connection has ended.
  for (const [i, client] of clients.entries()) client.write(encodeCommand(['GET', `client${i}:text:0`]));
  await server.stop();
  for (const client of [admin, ...clients]) client.close();
});

test('a client whose value is on disk is told BUSY and LOADING as any other', async () => {
  const server = await startTessera({ shards: 2, config: { ...config, 'busy-reply-threshold': '200' } });
  const [admin, client] = [await connect(server), await connect(server)];
  await admin.pipeline([['DEBUG', 'SET-ALL-COLD', 1], ['SET', 'a', padding], ['GET', 'a'], ['SET', '{a}other', padding], ['GET', 'a']]);
  const digest = String(await admin.call('SCRIPT', 'LOAD', "while true do redis.call('EXISTS', KEYS[1]) end"));
  const killed = admin.callRaw('EVALSHA', digest, 1, '{a}none');
  await until('the script is on its way', async () => String(await client.call('CLIENT', 'LIST')).includes('cmd=evalsha'));
  // The first has been waiting when the script becomes busy.
  for (let i = 0; i < 2; i++) expect(String(await client.callRaw('GET', 'a'))).toMatch(/^-BUSY /);
  expect(await client.call('SCRIPT', 'KILL')).toBe('OK');
  await killed;
  expect(await client.call('GET', 'a')).toBe(padding);

  await admin.call('CONFIG', 'SET', 'key-load-delay', 600_000_000);
  admin.write(encodeCommand(['DEBUG', 'RELOAD']));
  await until('the data is being loaded', async () => String(await client.call('INFO', 'persistence')).includes('\nloading:1'));
  expect(String(await client.callRaw('GET', 'a'))).toMatch(/^-LOADING /);
  await server.kill();
});
