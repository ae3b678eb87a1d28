/**
 * Has this thread serve a scratch node for a moment, so that its code is compiled before clients come
 * (docs/internals/threads.md).
 *
 * Every mode comes early and briefly. V8 then knows all branches before it optimizes, and throws nothing away when a
 * mode is switched on later. The further passes only make code hot, so a rehearsal may end at any time.
 * The common path and the scripts of a job queue may go on once the door is open, while it is idle.
 */
import { renameForClients } from '../../commands/table/table.ts';
import { followPlainBytes } from '../../shard/shared-limits.ts';
import { type Exchange, Exchanges } from './exchanges.ts';
import {
  AppendOnly,
  Compressed,
  FullMemory,
  ManyKeys,
  type Mode,
  Replica,
  Rounds,
  Snapshot,
  TakenLock,
} from './modes.ts';
import type { ScratchClient } from './scratch-client.ts';
import { type Model, ScratchNode } from './scratch-node.ts';

export interface Outcome {
  readonly exchangeCount: number;
  /** Error replies and defects, of which there should be none. */
  readonly problems: readonly unknown[];
}

/** The part of a rehearsal between which the real door serves. */
export interface Sequel {
  /** Called when the door may open. */
  begin(outcome: Outcome): void;
  /** Resolves when another round may begin, or with false. */
  next(): Promise<boolean>;
}

/**
 * The number of rounds for each act, pass by pass. In a round, some clients send an exchange each. The last two passes
 * bring the common path to V8's top tier (src/node-options.txt).
 */
const passes = [6, 16, 64, 64, 256, 512];
/** So many rounds bring the way of a script's commands to the top tier. More would take too much memory for code. */
const sequelRoundCount = 2000;
const jobCount = 120;
const clientCount = 10;
const mixLength = 400;
/** A scratch node that has not answered in so many turns is given up. */
const turnsMax = 100_000;

export async function rehearse(
  model: Model,
  passesMax: number,
  isOver: () => boolean,
  sequel?: Sequel,
): Promise<Outcome> {
  try {
    const rehearsal = new Rehearsal(model, isOver);
    try {
      await rehearsal.run(passes.slice(0, passesMax));
      if (sequel !== undefined) await rehearsal.goOn(sequel, () => follow(model));
    } finally {
      await rehearsal.close();
    }
    rehearsal.shrink();
    return rehearsal.outcome;
  } finally {
    follow(model);
  }
}

/** A thread has these two from the shards to which it has attached last. */
function follow({ commandNames, control }: Model): void {
  renameForClients(commandNames);
  followPlainBytes(control.settings);
}

class Rehearsal {
  readonly #node: ScratchNode;
  readonly #isOver: () => boolean;
  readonly #exchanges: Exchanges;
  /** What has yet to be sent before the mix. */
  #fill: Exchange[] = [];
  #mix: readonly Exchange[];
  /** The modes that the real node has from its start. */
  readonly #usual: readonly Mode[];
  readonly #appendOnly: AppendOnly;
  /** The modes that are on together. */
  readonly #acts: readonly (readonly Mode[])[];
  /** The modes that are always on, and those that are on now. */
  readonly #lasting: readonly Mode[];
  #modes: readonly Mode[] = [];
  readonly #clients: ScratchClient[] = [];
  readonly #errors: string[] = [];
  #sentCount = 0;

  constructor(model: Model, isOver: () => boolean) {
    const { values } = model;
    const node = (this.#node = new ScratchNode(model));
    this.#isOver = isOver;
    this.#exchanges = new Exchanges(values['cluster-enabled']);
    this.#mix = this.#exchanges.mix(mixLength);
    const [snapshot, replica, appendOnly] = [new Snapshot(node), new Replica(node), new AppendOnly(node)];
    const [fullMemory, manyKeys] = [new FullMemory(node), new ManyKeys()];
    this.#appendOnly = appendOnly;
    this.#usual = values.appendonly ? [appendOnly] : [];
    this.#lasting = values.group.length > 0 || values['sync-replication'] === 'yes' ? [new Rounds(node)] : [];
    this.#acts = [
      [],
      [snapshot, new TakenLock(node), manyKeys],
      [appendOnly, manyKeys],
      [replica, fullMemory, manyKeys],
      [replica, appendOnly, snapshot, fullMemory],
      values['value-compression'] ? [new Compressed(node)] : [],
    ];
  }

