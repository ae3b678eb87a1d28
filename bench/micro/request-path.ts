/**
 * Measures the nanoseconds of CPU time of a request in our own code, and the bytes that it allocates on the JavaScript
 * heap. A request is parsed, routed, executed by the door on a shard whose lock is free, and answered, with sockets that take everything at
 * once. What redis-benchmark measures beyond that is the system's work between sockets. The flags of src/node-options.txt
 * make a difference.
 *
 *     node bench/micro/request-path.ts [--pipeline 16] [--shards 1] [--passes 7] [--samples 7] [--logged] [--hot-keys] [--rules '~key:* +@all'] [command ...]
 *
 * As in redis-benchmark there are 50 clients. The result is the least of several passes, since others that use the machine, and
 * code that is still being compiled, can only add to it. --passes is how many of them measure the time, and --samples how many measure
 * allocations, which are as many if it is absent. With --rules the clients belong to a user with these rights, and with
 * --hot-keys hot keys are counted meanwhile.
 */
import { hash } from 'node:crypto';
import { type HeapProfiler, Session } from 'node:inspector/promises';
import type { Clock } from '../../src/base/clock.ts';
import { Random } from '../../src/base/random.ts';
import { Control, Setting } from '../../src/channel/control.ts';
import { HotKeyUser } from '../../src/channel/hot-keys.ts';
import { EffectLog, LogWord } from '../../src/effects/effect-log.ts';
import { EffectWriter } from '../../src/effects/effect-writer.ts';
import { FileOutput } from '../../src/effects/file-output.ts';
import { LogControl } from '../../src/effects/log-control.ts';
import { Ring } from '../../src/channel/ring.ts';
import { ShardStats } from '../../src/channel/shard-stats.ts';
import { rows } from '../../src/commands/table/table.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { Arena } from '../../src/memory/arena.ts';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { defaultRequestLimits } from '../../src/protocol/request-limits.ts';
import { Door } from '../../src/door/door.ts';
import type { ShardLink } from '../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../src/door/shards/shard-links.ts';
import { DeferredCalls } from '../../src/shard/deferred-calls.ts';
import { Runner } from '../../src/shard/runner.ts';
import type { ShardParts } from '../../src/shard/shard-parts.ts';
import { attachLanes } from '../../src/shard/shard-queue.ts';
import { scriptsOf } from '../../src/shard/shard-scripts.ts';
import { workerShards } from '../../src/shard/shard-visits.ts';
import { ThreadTaps } from '../../src/shard/thread-taps.ts';
import { KeyHash } from '../../src/structures/key-hash.ts';
import { toolOptions } from '../../test/support/tool-options.ts';
import { connectTo, services } from './without-sockets.ts';

const clientCount = 50;
const keyCount = 100_000;
const requestCount = 400_000;
/** Allocations are only measured for this many requests, since that takes long if there are many. */
const sampledCount = 100_000;

/** An allocation is sampled about every this many bytes. */
const samplingBytes = 256;

const { values: options, positionals } = toolOptions(import.meta.filename, {
  options: {
    pipeline: { type: 'string', default: '16' }, passes: { type: 'string', default: '7' }, samples: { type: 'string' }, logged: { type: 'boolean', default: false }, rules: { type: 'string', default: '' },
    'hot-keys': { type: 'boolean', default: false }, shards: { type: 'string', default: '1' },
  },
  allowPositionals: true,
});
const pipeline = Number(options.pipeline);
const shardCount = Number(options.shards);
const passes = Number(options.passes);
const samples = Number(options.samples ?? passes);
const rules = options.rules.split(' ').filter((rule) => rule !== '');
/** One pass comes before those that are measured. */
const allPasses = 1 + passes + samples;

const random = new Random(1);
const value = 'x'.repeat(64);
const document = JSON.stringify(Array.from({ length: 12 }, (_, i) => ({ id: i, name: `customer ${i}`, tags: ['new', 'paid'], total: i * 1.5, open: i % 2 === 0 })));
const any = (prefix: string): string => `${prefix}${String(random.below(keyCount)).padStart(12, '0')}`;

/** Returns the commands of transactions one after the other. A pipeline has whole transactions. */
function nextOfTransaction(): string[] {
  place = (place + 1) % 4;
  if (place === 1) key = any('key:');
  return [['MULTI'], ['SET', key, value], ['GET', key], ['EXEC']][place]!;
}

let place = -1;
let key = '';

interface Load {
  readonly request: () => string[];
  /** Returns the commands that make the data for the load. */
  readonly before?: () => Iterable<string[]>;
}

