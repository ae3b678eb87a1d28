/** What the family that has indexes gets from the main thread (commands/call/indexes.ts). */
import { setTimeout as delay } from 'node:timers/promises';
import type { MessagePort } from 'node:worker_threads';
import type { Clock } from '../base/clock.ts';
import { Incidents } from '../base/incidents.ts';
import { type Control, Setting } from '../channel/control.ts';
import { noOwner } from '../channel/shard-owners.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { IndexCode, Indexes } from '../commands/call/indexes.ts';
import { loadIndexCode } from '../keyspace/family-types.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import type { Host } from './host.ts';
import { InternalClient } from './doors/internal-client.ts';
import { NodePeers } from './cluster/node-peers.ts';
import type { QueryTask } from './threads/query-task.ts';
import { startThread } from './threads/start-thread.ts';

/** What is needed of the node. */
type Surroundings = Pick<
  Host,
  'clock' | 'cluster' | 'config' | 'door' | 'keyMigrations' | 'logger' | 'noteDefect' | 'pool' | 'workers'
>;

/** The longest that questions wait for shards to get to their indexers: while earlier questions are being answered, and after that. */
const [drainMsMax, releaseMsMax] = [100, 3];
/** The time until they wait again: if that has helped, and if not. */
const [pauseMs, longPauseMs] = [1000, 10_000];

export class NodeIndexes implements Indexes {
  readonly control: Control;
  readonly clock: Clock;
  readonly peers: NodePeers;
  readonly cutResults: Incidents;
  readonly #host: Surroundings;
  #isBusy = false;
  #askedCount = 0;
  #draining: Promise<void> | undefined;
  #nextDrainMs = 0;

  constructor(host: Surroundings) {
    this.control = host.pool.control;
    this.clock = host.clock;
    this.peers = new NodePeers(host);
    this.cutResults = new Incidents(host.clock);
    this.#host = host;
  }

  async ask(shards: readonly number[], question: unknown): Promise<unknown[]> {
    if (this.clock.uptimeMs() >= this.#nextDrainMs && this.#isAnyAway(shards)) this.#draining ??= this.#drain(shards);
    // All wait alike, so that a question is not overtaken by its cancellation.
    await this.#draining;
    this.#askedCount++;
    try {
      return await this.#host.workers.askIndexes(shards, question, this.clock.uptimeMs());
    } finally {
      this.#askedCount--;
    }
  }

  async execute(commands: readonly (readonly string[])[], db = 0): Promise<unknown> {
    const client = new InternalClient(this.#host.door, { db });
    try {
      const encoded = commands.map((words) => encodeWords(words.map((word) => Buffer.from(word, 'latin1'))));
      return await client.execute(Buffer.concat(encoded));
    } finally {
      client.close();
    }
  }

  async runThread(port: MessagePort): Promise<void> {
    // Piscina's types take the transfer list for the web's, which it is not.
    const transferList: object = [port];
    const task: QueryTask = { control: this.control.buffer, shardCount: this.control.shardCount, port };
    try {
      const thread = startThread('search');
      await thread.run(task, { transferList }).finally(() => void thread.destroy().catch(() => undefined));
    } catch (error) {
      if (!this.#host.workers.startFailures.take(error)) this.#host.noteDefect('the search thread', error);
    }
  }

  /** A question goes to the worker that holds a shard. So as long as questions overlap, the shard would never get to another indexer. */
  async #drain(shards: readonly number[]): Promise<void> {
    const endMs = this.clock.uptimeMs() + drainMsMax;
    let idleMs = 0;
    do {
      await delay(1);
      if (this.#askedCount === 0) idleMs++;
    } while (this.#isAnyAway(shards) && idleMs < releaseMsMax && this.clock.uptimeMs() < endMs);
    this.#nextDrainMs = this.clock.uptimeMs() + (this.#isAnyAway(shards) ? longPauseMs : pauseMs);
    this.#draining = undefined;
  }

  #isAnyAway(shards: readonly number[]): boolean {
    const { owners } = this.control.locks;
    return shards.some((shard) => owners.ownerOf(shard) !== noOwner && owners.ownerOf(shard) !== owners.indexerOf(shard));
  }

  async everySecond(): Promise<void> {
    const { config: { values }, door } = this.#host;
    const { definitions, settings, stopping } = this.control;
    this.peers.everySecond();
    if (definitions.isEmpty || stopping || door.loading || this.#isBusy) return;
    settings[Setting.indexesKeepFiles] = Number(values.appendonly || values.save.length > 0);
    this.#isBusy = true;
    await loadIndexCode<IndexCode>().everySecond(this).catch((error: unknown) => this.#host.noteDefect('the upkeep of indexes', error));
    this.#isBusy = false;
  }

  /** A node that has never had an index does not load their code for this. */
  infoFields(): [name: string, value: string | number][] {
    if (this.control.definitions.generation === 0) return [['search_number_of_indexes', 0]];
    const failureCount = this.#host.pool.stats.reduce((sum, shard) => sum + shard.get(Counter.indexingFailures), 0);
    return [
      ...loadIndexCode<IndexCode>().infoFields(this.control),
      ['search_errors_indexing_failures', failureCount],
      ['search_coord_total_query_warnings_timeout', this.cutResults.count],
    ];
  }
}
