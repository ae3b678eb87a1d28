/** Outputs share one copy of a message for many clients. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { messageNumber } from '../../../src/base/message-number.ts';
import { dropSpareMemory } from '../../../src/base/spare-memory.ts';
import { type Chunk, ChunkPool } from '../../../src/socket/chunk-pool.ts';
import { Output } from '../../../src/socket/output.ts';

const mb = 2 ** 20;

/** Has a chunk in flight, as the wire has, which the client gets only at the next flush. */
class TestOutput extends Output {
  readonly hasNews = true;
  readonly received: Buffer[] = [];
  #sending: Chunk | undefined;

  flush(): void {
    if (this.#sending !== undefined) {
      this.received.push(Buffer.from(this.#sending.bytes.subarray(0, this.#sending.used)));
      this.pool.giveBack(this.#sending);
    }
    this.#sending = this.isEmpty ? undefined : this.takeChunk();
  }

  drain(): Buffer {
    while (this.pendingBytes > 0) this.flush();
    return Buffer.concat(this.received);
  }

  protected unsentBytes(): number {
    return this.#sending?.used ?? 0;
  }
}

function open(count: number): { outputs: TestOutput[]; madeBytes: () => number } {
  let madeBytes = 0;
  const pool = new ChunkPool((bytes) => BigInt((madeBytes += bytes.length)));
  return { outputs: Array.from({ length: count }, () => new TestOutput(pool)), madeBytes: () => madeBytes };
}

function publish(outputs: readonly Output[], bytes: Buffer, form = 0): void {
  const number = messageNumber(Infinity, bytes.length) + form;
  for (const output of outputs) output.appendShared(bytes, bytes.length, number);
}

test.each([
  [3000, 100],
  [60, 5000],
  [8, 40_000],
  [1, 3 * mb],
])('%i messages of %i bytes for 200 clients are held once', (count, length) => {
  const { outputs, madeBytes } = open(200);
  for (let i = 0; i < count; i++) publish(outputs, Buffer.alloc(length, i));
  for (const output of outputs) output.flush();
  expect(outputs[0]!.pendingBytes).toBe(count * length);
  expect(madeBytes()).toBeLessThan(count * length + mb / 2);
});

test('a client that does not read keeps little of the messages for others', () => {
  const { outputs, madeBytes } = open(1);
  for (let i = 0; i < 1000; i++) {
    publish(outputs, Buffer.alloc(5000));
    outputs[0]!.pool.place(Buffer.alloc(60_000), 60_000, messageNumber(Infinity, 60_000));
  }
  expect(madeBytes()).toBeLessThan(30 * mb);
});

test('short slices leave together', () => {
  const { outputs } = open(2);
  for (let i = 0; i < 120; i++) publish([outputs[i % 2]!], Buffer.alloc(5000));
  outputs[0]!.drain();
  expect(outputs[0]!.received).toHaveLength(5);
});

test('each client gets its messages and replies in order, whenever it reads', () => {
  const step = fc.record({
    kind: fc.constantFrom('message', 'message', 'message', 'reply', 'flush', 'purge'),
    clients: fc.subarray([0, 1, 2]),
    length: fc.constantFrom(1, 300, 4000, 5000, 30_000, 70_000),
    form: fc.constantFrom(0, 0, 1),
  });
  const property = fc.property(fc.array(step, { minLength: 40, maxLength: 80 }), (steps) => {
    const { outputs } = open(3);
    const expected: Buffer[][] = [[], [], []];
    for (const [i, { kind, clients, length, form }] of steps.entries()) {
      const bytes = Buffer.alloc(length, i + 1);
      const chosen = clients.map((client) => outputs[client]!);
      if (kind === 'message') publish(chosen, bytes, form);
      else if (kind === 'reply') for (const output of chosen) output.append(bytes, 0, length);
      else if (kind === 'flush') for (const output of chosen) output.flush();
      else dropSpareMemory();
      if (kind === 'message' || kind === 'reply') for (const client of clients) expected[client]!.push(bytes);
    }
    for (const [client, output] of outputs.entries()) {
      const all = Buffer.concat(expected[client]!);
      expect(output.drain().equals(all)).toBe(true);
      expect([output.uncountedBytes, output.writtenBytes]).toEqual([all.length, all.length]);
    }
  });
  fc.assert(property, { numRuns: 60, seed: 1 });
});
