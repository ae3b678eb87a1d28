/** A client that subscribes and unsubscribes at any node, sometimes stops reading, and connects anew after a while or an error. */
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection, encodeAll } from './connection.ts';
import type { Operation } from './history.ts';
import type { Node } from './node.ts';
import type { Inbox, Observations, Subscription } from './observations.ts';
import { tokenOf } from './requests.ts';
import type { Task, World } from './world.ts';

/** What can be subscribed to. `prefix` is the letter before SUBSCRIBE. */
interface Topic extends Pick<Subscription, 'name' | 'covers'> {
  readonly prefix: '' | 'p' | 's';
}

const markToken = /mark-(\w+)$/;

export class Subscriber {
  isStopping = false;
  readonly #world: World;
  readonly #observations: Observations;
  readonly #name: string;
  readonly #topics: readonly Topic[];

  constructor(world: World, observations: Observations, name: string) {
    this.#world = world;
    this.#observations = observations;
    this.#name = name;
    this.#topics = topicsOf(world);
  }

  *run(): Task {
    const world = this.#world;
    for (let count = 0; !this.isStopping; count++) {
      const node = world.scheduler.pick(world.nodes);
      const connection = yield* Connection.open(world, node.machine.ip);
      if (connection !== undefined) yield* this.#listen(new Listener(world, connection, node, `${this.#name}.${count} to ${node.name}`));
      yield* pause(world);
    }
  }

  *#listen(listener: Listener): Task {
    const world = this.#world;
    const { scheduler } = world;
    const { connection } = listener;
    this.#observations.inboxes.push(listener.inbox);
    if (scheduler.chance(0.5)) connection.send(encodeAll([['HELLO', 3]]));
    const end = world.spawn(listener.read());
    for (let count = 1 + scheduler.random.below(4); count > 0; count--) listener.toggle(scheduler.pick(this.#topics));
    while (!this.isStopping && !listener.isOver && !scheduler.chance(0.05)) {
      connection.setReading(!scheduler.chance(0.1));
      yield* pause(world);
      connection.setReading(true);
      if (scheduler.chance(0.5)) listener.toggle(scheduler.pick(this.#topics));
    }
    if (this.isStopping || scheduler.chance(0.7)) yield* world.until('answered', () => listener.unsubscribeAll());
    connection.close();
    yield* end;
  }
}

/** One connection of a subscriber. */
class Listener {
  readonly inbox: Inbox;
  readonly connection: Connection;
  isOver = false;
  readonly #world: World;
  readonly #settledMs: number;
  /** The subscriptions that are confirmed, and the commands that are not, by the names of their topics. */
  readonly #confirmed = new Map<string, Subscription & Topic>();
  readonly #asked = new Map<string, { readonly topic: Topic; readonly operation: Operation }>();

  constructor(world: World, connection: Connection, node: Node, name: string) {
    this.#world = world;
    this.#settledMs = world.settledMs;
    this.connection = connection;
    this.inbox = { name, server: node.server, node, subscriptions: [], messages: [] };
  }

  toggle(topic: Topic): void {
    if (this.isOver || this.#asked.has(topic.name)) return;
    const world = this.#world;
    const command = `${topic.prefix}${this.#confirmed.has(topic.name) ? 'un' : ''}subscribe`;
    const operation: Operation = { name: `${command} ${topic.name}`, steps: [], connection: this.inbox.name, sentMs: world.nowMs, answeredMs: Infinity, outcome: 'unknown' };
    world.operations.push(operation);
    this.#asked.set(topic.name, { topic, operation });
    this.connection.send(encodeAll([[command, topic.name]]));
  }

  /** Returns what it still waits for. */
  unsubscribeAll(): string | undefined {
    for (const topic of this.#confirmed.values()) this.toggle(topic);
    return this.isOver || this.#asked.size === 0 ? undefined : `${this.inbox.name} waits for the confirmation of ${[...this.#asked.keys()].join(', ')}`;
  }

  *read(): Task {
    for (let reply = yield* this.connection.reply(); reply !== undefined && this.#take(reply); reply = yield* this.connection.reply());
    this.isOver = true;
  }

  /** Returns false if a command is refused, or the node has ended a subscription because its slot has moved. */
  #take(reply: Reply): boolean {
    if (!Array.isArray(reply)) return !(reply instanceof ReplyError);
    const [kind, name] = reply as [string, string];
    const subscription = this.#confirmed.get(name);
    if (!kind.endsWith('message')) return this.#confirm(kind, name);
    if (`${subscription?.prefix}message` !== kind) fail('messages', `${this.inbox.name} gets a ${kind} for ${name}, to which it is not subscribed`);
    const [channel, text] = reply.slice(-2) as [string, string];
    // A mark has further events when its slot moves. CLUSTER MIGRATESLOTS sends strings by SET, as Valkey does.
    if (channel.startsWith('__keyspace') && ['del', 'restore', 'set'].includes(text)) return true;
    const token = (markToken.exec(channel) ?? markToken.exec(text))?.[1] ?? tokenOf(text)!;
    this.inbox.messages.push({ subscription: subscription!, token });
    this.#world.note(this.inbox.name, `gets ${token} for ${name}`);
    return true;
  }

  #confirm(kind: string, name: string): boolean {
    const [world, { inbox }] = [this.#world, this];
    const { topic, operation } = this.#asked.get(name) ?? {};
    if (operation?.name !== `${kind} ${name}`) return kind === 'sunsubscribe' && world.plan.isCluster ? false : fail('messages', `${inbox.name} has not asked for ${kind} ${name}`);
    Object.assign(operation, { answeredMs: world.nowMs, outcome: 'done' });
    world.note(inbox.name, `${operation.name}, asked at ${operation.sentMs.toFixed(2)}`);
    this.#asked.delete(name);
    const ended = this.#confirmed.get(name);
    if (ended === undefined) {
      const subscription = { ...topic!, begin: operation };
      this.#confirmed.set(name, subscription);
      inbox.subscriptions.push(subscription);
      return true;
    }
    this.#confirmed.delete(name);
    ended.endCount = inbox.messages.length;
    // A primary that has been replaced may confirm before it learns of that.
    if (world.nodes.every(({ electedMs }) => electedMs < this.#settledMs)) ended.end = operation;
    return true;
  }
}

/** Waits as a client does between two pipelines, though somewhat longer. */
export function* pause(world: World): Task {
  yield* world.sleep(world.scheduler.spread(0.1, 20));
  do yield* world.rest(world.scheduler.spread(100, 2000));
  while (world.isHalted);
}

function topicsOf({ plan, scheduler }: World): Topic[] {
  const channel = (prefix: Topic['prefix'], name: string): Topic => ({ prefix, name, covers: (key) => key === name });
  const ending = (prefix: Topic['prefix'], name: string, keys: RegExp): Topic => ({ prefix, name, covers: (key) => keys.test(key) });
  const group = scheduler.pick(plan.groups);
  const events = [ending('', '__keyevent@0__:setbit', /mark$/), ending('p', '__keyspace@0__:*mark-*', /mark$/)];
  return [
    channel('', `${group}news0`), channel('', `${group}news1`), channel('s', `${group}shard0`), channel('s', `${group}shard1`),
    ending('p', '*news?', /news\d$/), ending('p', '*news[0]', /news0$/), ...(plan.hasKeyEvents ? events : []),
  ];
}
