/** What the family that has indexes gets from the main thread (commands/call/indexes.ts). */
import type { MessagePort } from 'node:worker_threads';
import type { Clock } from '../base/clock.ts';
import { Incidents } from '../base/incidents.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { IndexCode, Indexes } from '../commands/call/indexes.ts';
import { loadIndexCode } from '../keyspace/family-types.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import type { Host } from './host.ts';
import { InternalClient } from './doors/internal-client.ts';
import { NodePeers } from './cluster/node-peers.ts';
import type { QueryTask } from './threads/query-task.ts';
import { startThread } from './threads/start-thread.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'clock' | 'cluster' | 'config' | 'door' | 'logger' | 'noteDefect' | 'pool' | 'workers'>;

export class NodeIndexes implements Indexes {
  readonly control: Control;
  readonly clock: Clock;
  readonly peers: NodePeers;
  readonly cutResults: Incidents;
  readonly #host: Surroundings;
  #isBusy = false;

  constructor(host: Surroundings) {
    this.control = host.pool.control;
    this.clock = host.clock;
    this.peers = new NodePeers(host);
    this.cutResults = new Incidents(host.clock);
    this.#host = host;
    setInterval(() => void this.#everySecond(), 1000).unref();
  }

  async ask(shard: number, question: unknown): Promise<unknown> {
    if (!this.control.locks.owners.isSettled) await this.#host.workers.settle();
    return (await this.#host.workers.orderOne(shard, { order: 'ask-indexes', question })).result;
  }

  async execute(commands: readonly (readonly string[])[]): Promise<void> {
    const client = new InternalClient(this.#host.door);
    try {
      await client.execute(Buffer.concat(commands.map((words) => encodeWords(words.map((word) => Buffer.from(word, 'latin1'))))));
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

  async #everySecond(): Promise<void> {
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
    return [...loadIndexCode<IndexCode>().infoFields(this.control), ['search_coord_total_query_warnings_timeout', this.cutResults.count]];
  }
}
