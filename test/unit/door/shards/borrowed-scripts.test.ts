/** Scripts come to the same, whether the door executes them on a sleeping shard or the shard's own thread does. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { Clock } from '../../../../src/base/clock.ts';
import { keySlot } from '../../../../src/base/crc16.ts';
import { Random } from '../../../../src/base/random.ts';
import { packContext } from '../../../../src/channel/records.ts';
import { Ring } from '../../../../src/channel/ring.ts';
import { lookup, lookupSubcommand, Place, placeOf } from '../../../../src/commands/table/table.ts';
import type { ShardLink } from '../../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../../src/door/shards/shard-links.ts';
import { EffectWriter } from '../../../../src/effects/effect-writer.ts';
import { Request } from '../../../../src/protocol/request.ts';
import { callsBesideOften } from '../../../../src/scripting/script-engine.ts';
import { Shard } from '../../../../src/shard/shard.ts';
import { ShardRig } from '../../shard/shard-rig.ts';

const seed = 20_261;
const asleepWord = 2 * 16 + 1;
/** The calls from which on the door knows a script. */
const oftenCalled = 1000;
const turns = 2000;

const quick = [
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end",
  "local call = redis.call local n = call('INCR', KEYS[1]) if n % 3 == 0 then call('PEXPIRE', KEYS[1], 5000) end return {n, call('PTTL', KEYS[1])}",
  "redis.call('ZADD', KEYS[2], #ARGV[1], ARGV[1]) redis.call('ZREMRANGEBYSCORE', KEYS[2], 0, 2) return redis.call('ZRANGE', KEYS[2], 0, -1, 'WITHSCORES')",
  "local due = redis.call('zrange', KEYS[2], '-inf', 9, 'byscore', 'limit', 0, 1) if due[1] then redis.call('zrem', KEYS[2], due[1]) return due[1] end",
  "for i, text in ipairs(ARGV) do redis.call('HSET', KEYS[3], 'f' .. i, text) end return redis.call('HGETALL', KEYS[3])",
  "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('HINCRBY', KEYS[1], 'x', 1)",
  "redis.call('RPUSH', KEYS[4], ARGV[1]) return redis.pcall('INCR', KEYS[4])",
  "local now = redis.call('TIME') return {now[1], ARGV[1] + 1}",
  "return redis.call('SMEMBERS', KEYS[5])",
];
const slow = [
  "local i = 0 while i < #ARGV[1] % 7 do i = i + 1 redis.call('SADD', KEYS[5], i .. ARGV[1]) end return i",
  "return {redis.call('DBSIZE'), redis.call('SCARD', KEYS[5])}",
];

function unasked(): never {
  throw new Error('nobody has asked for that');
}

/** The scripts above that are quick, as functions. */
const library = `#!lua name=same\n${quick.map((script, i) => (
  `redis.register_function('f${i}', function(keys, args) ${script.replaceAll('KEYS', 'keys').replaceAll('ARGV', 'args')} end)`)).join('\n')}`;

/** Plays the same random calls each time. Whatever the shard's thread would do happens in between. */
class Play {
  readonly #rig: ShardRig;
  readonly #links: ShardLinks;
  readonly #random = new Random(seed);
  #nowMs = 1_700_000_000_000;
  #run = 0;
  /** How many calls were left to the shard's thread. */
  leftCount = 0;
  readonly answers: string[] = [];
  readonly effects: string[] = [];

  constructor(isBorrowing: boolean) {
    const clock = { now: () => this.#nowMs } as unknown as Clock;
    const rig = new ShardRig(true, undefined, clock);
    this.#rig = rig;
    Atomics.store(rig.control.i32, asleepWord, 1);
    const link = { requests: rig.requests, replies: new Ring(rig.replies.buffer, 'consumer'), aside: rig.aside } as unknown as ShardLink;
    this.#links = new ShardLinks([link], rig.control, undefined, isBorrowing ? [this.#shardOfDoor(clock)] : []);
  }

  #shardOfDoor(clock: Clock): Shard {
    const { control, requests, replies, aside, keyspace, log, stats } = this.#rig;
    return new Shard({
      index: 0, control, requests: new Ring(requests.buffer, 'consumer'), replies: new Ring(replies.buffer, 'producer'), aside, clock, stats,
      keyspaces: [keyspace], effectWriters: [new EffectWriter(log)], hotKeys: control.hotKeysOf(0), random: new Random(1),
      takeBig: unasked, onOrder: unasked, onSlow: () => undefined,
    });
  }

