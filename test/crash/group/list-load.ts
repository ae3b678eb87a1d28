/**
 * Clients that append unique values to one list and read its length, and the check of what they were told. A client that gets an error, or no
 * reply in time, connects anew and never sends a value twice.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { RespClient } from '../../support/resp-client.ts';
import type { Address } from './deployment.ts';

export interface Outcome {
  readonly acknowledgedCount: number;
  /** Acknowledged values that the list lacks. */
  readonly lostCount: number;
  /** Values that the list has twice, or at another position than RPUSH has answered. */
  readonly misplacedCount: number;
  /** Reads that missed a write which was acknowledged before them, or saw more than the list has. */
  readonly wrongReadCount: number;
  /** The longest time in which no write was acknowledged that has lasted. */
  readonly outageMs: number;
}

interface Acknowledged {
  readonly value: string;
  readonly length: number;
  readonly atMs: number;
}

const writerCount = 3;
const readerCount = 3;
const pipelineLength = 8;
const pauseMs = 10;
const replyTimeoutMs = 1000;

export class ListLoad {
  readonly key: string;
  readonly #addressFor: (attempt: number) => Promise<Address>;
  readonly #acknowledged: Acknowledged[] = [];
  readonly #clients: Promise<void>[];
  #sentCount = 0;
  #longestAcknowledged = 0;
  #longestRead = 0;
  #staleReadCount = 0;
  #isStopped = false;

  constructor(key: string, addressFor: (attempt: number) => Promise<Address>) {
    this.key = key;
    this.#addressFor = addressFor;
    this.#clients = [
      ...Array.from({ length: writerCount }, (_, index) => this.#run(index, (client) => this.#write(client))),
      ...Array.from({ length: readerCount }, (_, index) => this.#run(index, (client) => this.#read(client))),
    ];
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.length;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#clients);
  }

  /** Compares the list as it is in the end with what the clients were told. */
  check(list: readonly string[]): Outcome {
    const present = new Set(list);
    const kept = this.#acknowledged.filter(({ value }) => present.has(value));
    const timesMs = [...this.#acknowledged.slice(0, 1), ...kept].map(({ atMs }) => atMs);
    return {
      acknowledgedCount: this.acknowledgedCount,
      lostCount: this.acknowledgedCount - kept.length,
      misplacedCount: list.length - present.size + kept.filter(({ value, length }) => list[length - 1] !== value).length,
      wrongReadCount: this.#staleReadCount + Number(this.#longestRead > list.length),
      outageMs: timesMs.reduce((longest, atMs, index) => Math.max(longest, atMs - (timesMs[index - 1] ?? atMs)), 0),
    };
  }

  async #run(firstAttempt: number, step: (client: RespClient) => Promise<void>): Promise<void> {
    for (let attempt = firstAttempt; !this.#isStopped; attempt++) {
      let client: RespClient | undefined;
      try {
        const { host, port } = await this.#addressFor(attempt);
        client = await RespClient.connect({ host, port }, { replyTimeoutMs });
        for (; !this.#isStopped; await delay(pauseMs)) await step(client);
      } catch {
        await delay(pauseMs);
      } finally {
        client?.close();
      }
    }
  }

  async #write(client: RespClient): Promise<void> {
    const values = Array.from({ length: pipelineLength }, () => String(++this.#sentCount));
    client.write(values.map((value) => `RPUSH ${this.key} ${value}\r\n`).join(''));
    for (const value of values) {
      const length = integerOf(await client.readReply());
      this.#acknowledged.push({ value, length, atMs: performance.now() });
      this.#longestAcknowledged = Math.max(this.#longestAcknowledged, length);
    }
  }

  async #read(client: RespClient): Promise<void> {
    const lengthMin = this.#longestAcknowledged;
    const length = integerOf(await client.callRaw('LLEN', this.key));
    if (length < lengthMin) this.#staleReadCount++;
    this.#longestRead = Math.max(this.#longestRead, length);
  }
}

function integerOf(reply: Buffer | symbol): number {
  const text = String(reply);
  if (!text.startsWith(':')) throw new Error(text);
  return Number(text.slice(1));
}
