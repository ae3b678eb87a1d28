/** What the door's thread and those of the shards say to each other beside their rings: orders with their answers, and reports. */
import { receiveMessageOnPort } from 'node:worker_threads';
import type { Question } from '../channel/question.ts';
import type { ShardLinks } from '../door/shards/shard-links.ts';
import type { ShardPool } from '../door/shards/shard-pool.ts';
import type { LargeCommand, SlowCommand } from '../shard/command-reports.ts';
import type { Defect } from '../shard/defects.ts';
import type { NumberedOrder, OrderAnswer, ShardOrder } from '../shard/shard-orders.ts';
import type { ScriptLine } from '../shard/shard-scripts.ts';
import type { SlowCycle } from '../shard/shard-thread.ts';

export type ShardReport = SlowCommand | LargeCommand | SlowCycle | Defect | ScriptLine | Question;

interface PortsParts {
  readonly pool: ShardPool;
  readonly links: ShardLinks;
  readonly onReport: (report: ShardReport) => void;
}

export class ShardPorts {
  readonly #parts: PortsParts;
  #orderCount = 0;
  /** Who waits for the shards' answers to each order, by its number. */
  readonly #pending = new Map<number, readonly PromiseWithResolvers<OrderAnswer>[]>();

  constructor(parts: PortsParts) {
    this.#parts = parts;
    parts.pool.links.forEach(({ port }, shard) => {
      port.on('message', (message: ShardReport | OrderAnswer) => this.#take(message, shard));
      port.unref();
    });
  }

  /**
   * Makes each shard carry out an order, all at the same place among the commands. Resolves with all answers, or rejects with a defect of
   * ours that one has met.
   */
  order(make: (shard: number) => ShardOrder): Promise<OrderAnswer[]> {
    const number = ++this.#orderCount;
    const orders = this.#parts.pool.links.map((_, shard) => ({ ...make(shard), number }));
    const answers = orders.map(() => Promise.withResolvers<OrderAnswer>());
    this.#pending.set(number, answers);
    try {
      this.#parts.links.sendOrders(orders);
    } catch (error) {
      this.#pending.delete(number);
      throw error;
    }
    return Promise.all(answers.map(({ promise }) => promise)).finally(() => this.#pending.delete(number));
  }

  /** Makes one shard carry out an order, behind all commands so far. */
  orderOne(shard: number, order: ShardOrder): Promise<OrderAnswer> {
    const number = ++this.#orderCount;
    // Both arrays have holes for the other shards.
    const orders: NumberedOrder[] = [];
    const answers: PromiseWithResolvers<OrderAnswer>[] = [];
    orders[shard] = { ...order, number };
    this.#parts.links.sendOrders(orders);
    this.#pending.set(number, answers);
    return (answers[shard] = Promise.withResolvers()).promise.finally(() => this.#pending.delete(number));
  }

  /** Takes in what shards have reported so far. A shard reports a slow command before it replies. */
  takeReports(): void {
    this.#parts.pool.links.forEach(({ port }, shard) => {
      for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) {
        this.#take(next.message as ShardReport | OrderAnswer, shard);
      }
    });
  }

  #take(message: ShardReport | OrderAnswer, shard: number): void {
    if (message.kind !== 'order') return this.#parts.onReport(message);
    const answer = this.#pending.get(message.number)?.[shard];
    if (message.defect === undefined) answer?.resolve(message);
    else answer?.reject(message.defect as Error);
    return undefined;
  }
}
