/**
 * Clients of several doors send pipelines, transactions, commands over several shards, scripts and blocking pops, on seeded schedules of all
 * threads. The replies and the logs have to fit one serial order with the stream for replicas, and one with the messages, which all doors share. These
 * two may differ on writes to different shards that were under way together, and that no client has ordered.
 *
 * TEST_SEED is the first seed, and TEST_SCHEDULES their number.
 */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Horizon } from '../../../src/channel/sequence.ts';
import { KeyEvent } from '../../../src/effects/key-events.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { sized } from '../../support/long-run.ts';
import type { RigClient } from '../door/door-rig.ts';
import { type Change, changesIn, History } from './history.ts';
import { type Operation, Operations, parseAll, type Reply } from './operations.ts';
import { Schedule } from './schedule.ts';

const firstSeed = Number(process.env['TEST_SEED'] ?? 1);
const scheduleCount = Number(process.env['TEST_SCHEDULES'] ?? sized(3, 32));
const clientCount = 7;
const operationCount = 300;

interface Client {
  readonly rigged: RigClient;
  readonly door: number;
  /** What is not answered, the replies that have come for it, and the bytes of all replies so far. */
  readonly open: Operation[];
  readonly replies: Reply[];
  parsed: number;
}

class Play {
  readonly schedule: Schedule;
  readonly operations: Operations;
  /** What the subscribers of each door are told. */
  readonly messages: Change[][];
  /** Replies that have told of a write which was not saved. */
  readonly unsaved: string[] = [];
  readonly isLogged: boolean;
  readonly hasSubscribers: boolean;
  readonly #random: Random;
  readonly #clients: readonly Client[];
  readonly #lists: readonly string[];
  #time = 0;

