/**
 * A script that the front door has begun on a borrowed shard, and leaves to the shard's thread after any of its commands, does and
 * answers the same as one that has run on one thread.
 */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { ScriptTrait } from '../../../src/channel/script-store.ts';
import { claimOf, Setting } from '../../../src/channel/control.ts';
import { RequestFlag } from '../../../src/channel/records.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { queueCalls, queueScripts } from '../../lua/queue-calls.ts';
import { takePublished } from '../effects/effect-bytes.ts';
import { anyLoop, Play, type Words } from './begun-play.ts';

test.each([0, 1, 2, 3, 5, 8, 13])('calls of queues come to the same if scripts are left after %i commands', (leavesAfter) => {
  const [whole, parted] = [new Play(), new Play(leavesAfter)];
  const texts = new Map([...queueScripts.values()].map((text) => [createHash('sha1').update(text, 'latin1').digest('hex'), text]));
  for (const words of queueCalls(leavesAfter + 1)) {
    const call = (words[0] === 'EVALSHA' ? ['EVAL', texts.get(words[1] as string), ...words.slice(2)] : words) as Words;
    expect(parted.run(call)).toEqual(whole.run(call));
  }
  expect(parted.leftCount).toBeGreaterThan(10);
});

/** Each does something that has to go on in another thread as if it had begun there. */
const scripts: Readonly<Record<string, string>> = {
  'reads and writes': `redis.call('SET', 'n', 1) local out = {} for i = 1, 4 do out[i] = redis.call('INCRBY', 'n', i) end
    out[5] = redis.call('MGET', 'n', 'none') out[6] = redis.call('GET', 'n') return out`,
  'errors that are caught': `redis.call('SET', 't', 'text') local e = redis.pcall('INCR', 't') local ok, f = pcall(redis.call, 'LPUSH', 't', 1)
    redis.call('SET', 'u', 1) return {e.err, tostring(ok), type(f), redis.pcall('NONE'), redis.pcall('GET')}`,
  'an error that is not caught': "redis.call('SET', 'a', 2) redis.call('SET', 'b', 3) redis.call('INCR', KEYS[1]) redis.call('SET', 'c', 4)",
  'another database': "redis.call('SET', 'a', 5) redis.call('SELECT', 3) redis.call('SET', 'a', 6) local a = redis.call('GET', 'a') redis.call('SET', 'b', a) return a",
  'another protocol': "redis.setresp(3) redis.call('HSET', 'h', 'f', 1) redis.call('PING') local h = redis.call('HGETALL', 'h') return h.map.f",
  'time that stands still': "redis.call('SET', 'k', 1, 'PX', 3) local t = redis.call('TIME') redis.call('GET', 'k') return {redis.call('EXISTS', 'k'), t, redis.call('TIME')}",
  'status and integer replies': "redis.call('SET', 'a', 1) redis.call('SET', 'b', 2) return redis.call('SET', 'c', 3)",
  'a long value': "for i = 1, 3000 do redis.call('RPUSH', 'l', i) end return #redis.call('LRANGE', 'l', 0, -1)",
  'long replies': "redis.call('SET', 'a', string.rep('x', 60000)) local n = 0 for i = 1, 6 do n = n + #redis.call('GET', 'a') end return n",
  'many turns of a loop': "redis.call('SET', 'a', 1) local n = 0 for i = 1, 100000 do n = n + i end redis.call('SET', 'b', n) return n",
  'a table by its address': "redis.call('SET', 'a', 1) local t = tostring({}) redis.call('SET', 'b', #t) return #t",
  'chance': "redis.call('SET', 'a', 1) local x = math.random() redis.call('SET', 'b', 2) return type(x)",
  'the end of the stack': `redis.call('SET', 'a', 1) local function f(n) return 1 + f(n + 1) end local ok = pcall(f, 1)
    redis.call('SET', 'b', tostring(ok)) return tostring(ok)`,
};

