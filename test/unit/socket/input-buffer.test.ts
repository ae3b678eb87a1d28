import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { dropUnusedMemory } from '../../../src/base/spare-memory.ts';
import { InputBuffer } from '../../../src/socket/input-buffer.ts';
import { giveSharedMemoryBack, isSharedMemory, lendSharedMemory } from '../../../src/socket/input-memory.ts';

const content = (buffer: InputBuffer): Buffer => Buffer.from(buffer.bytes.slice(buffer.start, buffer.end));

function memoryOfLargeCommand(): SharedArrayBuffer {
  const buffer = new InputBuffer();
  buffer.append(Buffer.alloc(3000), 0, 3000, 3000, 500);
  const memory = buffer.bytes.buffer as SharedArrayBuffer;
  lendSharedMemory(memory);
  buffer.clear();
  return memory;
}

describe('InputBuffer', () => {
  it('holds nothing once everything is consumed', () => {
    const buffer = new InputBuffer();
    buffer.append(Buffer.alloc(100_000, 1), 0, 100_000, 0, Infinity);
    buffer.consume(buffer.end);
    expect(buffer.length).toBe(0);
    expect(buffer.capacityBytes).toBe(0);
  });

  it('commits memory for a large command only as far as its bytes have come', () => {
    const buffer = new InputBuffer();
    const announced = 512 * 1024 * 1024;
    buffer.append(Buffer.from('*2 and so on'), 0, 12, announced, 64 * 1024);
    expect(buffer.bytes.buffer).toBeInstanceOf(SharedArrayBuffer);
    expect(buffer.capacityBytes).toBeLessThanOrEqual(1024 * 1024);
    buffer.append(Buffer.alloc(1_500_000, 7), 0, 1_500_000, announced, 64 * 1024);
    expect(buffer.capacityBytes).toBeLessThanOrEqual(2 * 1024 * 1024);
    expect(buffer.bytes[buffer.start]).toBe('*'.charCodeAt(0));
    expect(buffer.bytes[buffer.end - 1]).toBe(7);
  });

  it.each([4, 20_000])('writes nothing over a command that a shard has borrowed, with %i bytes behind it', (restBytes) => {
    const buffer = new InputBuffer();
    const bytes = Buffer.from('a'.repeat(100_000) + 'b'.repeat(restBytes));
    buffer.append(bytes, 0, bytes.length, 100_000, 500);
    const lent = buffer.bytes;
    lendSharedMemory(lent.buffer as SharedArrayBuffer);
    buffer.consume(100_000);
    expect(isSharedMemory(buffer.bytes)).toBe(restBytes > 4);
    buffer.append(Buffer.alloc(50_000, 'c'), 0, 50_000, 0, Infinity);
    expect(Buffer.from(lent.slice(0, 100_000)).toString()).toBe('a'.repeat(100_000));
    expect(content(buffer).toString()).toBe('b'.repeat(restBytes) + 'c'.repeat(50_000));
  });

  it('takes shared memory again that a shard has done with, and only that', () => {
    const [first, second] = [memoryOfLargeCommand(), memoryOfLargeCommand()];
    expect(second).not.toBe(first);
    giveSharedMemoryBack(first);
    expect(memoryOfLargeCommand()).toBe(first);
    expect(memoryOfLargeCommand()).not.toBe(first);
  });

  it('takes no shared memory again that nobody has needed for some seconds', () => {
    const memory = memoryOfLargeCommand();
    giveSharedMemoryBack(memory);
    dropUnusedMemory();
    dropUnusedMemory();
    expect(memoryOfLargeCommand()).not.toBe(memory);
  });

  it('moves a command of many large arguments only a few times', () => {
    const buffer = new InputBuffer();
    const argument = Buffer.alloc(4 * 1024 * 1024);
    const memories = new Set<ArrayBufferLike>();
    for (let count = 1; count <= 30; count++) {
      buffer.append(argument, 0, argument.length, count * argument.length, 500);
      memories.add(buffer.bytes.buffer);
    }
    expect(memories.size).toBeLessThan(8);
    buffer.clear();
    expect(buffer.capacityBytes).toBe(0);
  });

  it('has no shared memory to give away for small commands', () => {
    const buffer = new InputBuffer();
    buffer.append(Buffer.from('GET a'), 0, 5, 0, 500);
    expect(isSharedMemory(buffer.bytes)).toBe(false);
  });

  it('keeps the bytes of every connection in order through any appends and consumptions', () => {
    const step = fc.record({
      connection: fc.nat(2), length: fc.integer({ min: 1, max: 40_000 }), fill: fc.nat(255),
      gonePercent: fc.oneof(fc.nat(100), fc.constant(100)), expectedBytes: fc.nat(90_000), isLarge: fc.boolean(),
    });
    fc.assert(fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const buffers = Array.from({ length: 3 }, () => new InputBuffer());
      const models = buffers.map(() => Buffer.alloc(0));
      for (const { connection, length, fill, gonePercent, expectedBytes, isLarge } of steps) {
        const buffer = buffers[connection]!;
        const sharedFromBytes = isLarge ? 50_000 : Infinity;
        buffer.append(Buffer.alloc(length, fill), 0, length, isLarge ? expectedBytes : 0, sharedFromBytes);
        const model = Buffer.concat([models[connection]!, Buffer.alloc(length, fill)]);
        const gone = Math.floor((model.length * gonePercent) / 100);
        buffer.consume(buffer.start + gone);
        models[connection] = model.subarray(gone);
        buffers.forEach((each, i) => expect(content(each).equals(models[i]!)).toBe(true));
      }
    }));
  });
});
