/**
 * The cache of one connection with CLIENT TRACKING. It keeps the strings and lists that only grow until it is told to forget them, and notes for
 * each the last operation that it knew to be executed while it still had the value. With REDIRECT that is a message which the second connection gets.
 */
import type { Reply } from '../../support/resp-reply.ts';
import { Connection, type Words } from './connection.ts';
import { hasOnlyMessages, type Operation } from './history.ts';
import type { Node } from './node.ts';
import type { CacheEntry, Observations } from './observations.ts';
import { tokenOf } from './requests.ts';
import type { Task, World } from './world.ts';

const invalidations = '__redis__:invalidate';

export class Cache {
  readonly #world: World;
  readonly #observations: Observations;
  readonly #name: string;
  readonly #entries = new Map<string, CacheEntry>();
  /** The second connection, and when it has last been told of each key. An empty key stands for all. */
  #target: Connection | undefined;
  readonly #toldMs = new Map<string, number>();

  constructor(world: World, observations: Observations, name: string) {
    this.#world = world;
    this.#observations = observations;
    this.#name = name;
  }

  /** Turns tracking on, in one of its modes. Returns false if the node refuses. */
  *begin(connection: Connection, node: Node): Task<boolean> {
    const { scheduler, plan } = this.#world;
    const prefixes = plan.groups.flatMap((group) => ['PREFIX', `${group}text`, 'PREFIX', `${group}list`]);
    const mode = scheduler.pick<Words>([[], [], ['BCAST'], ['BCAST', ...prefixes]]);
    const redirect = scheduler.chance(0.4) ? yield* this.#openTarget(node, connection) : [];
    if (redirect === undefined) return false;
    if (redirect.length === 0) connection.onPush = ([kind, keys]) => { if (kind === 'invalidate') this.#forget(keys!); };
    this.#world.note(this.#name, ['tracks', ...redirect, ...mode.slice(0, 1)].join(' '));
    return (yield* connection.call([['HELLO', redirect.length === 0 ? 3 : 2], ['CLIENT', 'TRACKING', 'on', ...redirect, ...mode]]))[1] === 'OK';
  }

  /** Takes in an operation whose reply has just come. */
  note(operation: Operation): void {
    // A member of a group answers PING itself, ahead of the primary's messages.
    if (this.#target === undefined && this.#world.plan.isSteady) for (const entry of this.#entries.values()) entry.lastAsked = operation;
    if (operation.outcome !== 'done' || hasOnlyMessages(operation)) return;
    if (this.#target === undefined) this.#witness(operation);
    for (const { kind, key, seen } of operation.steps) {
      // The second connection may be told before the reply comes.
      const mayBeOld = [key, ''].some((each) => (this.#toldMs.get(each) ?? -1) >= operation.sentMs);
      if (kind !== 'read' || mayBeOld || this.#entries.has(key)) continue;
      const entry = { read: operation, key, version: (seen as readonly string[]).length };
      this.#entries.set(key, entry);
      this.#observations.cacheEntries.push(entry);
    }
  }

  close(): void {
    this.#target?.close();
  }

  /** Returns the words that redirect to it; undefined if the node refuses. */
  *#openTarget(node: Node, tracking: Connection): Task<Words | undefined> {
    const world = this.#world;
    const target = this.#target = yield* Connection.open(world, node.machine.ip);
    const [, id, ...confirmations] = (yield* target?.call([['HELLO', world.scheduler.pick([2, 3])], ['CLIENT', 'ID'], ['SUBSCRIBE', invalidations], ['PSUBSCRIBE', '*news?']]) ?? []) ?? [];
    if (confirmations.filter((each) => Array.isArray(each)).length < 2) return undefined;
    world.spawn(this.#follow(target!, tracking));
    return ['REDIRECT', id as number];
  }

  *#follow(target: Connection, tracking: Connection): Task {
    for (let reply = yield* target.reply(); Array.isArray(reply); reply = yield* target.reply()) {
      if (reply[0] === 'pmessage') this.#witness(tokenOf(reply.at(-1)!)!);
      else this.#forget(reply.at(-1)!);
      // Nobody is told any more once the tracking connection has ended, and its client may learn of that late.
      if (tracking.isOver) break;
    }
    this.#entries.clear();
    tracking.close();
  }

  #witness(witness: Operation | string): void {
    for (const entry of this.#entries.values()) entry.witness = witness;
  }

  #forget(keys: Reply): void {
    this.#world.note(this.#name, `forgets ${String(keys ?? 'all')}`);
    if (keys === null) this.#entries.clear();
    for (const key of (keys ?? ['']) as string[]) {
      this.#entries.delete(key);
      if (this.#target !== undefined) this.#toldMs.set(key, this.#world.nowMs);
    }
  }
}