  constructor(seed: number) {
    const random = new Random(seed);
    const [shardCount, doorCount] = [2 + random.below(3), 1 + (seed % 3)];
    this.#random = random;
    this.isLogged = seed % 2 === 0;
    this.hasSubscribers = random.below(4) > 0;
    this.schedule = new Schedule(random, { shardCount, doorCount, logged: this.isLogged });
    const { rig } = this.schedule;
    this.#lists = [rig.keyOf(0, 2), rig.keyOf(1, 2)];
    this.operations = new Operations(random, Array.from({ length: 4 }, (_, i) => rig.keyOf(i % shardCount, Math.floor(i / shardCount))), this.#lists);
    this.#clients = Array.from({ length: clientCount }, (_, i) => ({ rigged: rig.connect('tcp', i % doorCount), door: i % doorCount, open: [], replies: [], parsed: 0 }));
    this.schedule.onStep = () => { for (const client of this.#clients) this.#takeReplies(client); };
    if (this.hasSubscribers) rig.control.settings[Setting.eventClasses] = KeyEvent.set.classes | KeyEvent.lpop.classes;
    for (let door = 0; door < doorCount; door++) rig.control.audience.setInterest(Interest.keyEvents, door, this.hasSubscribers);
    for (const { rigged } of this.#clients) rigged.session.modes.isRedirectTarget = this.hasSubscribers && random.below(3) === 0;
    this.messages = rig.doors.map(() => []);
    rig.onNews = (news, door) => {
      while (news.next()) this.messages[door]!.push({ key: Buffer.from(news.first()).toString(), name: undefined, isPop: news.event === KeyEvent.lpop.index });
    };
  }

  /** Plays until all threads sleep. The first client never blocks, and serves those who wait in the end. */
  run(): void {
    const random = this.#random;
    while (this.operations.all.length < operationCount) {
      const client = random.below(clientCount);
      if (this.#clients[client]!.open.length < 4) this.#send(Array.from({ length: 1 + random.below(2) * random.below(5) }, () => this.operations.next(client, client > 0)));
      else if (random.below(8) === 0) this.#send(this.#lists.map(() => this.operations.push(0, this.#lists[random.below(2)]!)));
      if (random.below(3) === 0) for (let steps = random.below(12); steps > 0; steps--) this.schedule.step();
    }
    for (let rounds = 0; rounds < 20; rounds++) {
      while (this.schedule.step());
      const waiting = this.#clients.flatMap(({ open }) => open.slice(0, 1));
      // A push must not get a client going that waits for anything else.
      if (waiting.length === 0 || !waiting.every((operation) => this.#mayWait(operation))) return;
      this.#send(waiting.map(({ commands }) => this.operations.push(0, commands[0]![1]!)));
    }
  }

  shardOf(key: string): number {
    return keySlot(Buffer.from(key), 0, key.length) % this.schedule.files.length;
  }

  /** Whether the operation pops from lists all of whose elements have been handed out. */
  #mayWait({ pops, commands }: Operation): boolean {
    const answered = this.operations.all.filter(({ answeredAt }) => answeredAt < Infinity);
    return pops && commands[0]!.slice(1, -1).every((list) =>
      answered.filter(({ writes }) => writes.includes(list)).length === answered.filter((other) => other.pops && other.values[0] === list).length);
  }

  #send(operations: readonly Operation[]): void {
    const { rigged, door, open } = this.#clients[operations[0]!.client]!;
    for (const operation of operations) operation.sentAt = this.#time++;
    open.push(...operations);
    this.schedule.inDoor(door, () => rigged.sendBytes(Buffer.concat(operations.flatMap(({ commands }) => commands.map((words) => encodeRequest(...words))))));
  }

  #takeReplies(client: Client): void {
    const { rigged, open, replies } = client;
    const { items, end } = parseAll(rigged.received, client.parsed);
    client.parsed = end;
    replies.push(...items);
    while (open.length > 0 && replies.length >= open[0]!.commands.length) {
      const operation = open.shift()!;
      const { name, reads, writes, pops } = operation;
      const values = [replies.splice(0, operation.commands.length).at(-1)].flat() as (string | null)[];
      Object.assign(operation, { values, answeredAt: this.#time++ });
      const told = [...writes.map((key) => [key, name]), ...reads.map((key, i) => [key, values[i]]), ...(pops ? [values] : [])];
      const isSaved = ([key, value]: (string | null | undefined)[]): boolean => value === null || this.schedule.files[this.shardOf(key!)]!.includes(`\n${value}\r`);
      if (this.isLogged && !told.every(isSaved)) this.unsaved.push(name);
    }
  }
}

/** Returns the pops that have taken from their second list while the first had an element, by the order of `changes`. */
function popsOutOfTurn(operations: readonly Operation[], changes: readonly Change[]): string[] {
  const lists = new Map(changes.map(({ key }): [string, string[]] => [key, []]));
  return changes.flatMap(({ key, name, isPop }) => {
    if (!isPop) {
      lists.get(key)!.push(name!);
      return [];
    }
    const element = lists.get(key)!.shift();
    const pop = operations.find(({ pops, values }) => pops && values[0] === key && values[1] === element)!;
    const first = pop.commands[0]![1]!;
    return first !== key && (lists.get(first)?.length ?? 0) > 0 ? [pop.name] : [];
  });
}

test.each(Array.from({ length: scheduleCount }, (_, i) => firstSeed + i))('all observers see a serial order, with seed %i', async (seed) => {
  const play = new Play(seed);
  const { schedule, operations: { all } } = play;
  const messages = play.messages[0]!;
  const { rig } = schedule;
  await schedule.openStream();
  play.run();
  expect([rig.defects, rig.node.defects]).toEqual([[], []]);
  expect(all.filter(({ answeredAt, values }) => answeredAt === Infinity || values.some((value) => value?.startsWith('-'))).slice(0, 3)).toEqual([]);
  expect(play.unsaved).toEqual([]);
  expect(rig.doors.map(({ links }) => links.batches.queued.length)).toEqual(rig.doors.map(() => 0));
  expect([Horizon.executed, Horizon.saved].map((horizon) => rig.control.sequence.horizon(horizon))).toEqual([Infinity, Infinity]);
  expect(Math.min(schedule.executed.byDoors, schedule.executed.byWorkers)).toBeGreaterThan(0);

  const stream = changesIn(schedule.stream);
  const changeCount = all.reduce((sum, { writes, pops }) => sum + writes.length + Number(pops), 0);
  // A command over several shards is in the logs of all of them.
  const logs = schedule.files.map((file, shard) => changesIn(file).filter(({ key }) => play.shardOf(key) === shard));
  expect([stream.length, messages.length, logs.flat().length]).toEqual([changeCount, play.hasSubscribers ? changeCount : 0, play.isLogged ? changeCount : 0]);
  expect(play.messages).toEqual(play.messages.map(() => messages));
  expect(popsOutOfTurn(all, stream)).toEqual([]);
  for (const [observer, changes] of Object.entries({ stream, messages })) {
    const history = new History(all, stream).observe(changes, observer);
    for (const [shard, log] of logs.entries()) history.observe(log, `log ${shard}`);
    expect(history.findCycle()).toEqual([]);
  }
});
