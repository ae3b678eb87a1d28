/** A client that sends pipelines, follows redirections, connects anew after an error, and sometimes goes away at any byte. */
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import { Cache } from './cache.ts';
import { codeOf } from './causes.ts';
import { Connection, encodeAll, logins, noForwarding, type Words } from './connection.ts';
import { hasOnlyMessages, onlyReads, type Operation } from './history.ts';
import type { Node } from './node.ts';
import type { Observations } from './observations.ts';
import type { Request, Requests } from './requests.ts';
import type { Task, World } from './world.ts';

const redirection = /^(MOVED|ASK) \d+ ([\d.]+):/;
const confirmMs = 100;

interface Link {
  readonly name: string;
  readonly connection: Connection;
  readonly cache: Cache | undefined;
  /** Whether a node of a cluster passes its commands on. */
  readonly isForwarded: boolean;
  /** Whether the node has executed something for it, and so is not loading. */
  isServed: boolean;
}

export type Workload = Pick<Requests, 'drawPipeline'>;

export interface Habits {
  /** Whether it only reads, and says READONLY so that replicas answer. */
  readonly readsReplicas?: boolean;
  /** Takes what it has cached. Without this it has no cache. */
  readonly observations?: Observations;
}

export class Client {
  readonly name: string;
  /** What it waits for; undefined between pipelines. */
  awaited: string | undefined;
  /** The number of its pipelines in a row that have succeeded. */
  successCount = 0;
  isStopping = false;
  readonly #world: World;
  readonly #requests: Workload;
  readonly #readsReplicas: boolean;
  readonly #observations: Observations | undefined;
  readonly #links = new Map<Node, Link>();
  readonly #routes = new Map<string, Node>();
  #linkCount = 0;

  constructor(world: World, requests: Workload, name: string, { readsReplicas = false, observations }: Habits = {}) {
    this.#observations = observations;
    this.#readsReplicas = readsReplicas;
    this.#world = world;
    this.#requests = requests;
    this.name = name;
  }

