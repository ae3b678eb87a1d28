/**
 * Measures how throughput grows with front doors when neither sockets nor a load generator take cores from them. Each door is a thread with 64
 * clients, which send their next pipeline as soon as they have their replies. Shards, workers, locks and statistics are the server's.
 *
 *     node bench/micro/fed-doors.ts [--doors 1,2] [--shards 16] [--pipeline 16] [--rounds 9] [GET | SET ...]
 *
 * The numbers of doors take turns on the same shards, and the result is the median of the rounds. Start Node with the flags of src/node-options.txt.
 */
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { Clock } from '../../src/base/clock.ts';
import { Random } from '../../src/base/random.ts';
import { Setting } from '../../src/channel/control.ts';
import { ShardStats } from '../../src/channel/shard-stats.ts';
import { rows } from '../../src/commands/table/table.ts';
import { Door } from '../../src/door/door.ts';
import { ThreadShards } from '../../src/shard/thread-shards.ts';
import { linksOf } from '../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../src/door/shards/shard-links.ts';
import { ShardPool } from '../../src/door/shards/shard-pool.ts';
import { startThread } from '../../src/server/threads/start-thread.ts';
import { EffectLog } from '../../src/effects/effect-log.ts';
import { LogControl } from '../../src/effects/log-control.ts';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { defaultRequestLimits } from '../../src/protocol/request-limits.ts';
import { attachShards, type ShardMemory } from '../../src/shard/shard-memory.ts';
import { toolOptions } from '../../test/support/tool-options.ts';
import { median } from '../../src/benchmark/statistics.ts';
import { connectTo, services } from './without-sockets.ts';

const clientCount = 64;
const keyCount = 100_000;
const roundMs = 300;
const warmUpRounds = 6;

interface DoorTask {
  readonly door: number;
  readonly memory: ShardMemory;
  readonly pipeline: number;
}

if (isMainThread) await compare();
else serve(workerData as DoorTask);

async function compare(): Promise<void> {
  const { values, positionals } = toolOptions(import.meta.filename, {
    options: {
      doors: { type: 'string', default: [1, 2, 4, 8, 16, 32, 64].filter((count) => count <= availableParallelism()).join(',') },
      shards: { type: 'string', default: '16' }, pipeline: { type: 'string', default: '16' }, rounds: { type: 'string', default: '9' },
    },
    allowPositionals: true,
  });
  const doorCounts = values.doors.split(',').map(Number);
  const memory = openShards(Number(values.shards), Math.max(...doorCounts));
  const doors = Array.from({ length: Math.max(...doorCounts) }, (_, door) =>
    new Worker(import.meta.filename, { workerData: { door, memory, pipeline: Number(values.pipeline) } satisfies DoorTask }));
  const perSecond = async (command: string, doorCount: number): Promise<number> => {
    const active = doors.slice(0, doorCount);
    for (const door of active) door.postMessage(command);
    return (await Promise.all(active.map((door) => once(door, 'message')))).reduce((sum, [rate]) => sum + (rate as number), 0);
  };
  await Promise.all(doors.map((door) => once(door, 'message')));
  // The workers load their code meanwhile, which is not to be measured.
  await sleep(1000);
  for (const command of positionals.length > 0 ? positionals : ['SET', 'GET']) {
    for (let round = 0; round < warmUpRounds; round++) await perSecond(round < 2 ? 'SET' : command, doors.length);
    const rates = doorCounts.map((): number[] => []);
    for (let round = 0; round < Number(values.rounds); round++) for (const [i, count] of doorCounts.entries()) rates[i]!.push(await perSecond(command, count));
    for (const [i, count] of doorCounts.entries()) {
      const ratio = median(rates[i]!.map((rate, round) => rate / rates[0]![round]!));
      console.log(`${command}, doors ${count}: ${(median(rates[i]!) / 1e6).toFixed(2)} M requests a second, ${ratio.toFixed(2)} times`);
    }
  }
  process.exit();
}

function openShards(shardCount: number, doorCount: number): ShardMemory {
  const logControl = LogControl.create('everysec');
  const logs = Array.from({ length: shardCount }, () => EffectLog.create(1 << 23, logControl));
  const pool = new ShardPool(logs, () => true, { databaseCount: 16, maxArenaBytes: 1 << 30, doorCount, commandNames: new Map() });
  const { settings } = pool.control;
  settings[Setting.slowerThanUs] = 10_000;
  settings[Setting.latencyTracking] = settings[Setting.activeExpire] = 1;
  settings[Setting.maxBulkBytes] = defaultRequestLimits().maxBulkBytes;
  const { port2: port } = new MessageChannel();
  void startThread('shard').run({ ...pool.memory, index: 0, port }, { transferList: [port] as object });
  return pool.memory;
}

/** For each command that the main thread names, has the clients send it for a round, and reports the requests a second. */
function serve({ door: number, memory, pipeline }: DoorTask): void {
  const readBuffer = Buffer.alloc(64 * 1024);
  const planned: (() => void)[] = [];
  const door = openDoor(number, memory, (callback) => planned.push(callback));
  const sockets = Array.from({ length: clientCount }, () => connectTo(door));
  const sessions = sockets.map((_, client) => door.sessions.at(client)!);
  const random = new Random(number + 1);
  const key = (): string => `key:${String(random.below(keyCount)).padStart(12, '0')}`;
  const prepare = (request: () => string[]): Buffer[] =>
    Array.from({ length: Math.ceil(keyCount / pipeline) }, () => Buffer.concat(Array.from({ length: pipeline }, () => encodeRequest(...request()))));
  const loads: Record<string, Buffer[]> = { GET: prepare(() => ['GET', key()]), SET: prepare(() => ['SET', key(), 'x'.repeat(64)]) };
  const turn = (): void => {
    door.planTurn();
    for (const callback of planned.splice(0)) callback();
  };
  parentPort!.on('message', (command: string) => {
    const pipelines = loads[command]!;
    const startMs = performance.now();
    let sent = 0;
    for (; performance.now() - startMs < roundMs; turn()) {
      for (let client = 0; client < clientCount; client++) {
        if (!sessions[client]!.replies.isSettled) continue;
        sockets[client]!.take(readBuffer, pipelines[sent++ % pipelines.length]!.copy(readBuffer));
      }
    }
    while (sessions.some(({ replies }) => !replies.isSettled)) turn();
    parentPort!.postMessage((sent * pipeline * 1000) / (performance.now() - startMs));
  });
  parentPort!.postMessage('ready');
}

function openDoor(door: number, memory: ShardMemory, soon: (callback: () => void) => void): Door {
  const clock = new Clock();
  const attached = attachShards(memory, clock);
  const { control, effectLogs } = attached;
  const shards = new ThreadShards(attached, clock, () => undefined);
  const links = linksOf(attached, door, () => true);
  return new Door({
    links: new ShardLinks({ door, links, control, clock, logControl: effectLogs[0]!.control, partsOf: (index) => shards.partsOf(index) }),
    control, stats: ShardStats.create(rows.length), clock, limits: defaultRequestLimits(), services: services([]), soon,
  });
}
