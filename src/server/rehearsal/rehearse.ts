/**
 * Has this thread serve a scratch node for a moment, so that its code is compiled before clients come
 * (docs/internals/threads.md).
 *
 * Every mode comes early and briefly. V8 then knows all branches before it optimizes, and throws nothing away when a
 * mode is switched on later. The further passes only make code hot, so a rehearsal may end at any time.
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

/**
 * The number of rounds for each act, pass by pass. In a round, some clients send an exchange each. The last two passes
 * bring the common path to V8's top tier (src/node-options.txt).
 */
const passes = [6, 16, 64, 64, 256, 512];
const clientCount = 10;
const mixLength = 400;
/** A scratch node that has not answered in so many turns is given up. */
const turnsMax = 100_000;

export async function rehearse(model: Model, passesMax: number, isOver: () => boolean): Promise<Outcome> {
  try {
    const rehearsal = new Rehearsal(model, isOver);
    const outcome = await rehearsal.run(passes.slice(0, passesMax)).finally(() => rehearsal.close());
    rehearsal.shrink();
    return outcome;
  } finally {
    // A thread has these two from the shards to which it has attached last.
    renameForClients(model.commandNames);
    followPlainBytes(model.control.settings);
  }
}

class Rehearsal {
  readonly #node: ScratchNode;
  readonly #isOver: () => boolean;
  readonly #exchanges: Exchanges;
  readonly #mix: readonly Exchange[];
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

  async run(roundCounts: readonly number[]): Promise<Outcome> {
    for (const mode of this.#lasting) mode.begin();
    await this.#switchTo([]);
    for (let i = 0; i < clientCount; i++) this.#clients.push(this.#node.connect());
    for (const exchange of this.#exchanges.fill())
      if (!this.#isOver()) await this.#exchange(this.#clients[0]!, exchange);
    await this.#exchange(this.#clients[1]!, this.#exchanges.of(['HELLO', 3]));
    const steps = roundCounts.flatMap((count) => this.#acts.map((act) => [act, count] as const));
    for (const [modes, roundCount] of steps) {
      if (this.#isOver()) break;
      await this.#switchTo(modes);
      await this.#visit(roundCount);
      for (let round = 0; round < roundCount && !this.#isOver(); round++) await this.#round();
    }
    const errors = [...this.#errors, ...this.#clients.flatMap((client) => client.errors)];
    return { exchangeCount: this.#sentCount, problems: [...errors, ...this.#node.defects] };
  }

  async close(): Promise<void> {
    for (const client of this.#clients.splice(0)) client.close();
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
      this.#errors.push(...listener.errors, ...taker.errors);
    } finally {
      for (const client of [listener, taker]) client.close();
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
    // Turns have few clients and many.
    const count = this.#sentCount % 3 === 0 ? Math.min(2, clients.length) : clients.length;
    const first = this.#sentCount;
    for (let i = 0; i < count; i++)
      clients[(first + i) % clients.length]!.send(this.#mix[this.#sentCount++ % mixLength]!);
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