  *run(): Task {
    const world = this.#world;
    const { scheduler, plan } = world;
    while (!this.isStopping) {
      const group = scheduler.pick(plan.groups);
      const reads = this.#readsReplicas || (this.#observations !== undefined && scheduler.chance(0.6));
      const isDone = yield* this.send(group, this.#requests.drawPipeline(group, reads));
      this.successCount = isDone ? this.successCount + 1 : 0;
      yield* world.sleep(scheduler.spread(0.05, 5) * (isDone ? 1 : 10));
      do yield* world.rest(scheduler.spread(100, 2000));
      while (world.isHalted);
    }
    this.close();
  }

  close(): void {
    for (const node of this.#links.keys()) this.#drop(node);
  }

  /** Sends a pipeline to the node that seems to serve `group`. Returns whether all of it has been executed. */
  *send(group: string, requests: readonly Request[]): Task<boolean> {
    const world = this.#world;
    const node = this.#routes.get(group) ?? world.scheduler.pick(world.nodes);
    this.#routes.set(group, node);
    const errors = yield* this.#exchange(node, requests, this.#readsReplicas ? [['READONLY']] : []);
    if (errors === undefined || errors.some((error) => /^(READONLY|CLUSTERDOWN|MASTERDOWN)/.test(error)) || (world.plan.isSynchronous && world.scheduler.chance(0.1))) {
      this.#routes.delete(group);
    }
    for (const [i, error] of errors?.entries() ?? []) {
      if (error === '') continue;
      const [, kind, ip] = redirection.exec(error) ?? [];
      if (kind === 'MOVED') this.#routes.set(group, world.nodeAt(ip!));
      if (kind === 'ASK') yield* this.#exchange(world.nodeAt(ip!), [requests[i]!], [['ASKING']]);
    }
    return errors?.every((error) => error === '') === true;
  }

  /** Returns the error of each request, which is empty for none. Returns undefined if the connection has ended, or the node is a replica. */
  *#exchange(node: Node, requests: readonly Request[], preface: readonly Words[]): Task<string[] | undefined> {
    const world = this.#world;
    const { scheduler, plan: { topology } } = world;
    const link = yield* this.#linkTo(node);
    if (link === undefined) return undefined;
    // Outside a cluster a replica answers reads, which may be stale. So the pipeline asks for the role at both its ends.
    const role: Words[] = topology === 'pair' ? [['ROLE']] : [];
    const confirms = !world.isCalm && !this.#readsReplicas && scheduler.chance(0.1) && (topology !== 'single' || node.unloggedSinceMs === Infinity);
    const confirmation: Words[] = confirms ? [topology === 'single' ? ['WAITAOF', 1, 0, confirmMs] : ['WAIT', 1, confirmMs]] : [];
    const bytes = encodeAll([...role, ...preface, ...requests.flatMap(({ commands }) => commands), ...role, ...confirmation]);
    const operations = requests.map(({ steps }): Operation => {
      const operation: Operation = { name: `#${world.operations.length}`, steps, connection: link.name, sentMs: world.nowMs, answeredMs: Infinity, outcome: 'unknown' };
      operation.mayBeStale = this.#readsReplicas;
      operation.server = link.isForwarded ? undefined : node.server;
      world.operations.push(operation);
      return operation;
    });
    const { connection } = link;
    const wasInEpisode = world.isInEpisode;
    const leaves = !world.isCalm && scheduler.chance(0.02);
    const isStepwise = world.plan.pipelineMax === 1 && !leaves && !confirms && requests.length === 1;
    if (!isStepwise) connection.send(leaves && scheduler.chance(0.5) ? bytes.subarray(0, scheduler.random.below(bytes.length)) : bytes);
    if (leaves) {
      scheduler.count('client that leaves early');
      scheduler.after(scheduler.spread(0.01, 5), () => connection.close());
    }
    this.awaited = `${link.name}: ${requests.flatMap(({ commands }) => commands.map(([name]) => name)).join(' ')} ${confirmation.flat().join(' ')}`;
    const first = yield* replies(connection, role.length + preface.length);
    const errors: string[] = [];
    for (const [i, request] of requests.entries()) {
      const own = yield* isStepwise ? oneByOne(connection, request.commands) : replies(connection, request.commands.length);
      if (own === undefined) break;
      errors.push(this.#finish(node, operations[i]!, request, own));
      link.cache?.note(operations[i]!);
    }
    const last = yield* replies(connection, role.length + confirmation.length);
    this.awaited = undefined;
    const isPrimary = role.length === 0 || [first, last].every((each) => Array.isArray(each?.[0]) && each[0][0] === 'master');
    const isConfirmed = confirms && [last?.at(-1)].flat()[0] === 1;
    // A node that loads its data answers PUBLISH, and may still refuse the next writes.
    link.isServed ||= operations.some((operation) => operation.outcome === 'done' && !hasOnlyMessages(operation));
    for (const [i, operation] of operations.entries()) {
      const { outcome, steps } = operation;
      if (outcome === 'done' && !isPrimary && onlyReads(operation)) operation.outcome = steps.some(({ kind }) => kind === 'publish') ? 'unknown' : 'refused';
      operation.mayOvertake = link.isForwarded && (wasInEpisode || world.isInEpisode || last === undefined);
      if (isConfirmed && steps.every(({ kind }) => ['append', 'add', 'swap', 'set', 'push'].includes(kind))) operation.survives = topology === 'single' ? 'power' : 'failover';
      operation.mustPrecede = topology === 'single' && link.isServed && node.isSimple && requests[i]!.watched === undefined;
      // The library may have been lost.
      operation.mustPrecede &&= requests[i]!.commands[0]![0] !== 'FCALL' || world.losses.length === 0;
      if (steps.length > 0) world.note(this.name, operation);
    }
    const isWhole = errors.length === requests.length && last !== undefined;
    if (!isWhole || leaves) this.#drop(node);
    return isWhole && isPrimary ? errors : undefined;
  }

  /** Notes the outcome of a request. Returns its error, which is empty for none. */
  #finish(node: Node, operation: Operation, request: Request, own: readonly Reply[]): string {
    const last = own.at(-1)!;
    const error = last instanceof ReplyError ? own.find((reply) => reply instanceof ReplyError)!.text : '';
    const isAtLimit = codeOf(error) === 'OOM' && this.#world.plan.evictionPolicy !== undefined;
    operation.answeredMs = this.#world.nowMs;
    operation.outcome = error === '' ? 'done' : 'refused';
    if (request.watched !== undefined && last === null) Object.assign(operation, { outcome: 'refused', abortedBy: request.watched });
    else if (error === '') request.read(last, own);
    else if (isAtLimit) this.#world.reach('a write is refused at maxmemory');
    else this.#checkRefusal(node, `${request.commands.at(-1)![0]} ${operation.name}`, error, operation.sentMs);
    if (error === '' && request.commands[0]![0] === 'FCALL') this.#world.used.add('functions');
    return error;
  }

  #checkRefusal(node: Node, request: string, error: string, sentMs: number): void {
    const world = this.#world;
    const mayBeReplica = world.plan.topology === 'pair' && (world.isInEpisode || !world.primaries.includes(node));
    const mayLackLibrary = mayBeReplica || world.losses.length > 0;
    if (error !== 'ERR Function not found' || !mayLackLibrary) world.checkRefusal(node, request, error, sentMs);
  }

  *#linkTo(node: Node): Task<Link | undefined> {
    if (this.#links.has(node)) return this.#links.get(node);
    const world = this.#world;
    const connection = yield* Connection.open(world, node.machine.ip, logins.application);
    if (connection === undefined) return undefined;
    const name = `${this.name}.${this.#linkCount++} to ${node.name}`;
    const cache = this.#observations && new Cache(world, this.#observations, name);
    const isForwarded = world.plan.forwards && cache === undefined && world.scheduler.chance(0.7);
    this.#links.set(node, { name, connection, cache, isForwarded, isServed: false });
    if (world.plan.forwards && !isForwarded && cache === undefined) yield* connection.call([noForwarding]);
    if (cache !== undefined && !(yield* cache.begin(connection, node))) this.#drop(node);
    return this.#links.get(node);
  }

  #drop(node: Node): void {
    const { connection, cache } = this.#links.get(node)!;
    connection.close();
    cache?.close();
    this.#links.delete(node);
  }
}

/** Sends each command when the one before is answered. Returns undefined if the connection ends before the last reply. */
function* oneByOne(connection: Connection, commands: readonly Words[]): Task<Reply[] | undefined> {
  const all: Reply[] = [];
  for (const words of commands) all.push(...yield* connection.call([words]));
  return all.length === commands.length ? all : undefined;
}

/** Returns the next replies, or undefined if the connection ends before the last. */
function* replies(connection: Connection, count: number): Task<Reply[] | undefined> {
  const all: Reply[] = [];
  while (all.length < count) {
    const reply = yield* connection.reply();
    if (reply === undefined) return undefined;
    all.push(reply);
  }
  return all;
}