const loads: Readonly<Record<string, Load>> = {
  PING: { request: () => ['EXISTS', 'none'] },
  GET: { request: () => ['GET', any('key:')], before: () => range(keyCount, (i) => ['SET', `key:${String(i).padStart(12, '0')}`, value]) },
  SET: { request: () => ['SET', any('key:'), value] },
  MGET_10: { request: () => ['MGET', ...Array.from({ length: 10 }, () => any('key:'))], before: () => loads['GET']!.before!() },
  TRANSACTION: { request: nextOfTransaction },
  INCR: { request: () => ['INCR', any('counter:')] },
  LPUSH: { request: () => ['LPUSH', 'mylist', 'xxx'] },
  RPUSH: { request: () => ['RPUSH', 'mylist', 'xxx'] },
  LPOP: { request: () => ['LPOP', 'mylist'], before: () => range(requestCount * allPasses / 100, () => ['RPUSH', 'mylist', ...Array.from({ length: 100 }, () => 'xxx')]) },
  SADD: { request: () => ['SADD', 'myset', any('element:')] },
  HSET: { request: () => ['HSET', 'myhash', any('element:'), 'xxx'] },
  ZADD: { request: () => ['ZADD', 'myzset', String(random.below(keyCount)), any('element:')] },
  ZPOPMIN: { request: () => ['ZPOPMIN', 'myzset'], before: () => range(requestCount * allPasses / 100, (i) => ['ZADD', 'myzset', ...Array.from({ length: 100 }, (_, j) => [String(i * 100 + j), `element:${i * 100 + j}`]).flat()]) },
  LRANGE_100: { request: () => ['LRANGE', 'mylist', '0', '99'], before: () => range(1000, (i) => ['RPUSH', 'mylist', `element:${i}`]) },
  ZRANGE_100: { request: () => ['ZRANGE', 'myzset', '0', '99'], before: () => range(1000, (i) => ['ZADD', 'myzset', String(i), `element:${i}`]) },
  HGETALL_50: { request: () => ['HGETALL', 'myhash'], before: () => range(50, (i) => ['HSET', 'myhash', `element:${i}`, String(i)]) },
  XADD: { request: () => ['XADD', 'stream', '*', 'field', any('element:')] },
  PFADD: { request: () => ['PFADD', 'hll', any('element:')] },
  GEOADD: { request: () => ['GEOADD', 'geo', '13.361389', '38.115556', any('element:')] },
  SCRIPT_1: script('return 1', () => []),
  SCRIPT_GET: script("return redis.call('GET', KEYS[1])", () => [any('key:')]),
  SCRIPT_SET: script("return redis.call('SET', KEYS[1], ARGV[1])", () => [any('key:'), value]),
  SCRIPT_10: script(`local n = redis.call('INCR', KEYS[1])
if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end
for i = 1, 4 do redis.call('SET', KEYS[1], n) redis.call('GET', KEYS[1]) end
if n > tonumber(ARGV[1]) then return 0 end
return n`, () => [any('counter:'), '100']),
  SCRIPT_JSON: script(`return #cjson.encode(cjson.decode('${document}'))`, () => []),
};

/** Makes a load of calls of a script. `args` returns a key, if the script has one, and other arguments. */
function script(text: string, args: () => readonly string[]): Load {
  const digest = hash('sha1', text);
  return {
    before: () => [['SCRIPT', 'LOAD', text]],
    request: () => {
      const [first, ...others] = args();
      return first === undefined ? ['EVALSHA', digest, '0'] : ['EVALSHA', digest, '1', first, ...others];
    },
  };
}

for (const name of positionals.length > 0 ? positionals : Object.keys(loads)) {
  const load = loads[name];
  if (load === undefined) throw new Error(`no load ${name}; there are ${Object.keys(loads).join(', ')}`);
  const { ns, bytes } = await measure(load);
  console.log(`${name.padEnd(12)}${ns.toFixed(0).padStart(6)} ns ${bytes.toFixed(1).padStart(8)} B`);
}
process.exit();

async function measure({ request, before }: Load): Promise<{ ns: number; bytes: number }> {
  const readBuffer = Buffer.alloc(64 * 1024);
  const { door, work } = openDoor();
  const clients = Array.from({ length: clientCount }, () => connectTo(door));
  const send = (client: number, bytes: Buffer): void => {
    bytes.copy(readBuffer);
    clients[client]!.take(readBuffer, bytes.length);
    if (client === clientCount - 1) endTurn(door, work);
  };
  let turn = 0;
  for (const command of before?.() ?? []) send(turn++ % clientCount, encodeRequest(...command));
  const batches = Array.from({ length: 4096 }, () => Buffer.concat(Array.from({ length: pipeline }, () => encodeRequest(...request()))));
  const pass = (count = requestCount): void => {
    for (let i = 0; i < count / pipeline; i++) send(i % clientCount, batches[i % batches.length]!);
  };
  pass();
  let ns = Infinity;
  for (let left = passes; left > 0; left--) {
    const from = process.threadCpuUsage();
    pass();
    const { user, system } = process.threadCpuUsage(from);
    ns = Math.min(ns, ((user + system) * 1000) / requestCount);
  }
  let bytes = Infinity;
  // Less than a byte a request is nothing, and the next pass would find no less.
  for (let left = samples; left > 0 && bytes >= 1; left--) bytes = Math.min(bytes, (await allocatedBytes(() => pass(sampledCount))) / sampledCount);
  return { ns, bytes };
}

