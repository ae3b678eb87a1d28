/** Scripts come to the same, whether the door executes them or the shard's worker does. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { encodeRequest } from '../../../../src/protocol/encode-request.ts';
import { firstShortCalls } from '../../../../src/scripting/placement.ts';
import { sized } from '../../../support/long-run.ts';
import { takePublished } from '../../effects/effect-bytes.ts';
import { DoorRig, type RigClient } from '../door-rig.ts';

const seed = 20_261;
/** The calls from which on the door knows a script. */
const oftenCalled = sized(70, 1000);
const turns = sized(60, 1000);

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
const unmeasured = [
  "local i = 0 while i < #ARGV[1] % 7 do i = i + 1 redis.call('SADD', KEYS[5], i .. ARGV[1]) end return i",
  "return {redis.call('DBSIZE'), redis.call('SCARD', KEYS[5])}",
];

/** The scripts above that are quick, as functions. */
const library = `#!lua name=same\n${quick.map((script, i) => (
  `redis.register_function('f${i}', function(keys, args) ${script.replaceAll('KEYS', 'keys').replaceAll('ARGV', 'args')} end)`)).join('\n')}`;

/** Plays the same random calls each time. Whatever the worker would do happens in between. */
class Play {
  readonly #rig: DoorRig;
  readonly #client: RigClient;
  readonly #random = new Random(seed);
  readonly #turns: (() => void)[] = [];
  /** How often the door has left something to the worker. */
  leftCount = 0;
  readonly effects: string[] = [];

  constructor(doorsExecute: boolean) {
    this.#rig = new DoorRig(1, { logged: true, doorsExecute, schedule: () => (_, turn) => { this.#turns.push(turn); } });
    this.#client = this.#rig.connect();
  }

  get answers(): string[] {
    return this.#client.received.split('\r\n');
  }

  call(...words: string[]): void {
    this.#client.sendBytes(encodeRequest(...words));
  }

  /** Has everything executed that was called. */
  execute(): void {
    const { door, node, logs: [log] } = this.#rig;
    let isLeft = false;
    let effects = '';
    while (!this.#client.session.replies.isSettled) {
      isLeft ||= node.workers[0]!.shard.queue.peek();
      node.work();
      effects += takePublished(log!).toString('latin1');
      log!.setDurable(log!.written);
      door.planTurn();
      while (this.#turns.length > 0) this.#turns.shift()!();
    }
    if (isLeft) this.leftCount++;
    this.effects.push(effects);
    this.#rig.nowMs += this.#random.below(50);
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
}

function play(doorsExecute: boolean): Play {
  const played = new Play(doorsExecute);
  const keys = ['5', '{k}a', '{k}b', '{k}c', '{k}d', '{k}e'];
  played.call('FUNCTION', 'LOAD', library);
  played.execute();
  expect(played.answers).toEqual(['$4', 'same', '']);
  for (const script of unmeasured) played.call('SCRIPT', 'LOAD', script);
  for (const name of [...quick.map((script) => ['EVAL', script]), ...quick.map((_, i) => ['FCALL', `f${i}`])]) {
    for (let i = 0; i < oftenCalled; i++) {
      played.call(...name, ...keys, '1');
      if (i % 50 === 0) played.execute();
    }
    played.execute();
  }
  played.leftCount = 0;
  for (let i = 0; i < turns; i++) {
    for (let calls = i % 4; calls >= 0; calls--) played.callAtRandom(i % 4 === 0 ? unmeasured : quick);
    played.execute();
  }
  return played;
}

test(`the door and the worker execute scripts alike (seed ${seed})`, () => {
  const [inDoor, alone] = [play(true), play(false)];
  expect(alone.leftCount).toBe(turns);
  // A script is left to the worker until its calls have been measured, and nothing else is.
  expect(inDoor.leftCount).toBe(unmeasured.reduce((sum, script) => sum + firstShortCalls(script), 0));
  expect(inDoor.answers).toEqual(alone.answers);
  expect(inDoor.effects).toEqual(alone.effects);
});
