import { describe, expect, it } from 'vitest';
import { Replies } from '../../../../src/door/clients/replies.ts';
import { Batch } from '../../../../src/door/shards/batch.ts';

function open(): { replies: Replies; written: () => string } {
  let text = '';
  const replies = new Replies({
    appendChunk: () => expect.unreachable(),
    append: (bytes: Uint8Array, offset: number, length: number) => { text += Buffer.from(bytes).toString('latin1', offset, offset + length); },
  });
  return { replies, written: () => text };
}

function join(replies: Replies, commands = 1): Batch {
  const batch = new Batch(0, 1);
  replies.join(batch, 0);
  replies.commands = commands;
  return batch;
}

function deliver(replies: Replies, text: string, isMidway = false): void {
  replies.append(Buffer.from(`--${text}--`), 2, text.length);
  replies.setMidway(isMidway);
}

function push(replies: Replies, text: string): void {
  replies.push(Buffer.from(text));
}

describe('Replies', () => {
  it('admits commands while their batch is open and the window has room', () => {
    const { replies } = open();
    const batch = join(replies, replies.window - 2);
    expect([replies.admits(1), replies.admits(2)]).toEqual([true, false]);
    batch.join(1);
    expect([replies.admits(0), replies.isSettled]).toEqual([false, false]);
    replies.leave();
    expect([replies.admits(0), replies.isSettled]).toEqual([true, true]);
  });

  it('puts a reply of the door behind those of a batch that is queued', () => {
    const { replies, written } = open();
    join(replies).current = -1;
    replies.deliverLocal(Buffer.from('b'), 1);
    deliver(replies, 'a');
    replies.leave();
    expect(written()).toBe('ab');
  });

  it('narrows its window for large replies and widens it step by step for small ones', () => {
    const { replies } = open();
    const windowAfter = (bytes: number): number => {
      join(replies);
      deliver(replies, 'x'.repeat(bytes));
      replies.leave();
      return replies.window;
    };
    expect(windowAfter(1024 * 1024)).toBe(1);
    expect(Array.from({ length: 12 }, () => windowAfter(5))).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 1024, 1024]);
  });

  describe('push', () => {
    it('waits for no run that is still out', () => {
      const { replies, written } = open();
      join(replies, 2);
      push(replies, '>1 ');
      deliver(replies, 'a ');
      push(replies, '>2 ');
      expect(written()).toBe('>1 a >2 ');
      deliver(replies, 'b ');
      push(replies, '>3');
      expect(written()).toBe('>1 a >2 b >3');
    });

    it('leaves behind a reply that has begun, not in the middle of it', () => {
      const { replies, written } = open();
      join(replies, 2);
      deliver(replies, 'a1', true);
      push(replies, ' >1 ');
      deliver(replies, 'a2', true);
      push(replies, '>2 ');
      expect([written(), replies.earlyBytes]).toEqual(['a1a2', 7]);
      deliver(replies, 'a3');
      expect([written(), replies.earlyBytes]).toEqual(['a1a2a3 >1 >2 ', 0]);
    });
  });

  it('keeps what is pushed while a reply is being made', () => {
    const { replies, written } = open();
    replies.holdPushes();
    replies.holdPushes();
    push(replies, 'p');
    push(replies, 'q');
    expect(replies.earlyBytes).toBe(2);
    replies.releasePushes();
    deliver(replies, 'a');
    expect(written()).toBe('a');
    replies.releasePushes();
    expect(written()).toBe('apq');
    expect(replies.earlyBytes).toBe(0);
  });
});