test.each(Object.entries(scripts))('another thread goes on with %s', (_, text) => {
  const script = anyLoop + text;
  let leftCount = 0;
  for (const leavesAfter of [0, 1, 2, 3, 4, 5, 6, 7, 200]) {
    const [whole, parted] = [new Play(), new Play(leavesAfter)];
    const run: Words[] = [['SET', 'text', 'x'], ['EVAL', script, '1', 'text'], ['GET', 'a'], ['EVAL', script, '1', 'text'], ['GET', 'b']];
    expect(parted.run(...run)).toEqual(whole.run(...run));
    leftCount += parted.leftCount;
  }
  expect(leftCount).toBeGreaterThan(2);
});

test('nobody learns of a run that is left before all of it is done, since replicas and subscribers are told only then', () => {
  const { rig } = new Play();
  const borrower = rig.borrower(0);
  const worker = 1;
  rig.request(['BLPOP list 0'], { connection: worker, flags: RequestFlag.mayWait });
  rig.control.claims[worker] = claimOf(0);
  const script = `${anyLoop}return redis.call('GET', 'a')`;
  rig.requestWords([['SET', 'a', '2'], ['GET', 'a'], ['RPUSH', 'list', 'b'], ['EVAL', script, '0'], ['EXISTS', 'a']].map((words) => words.map((word) => Buffer.from(word))));
  borrower.takeOver();
  borrower.drain();
  // This tells for how long the worker waits.
  expect(rig.take().map(({ text }) => text)).toEqual([':0\r\n']);
  rig.shard.takeOver();
  rig.shard.drain();
  expect(rig.take().map(({ connection, text }) => [connection, text])).toEqual([
    [0, '+OK\r\n$1\r\n2\r\n:1\r\n$1\r\n2\r\n:1\r\n'], [worker, '*2\r\n$4\r\nlist\r\n$1\r\nb\r\n'],
  ]);
});

test('the append-only file gets nothing of a run that is left before all of it is done', () => {
  const { rig } = new Play();
  const borrower = rig.borrower(1);
  rig.request(['SET a 1']);
  rig.requestWords([['SET', 'b', '2'], ['EVAL', `${anyLoop}redis.call('SET', 'c', 3) redis.call('SET', 'd', 4)`, '0']].map((words) => words.map((word) => Buffer.from(word))));
  borrower.takeOver();
  borrower.drain();
  const names = (): string[] => takePublished(rig.log).toString('latin1').match(/[A-Z]{2,}|\b[a-d]\b/g) ?? [];
  expect(names()).toEqual(['SELECT', 'SET', 'a']);
  rig.shard.takeOver();
  rig.shard.drain();
  expect(names()).toEqual(['SET', 'b', 'MULTI', 'SET', 'c', 'SET', 'd', 'EXEC']);
});

test.each([1, 2, 3, 4])('a table with tables as keys is gone through once, whatever their order is (left after %i commands)', (leavesAfter) => {
  const play = new Play(leavesAfter);
  const script = `${anyLoop}local t = {} for i = 0, 4 do t[{2 ^ i}] = true end for key in pairs(t) do redis.call('INCRBY', 'n', key[1]) end return redis.call('GET', 'n')`;
  expect(play.run(['EVAL', script, '0']).reply).toBe('$2\r\n31\r\n');
});

test('a script that is left behind a SELECT is told of its rights in that database', () => {
  const play = new Play(200);
  const { userRules } = play.rig.control;
  userRules.write(['1 user guest on nopass ~* +@all db=3']);
  userRules.userOfClient[0] = 1;
  const script = `${anyLoop}redis.call('SELECT', 3) return tostring(redis.acl_check_cmd('GET', 'key'))`;
  expect(play.run(['EVAL', script, '0']).reply).toBe('$4\r\ntrue\r\n');
});

test.each([
  ['takes items out at the front of a list', 'local t = {} for i = 1, 4000 do t[i] = i end for _ = 1, #t do table.remove(t, 1) end'],
  ['adds them there', 'local t = {} for i = 1, 4000 do table.insert(t, 1, i) end'],
  ['looks for brackets that are never closed', "string.find(string.rep('(', 8000), '%b()')"],
  ['changes the letters of a long text again and again', "local s = string.rep('a', 60000) for _ = 1, 400 do s = s:upper():lower():reverse() end"],
  ['hashes it', "local s = string.rep('a', 60000) for _ = 1, 400 do redis.sha1hex(s) end"],
])('a script is left if it %s, which takes long in a few steps', (_, text) => {
  const play = new Play(200);
  expect(play.run(['EVAL', `${text} return 1`, '0']).reply).toBe(':1\r\n');
  expect(play.leftCount).toBe(1);
});

