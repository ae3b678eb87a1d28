/**
 * Clients of a job queue that each send a little while the workers are kept from their shards, as by slow commands.
 * Work piles up in all queues, and the workers come back to suspended scripts, jobs for blocked clients and full logs.
 * A slow command itself would lie on the one stack of the simulator, below the threads that have to go on.
 */
import { fail } from '../violation.ts';
import { Client } from './client.ts';
import { awaitedKeys } from './consumer.ts';
import { increment, type Request, type Requests, unchecked } from './requests.ts';
import { patienceMs, type Task, type World } from './world.ts';

const clientCount = 16;
const roundCount = 12;
/** A door has to hand this script to a worker. */
const longScript = "for i = 1, 50000 do end return redis.call('EXISTS', KEYS[1], KEYS[2])";

export function* sendCrowd(world: World, requests: Requests): Task {
  const { scheduler } = world;
  const group = scheduler.pick(world.plan.groups);
  const names = Array.from({ length: clientCount }, (_, i) => `c${Math.floor(world.nowMs)}${i}`);
  const clients = names.map((name) => new Client(world, requests, name));
  let isOver = false;
  scheduler.after(patienceMs, () => {
    const waiting = clients.flatMap(({ awaited }) => awaited ?? []);
    if (!isOver) fail('answered', `${waiting.length} clients of a crowd wait, the first on ${waiting[0]}`);
  });
  for (let round = 0; round < roundCount; round++) {
    const stallMs = scheduler.spread(5, 20);
    for (const { process } of world.primaries) {
      for (const thread of process?.threads ?? []) if (thread.role === 'shard') thread.stall(stallMs);
    }
    yield* world.all(
      drawPipelines(world, requests, group).map(function* (pipeline, i) {
        yield* world.sleep((stallMs * (i + scheduler.random.float())) / clientCount);
        yield* clients[i]!.send(group, pipeline);
      }),
    );
  }
  isOver = true;
  for (const client of clients) client.close();
}

/** Returns what each client sends, in order: long scripts, then jobs and scripts, and then writes to one key. */
function drawPipelines({ scheduler }: World, requests: Requests, group: string): Request[][] {
  const lists = awaitedKeys(group, 'work');
  // Doors give a script up once they have suspended it, so each client has its own.
  const long = (client: number): Request[] => {
    const [key, other] = [scheduler.pick(lists), scheduler.pick([...lists, requests.key(group, 'text')])];
    return [unchecked([['EVAL', `${longScript} -- ${client}`, 2, key, other]])];
  };
  const job = (): Request[] => [requests.job(group), ...(scheduler.chance(0.7) ? [requests.command(group, 0)] : [])];
  const script = (): Request[] => [requests.repeatedScript(group)];
  const hotKey = requests.key(group, 'counter');
  return Array.from({ length: clientCount }, (_, i) => {
    if (i >= 6) return [increment(hotKey)];
    return i < 2 ? long(i) : scheduler.pick([job, job, job, script, long])(i);
  });
}