/** Returns the number of bytes that `work` allocates, garbage included. */
async function allocatedBytes(work: () => void): Promise<number> {
  const session = new Session();
  session.connect();
  await session.post('HeapProfiler.startSampling', {
    samplingInterval: samplingBytes, includeObjectsCollectedByMajorGC: true, includeObjectsCollectedByMinorGC: true,
  });
  work();
  const { profile } = await session.post('HeapProfiler.stopSampling');
  session.disconnect();
  return sizeOf(profile.head);
}

function sizeOf({ selfSize, children }: HeapProfiler.SamplingHeapProfileNode): number {
  return children.reduce((sum, child) => sum + sizeOf(child), selfSize);
}

/** Ends the door's turn. What it leaves to workers is executed by this thread here. */
function endTurn({ links, deliveries }: Door, work: () => boolean): void {
  links.publish();
  do deliveries.deliverAll();
  while (work());
}

/** `work` gives each worker a step whose turn it is, and returns false if there is none. */
function openDoor(): { door: Door; work: () => boolean } {
  const control = Control.create(shardCount);
  control.settings[Setting.slowerThanUs] = 10_000;
  control.settings[Setting.latencyTracking] = 1;
  control.settings[Setting.maxBulkBytes] = defaultRequestLimits().maxBulkBytes;
  const indexes = Array.from({ length: shardCount }, (_, shard) => shard);
  if (options['hot-keys']) {
    control.settings[Setting.hotKeys] = HotKeyUser.session;
    for (const shard of indexes) control.hotKeysOf(shard)[0]!.begin({ sampleRatio: 1, slots: undefined });
  }
  const clock = { now: () => performance.timeOrigin + performance.now(), uptimeMs: () => performance.now() } as unknown as Clock;
  const initialBytes = 2 ** Math.max(24, 27 - Math.floor(Math.log2(shardCount)));
  const keyspaces = indexes.map((shard) => new Keyspace(Arena.create({ initialBytes, maxBytes: 1 << 30 }), new KeyHash(1, 2), { shard, shardCount, databaseCount: 16 }));
  for (const keyspace of keyspaces) keyspace.format();
  const links = indexes.map(() => ({ requests: Ring.create(1 << 22), replies: new Ring(Ring.create(1 << 22).memory, 'consumer'), effects: openLog() }) as ShardLink);
  const shared = {
    control, clock, keyspaces, effectWriters: links.map(({ effects }) => new EffectWriter(effects!)), scripts: scriptsOf({ clock, control }), random: new Random(1),
    taps: new ThreadTaps({ control, keyspaces, effectLogs: links.map(({ effects }) => effects!) }),
    onSlow: () => undefined,
    deferred: new DeferredCalls(control),
  };
  const partsOf = (index: number): ShardParts => ({
    ...shared, index, stats: ShardStats.create(rows.length),
    lanes: attachLanes([{ requests: links[index]!.requests.memory, replies: links[index]!.replies.memory }]),
  });
  const door = new Door({
    links: new ShardLinks({ links, control, clock, logControl: undefined, partsOf }),
    control, stats: ShardStats.create(rows.length), clock, limits: defaultRequestLimits(), services: services(rules), soon: setImmediate,
  });
  const worker = { takeBig: unasked, skipBig: () => undefined, executeOrder: unasked };
  const onFullReplies = (): void => door.deliveries.deliverAll();
  const shards = indexes.map(workerShards((index) => ({ ...partsOf(index), worker, onFullReplies })));
  const runner = new Runner({ control, deferred: shared.deferred, shardAt: (index) => shards[index]! });
  const work = (): boolean => {
    let hasWorked = false;
    for (let shard = 0; shard < shardCount; shard++) {
      if (!control.locks.isWorkersTurn(shard, false) || !runner.acquire(shard)) continue;
      runner.release(shard);
      shared.deferred.flush();
      hasWorked = true;
    }
    return hasWorked;
  };
  return { door, work };
}

function unasked(): never {
  throw new Error('the loads have no large commands and no control messages');
}

function openLog(): EffectLog {
  const control = LogControl.create('everysec');
  const log = EffectLog.create(1 << 23, control, new FileOutput(control, (_file, _source, _offset, length) => length));
  if (options.logged) log.words[LogWord.enabled] = 1;
  control.keeper.lend();
  return log;
}

function* range(count: number, make: (index: number) => string[]): Iterable<string[]> {
  for (let i = 0; i < count; i++) yield make(i);
}