test('the front door begins no script once one has changed how cjson works for all later ones', () => {
  const play = new Play(200);
  const { scripts: store } = play.rig.control;
  const script = `${anyLoop}return cjson.encode({1 / 3})`;
  const digest = createHash('sha1').update(script).digest('hex');
  expect(play.run(['EVAL', script, '0']).reply).toBe('$18\r\n[0.33333333333333]\r\n');
  store.noteOftenCalled(digest, ScriptTrait.isOftenCalled);
  expect(store.traitsOf(digest) & ScriptTrait.isOftenCalled).toBe(ScriptTrait.isOftenCalled);
  expect(play.run(['EVAL', `${anyLoop}return cjson.encode_number_precision(3)`, '0']).reply).toBe(':3\r\n');
  expect(play.leftCount).toBe(1);
  expect(store.traitsOf(digest) & ScriptTrait.isOftenCalled).toBe(0);
});

test('a script that has begun goes on if the primary is lost meanwhile', () => {
  const { rig } = new Play();
  const borrower = rig.borrower(1);
  rig.requestWords([['EVAL', `${anyLoop}redis.call('INCR', 'n') return redis.call('INCR', 'n')`, '0'].map((word) => Buffer.from(word))]);
  borrower.takeOver();
  borrower.drain();
  expect(rig.begun.length).toBe(1);
  rig.control.settings[Setting.isStale] = 1;
  rig.shard.takeOver();
  rig.shard.drain();
  expect(rig.take().map(({ text }) => text)).toEqual([':2\r\n']);
});

test('a script that has begun keeps the rights of its caller, whatever becomes of them meanwhile', () => {
  const { rig } = new Play();
  const { userRules } = rig.control;
  const borrower = rig.borrower(2);
  const script = `${anyLoop}for i = 1, 4 do redis.call('INCR', 'n') end return redis.call('GET', 'n')`;
  userRules.write(['1 user guest on nopass ~* +@all -flushall']);
  userRules.userOfClient[0] = 1;
  rig.requestWords([['EVAL', script, '0'].map((word) => Buffer.from(word))]);
  borrower.takeOver();
  borrower.drain();
  expect(rig.begun.length).toBe(1);
  userRules.write(['1 user guest on nopass ~* +eval']);
  rig.shard.takeOver();
  rig.shard.drain();
  expect(rig.take().map(({ text }) => text)).toEqual(['$1\r\n4\r\n']);
});

test.each([undefined, 0, 1, 2])('the changes of a script are those of its commands (left after %s)', (leavesAfter) => {
  const play = new Play(leavesAfter);
  expect(play.run(['EVAL', `${anyLoop}redis.call('SET', 'a', 1) redis.call('SET', 'b', 1)`, '0']).changes).toBe(2);
  expect(play.run(['EVAL', `${anyLoop}redis.call('GET', 'a') redis.call('RPUSH', 'list', 1, 2, 3) return redis.call('GET', 'b')`, '0']).changes).toBe(5);
});

test('what another client has waited for is not done in the middle of a script that is left', () => {
  const { rig } = new Play();
  const borrower = rig.borrower(1);
  const requests = new Ring(rig.requests.buffer, 'consumer');
  rig.request(['SET a 3'], { connection: 1 });
  const number = rig.aside.add(requests, requests.next(), 1, true);
  requests.advance(requests.next());
  requests.release();
  rig.requestWords([['EVAL', `${anyLoop}redis.call('SET', 'a', 1) return redis.call('GET', 'a')`, '0'].map((word) => Buffer.from(word))]);
  borrower.takeOver();
  borrower.drain();
  expect(rig.begun.length).toBe(1);
  // A transaction has the door to itself from now on, for which other runs wait.
  rig.control.settings[Setting.loneTransaction] = 1;
  rig.aside.endOne(number);
  rig.shard.takeOver();
  while (rig.shard.hasWork) rig.shard.drain();
  expect(rig.take().map(({ connection, text }) => [connection, text])).toEqual([[0, '$1\r\n1\r\n'], [1, '+OK\r\n']]);
});