  get outcome(): Outcome {
    const errors = [...this.#errors, ...this.#clients.flatMap((client) => client.errors)];
    return { exchangeCount: this.#sentCount, problems: [...errors, ...this.#node.defects] };
  }

  async run(roundCounts: readonly number[]): Promise<void> {
    for (const mode of this.#lasting) mode.begin();
    await this.#switchTo([]);
    for (let i = 0; i < clientCount; i++) this.#clients.push(this.#node.connect());
    this.#fill = this.#exchanges.fill();
    while (this.#fill.length > 0 && !this.#isOver()) await this.#exchange(this.#clients[0]!, this.#fill.shift()!);
    await this.#exchange(this.#clients[1]!, this.#exchanges.of(['HELLO', 3]));
    const steps = roundCounts.flatMap((count) => this.#acts.map((act) => [act, count] as const));
    for (const [modes, roundCount] of steps) {
      if (this.#isOver()) break;
      await this.#switchTo(modes);
      await this.#visit(roundCount);
      for (let round = 0; round < roundCount && !this.#isOver(); round++) await this.#round();
    }
  }

  /** Goes on without the modes that change the thread's state, or make it wait. `restore` precedes the real clients. */
  async goOn(sequel: Sequel, restore: () => void): Promise<void> {
    const exchanges = this.#exchanges;
    await this.#switchTo(this.#usual);
    restore();
    sequel.begin(this.outcome);
    this.#fill.push(exchanges.jobScripts());
    for (; this.#fill.length > 0; this.#fill.shift()) {
      if (!(await sequel.next())) return;
      await this.#exchange(this.#clients[0]!, this.#fill[0]!);
    }
    const [jobs, common] = [exchanges.jobs(jobCount), this.#mix];
    this.#mix = jobs.flatMap((job, i) => (i % 2 === 0 ? [job, common[(i >> 1) % common.length]!] : [job]));
    const workers = [0, 1].map((queue) => ({ client: this.#node.connect(), wait: exchanges.jobWait(queue) }));
    try {
      for (let round = 0; round < sequelRoundCount && (await sequel.next()); round++) {
        for (const { client, wait } of workers) if (client.isAnswered()) client.send(wait);
        await this.#round();
      }
    } finally {
      for (const { client } of workers) this.#close(client);
    }
  }

  #close(client: ScratchClient): void {
    this.#errors.push(...client.errors);
    client.close();
  }

  async close(): Promise<void> {
    for (const client of this.#clients.splice(0)) this.#close(client);
    await this.#switchTo([]);
    await this.#node.close();
    this.#appendOnly.close();
  }

  shrink(): void {
    this.#node.shrink();
  }

  /** Clients connect, subscribe, track keys, wait for a job, and leave. */
  async #visit(roundCount: number): Promise<void> {
    const exchanges = this.#exchanges;
    const [listener, taker] = [this.#node.connect(), this.#node.connect()];
    try {
      await this.#exchange(
        listener,
        exchanges.of(
          ['HELLO', 3],
          ['CLIENT', 'SETINFO', 'LIB-NAME', 'web'],
          ['CLIENT', 'TRACKING', 'ON'],
          ['GET', 'cache:large'],
        ),
      );
      listener.send({ ...exchanges.of(['SUBSCRIBE', 'news']), replyCount: 0 });
      taker.send(exchanges.of(['BLPOP', '{jobs}urgent', '{jobs}usual', 0]));
      for (let round = 0; round < Math.min(2, roundCount); round++) await this.#round();
      await this.#exchange(listener, exchanges.of(['RPUSH', '{jobs}usual', 'job']));
      await this.#until(() => taker.isAnswered());
    } finally {
      for (const client of [listener, taker]) this.#close(client);
    }
  }

  async #switchTo(wanted: readonly Mode[]): Promise<void> {
    const before = this.#modes;
    const modes = [...this.#lasting, ...wanted];
    for (const mode of before) if (!modes.includes(mode)) mode.end();
    for (const mode of wanted) if (!before.includes(mode)) mode.begin();
    this.#modes = [...new Set([...before, ...modes])];
    // Some commands meet the orders in the shards' queues.
    this.#sendRound();
    await this.#node.turnOfDoors();
    await this.#until(() => this.#node.areOrdersDone && this.#areAnswered());
    this.#modes = modes;
  }

  async #round(): Promise<void> {
    this.#sendRound();
    await this.#until(this.#areAnswered);
  }

  #sendRound(): void {
    const clients = this.#clients;
    if (this.#fill.length > 0) return;
    // Turns have few clients and many.
    const count = this.#sentCount % 3 === 0 ? Math.min(2, clients.length) : clients.length;
    const first = this.#sentCount;
    for (let i = 0; i < count; i++)
      clients[(first + i) % clients.length]!.send(this.#mix[this.#sentCount++ % this.#mix.length]!);
  }

  readonly #areAnswered = (): boolean => this.#clients.every((client) => client.isAnswered());

  async #exchange(client: ScratchClient, exchange: Exchange): Promise<void> {
    client.send(exchange);
    await this.#until(() => client.isAnswered());
  }

  async #until(isDone: () => boolean): Promise<void> {
    let turns = 0;
    do {
      if (++turns > turnsMax) throw new Error('the scratch node does not answer');
      await this.#node.turn();
      for (const mode of this.#modes) mode.tend();
    } while (!isDone());
  }
}