  call(...words: string[]): void {
    const bytes = words.map((word) => Buffer.from(word, 'latin1'));
    const id = lookup(bytes[0]!, 0, bytes[0]!.length);
    const request = Request.of(placeOf[id] === Place.container ? lookupSubcommand(id, bytes[1]!, 0, bytes[1]!.length) : id, bytes);
    const key = bytes[3] ?? Buffer.alloc(0);
    request.slot = keySlot(key, 0, key.length);
    this.#links.writeOne(0, { connection: 0, run: ++this.#run, context: packContext(0, 2, 0) }, request, false);
    this.#links.completeOne(0);
  }

  /** Has everything executed that was called. */
  execute(): void {
    const { shard, requests } = this.#rig;
    this.#links.publish();
    if (!requests.isDrained) {
      this.leftCount++;
      shard.takeOver();
      shard.drain();
    }
    this.answers.push(...this.#rig.take().map(({ text, wrote }) => `${wrote} ${text}`));
    this.effects.push(this.#takeEffects());
    this.#nowMs += this.#random.below(50);
  }

  callAtRandom(scripts: readonly string[]): void {
    const script = scripts[this.#random.below(scripts.length)]!;
    const args = Array.from({ length: 1 + this.#random.below(3) }, () => this.#argument());
    const keys = ['text', 'sorted', 'hash', 'list', 'set'].map((name) => `{k}${name}${this.#random.below(3)}`);
    const kind = this.#random.below(quick.includes(script) ? 3 : 2);
    const name = kind === 0 ? ['EVAL', script] : kind === 1 ? ['EVALSHA', createHash('sha1').update(script, 'latin1').digest('hex')] : ['FCALL', `f${quick.indexOf(script)}`];
    this.call(...name, String(keys.length), ...keys, ...args);
  }

  #argument(): string {
    const kind = this.#random.below(20);
    return kind === 0 ? 'long '.repeat(2000) : kind < 8 ? String(this.#random.below(100)) : 'x'.repeat(this.#random.below(12));
  }

  /** Takes the effects out of the log, for which no other thread is there. */
  #takeEffects(): string {
    const { log } = this.#rig;
    const bytes = Buffer.alloc(log.written - log.consumed);
    for (let i = 0; i < bytes.length; i++) bytes[i] = log.ring[log.placeOf(log.consumed + i)]!;
    log.setConsumed(log.written);
    return bytes.toString('latin1');
  }
}

function play(isBorrowing: boolean): Play {
  const played = new Play(isBorrowing);
  const keys = ['5', '{k}a', '{k}b', '{k}c', '{k}d', '{k}e'];
  played.call('FUNCTION', 'LOAD', library);
  played.execute();
  expect(played.answers).toEqual(['true $4\r\nsame\r\n']);
  for (const script of slow) played.call('SCRIPT', 'LOAD', script);
  for (const name of [...quick.map((script) => ['EVAL', script]), ...quick.map((_, i) => ['FCALL', `f${i}`])]) {
    for (let i = 0; i < oftenCalled; i++) {
      played.call(...name, ...keys, '1');
      if (i % 50 === 0) played.execute();
    }
    played.execute();
  }
  played.leftCount = 0;
  for (let i = 0; i < turns; i++) {
    for (let calls = i % 4; calls >= 0; calls--) played.callAtRandom(i % 4 === 0 ? slow : quick);
    played.execute();
  }
  return played;
}

test(`the door and the shard's thread execute scripts alike (seed ${seed})`, () => {
  const [borrowing, alone] = [play(true), play(false)];
  expect(alone.leftCount).toBe(turns);
  // What may take its time is left to the thread for its first calls, and nothing else is.
  expect(borrowing.leftCount).toBe(slow.length * callsBesideOften);
  expect(borrowing.answers).toEqual(alone.answers);
  expect(borrowing.effects).toEqual(alone.effects);
});
