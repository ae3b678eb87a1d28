import { describe, expect, it } from 'vitest';
import { dropSpareMemory } from '../../../src/base/spare-memory.ts';
import { memoryReturn, residentBytesOf } from '../../../src/base/system-memory.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { ReceivedStream, TooLongError } from '../../../src/replication/received-stream.ts';

const set = encodeRequest('SET', 'key', 'value');
const question = encodeRequest('REPLCONF', 'GETACK', '*');
const transaction = Buffer.concat([encodeRequest('MULTI'), set, encodeRequest('SET', 'other', 'x'.repeat(100)), encodeRequest('EXEC')]);

/** The pieces that come out when the bytes come in parts of `size`. */
function piecesOf(bytes: Buffer, size: number): { text: string; isQuestion: boolean }[] {
  const stream = new ReceivedStream();
  const pieces: { text: string; isQuestion: boolean }[] = [];
  for (let at = 0; at < bytes.length; at += size) {
    stream.push(bytes.subarray(at, at + size));
    for (let piece = stream.next(); piece !== undefined; piece = stream.next()) {
      pieces.push({ text: Buffer.from(piece.bytes).toString('latin1'), isQuestion: piece.isQuestion });
    }
  }
  return pieces;
}

describe('a received stream', () => {
  const all = Buffer.concat([set, question, transaction, question, question, set, transaction]);

  it.each([1, 2, 3, 7, 50, 1000])('is whole in parts of %i bytes, with transactions and questions in one piece each', (size) => {
    const pieces = piecesOf(all, size);
    expect(pieces.map(({ text }) => text).join('')).toBe(all.toString('latin1'));
    expect(pieces.filter(({ isQuestion }) => isQuestion).map(({ text }) => text)).toEqual([question, question, question].map(String));
    for (const { text } of pieces) expect(text.split('MULTI').length).toBe(text.split('EXEC').length);
    expect(pieces.filter(({ text, isQuestion }) => !isQuestion && text.includes('GETACK'))).toEqual([]);
  });

  it('takes transactions that are larger than its buffer', () => {
    const large = Buffer.concat([encodeRequest('MULTI'), ...Array.from({ length: 30 }, () => encodeRequest('SET', 'k', 'y'.repeat(200_000))), encodeRequest('EXEC')]);
    const pieces = piecesOf(Buffer.concat([large, set]), 65_536);
    expect(pieces[0]!.text.length).toBeGreaterThanOrEqual(large.length);
    expect(pieces.map(({ text }) => text.length).reduce((sum, length) => sum + length, 0)).toBe(large.length + set.length);
  });

  it.each([['alone', Buffer.alloc(0)], ['in a transaction', encodeRequest('MULTI')]])('ends before what is for a database that is not there, %s', (_, before) => {
    const stream = new ReceivedStream({ databaseCount: 2 });
    const mine = Buffer.concat([encodeRequest('SELECT', '1'), set]);
    stream.push(Buffer.concat([mine, before, encodeRequest('SELECT', '2'), set, encodeRequest('EXEC')]));
    expect(Buffer.from(stream.next()!.bytes)).toEqual(mine);
    expect(() => stream.next()).toThrow('it uses database 2, and there are only 2 here');
  });

  it('ends at a transaction that it cannot hold', () => {
    const stream = new ReceivedStream({ heldBytesMax: 100 });
    stream.push(transaction.subarray(0, 100));
    expect(stream.next()).toBeUndefined();
    expect(() => stream.push(transaction.subarray(100))).toThrow(TooLongError);
  });

  it('says what is wrong with bytes that are no commands', () => {
    const stream = new ReceivedStream();
    stream.push(Buffer.from('*1\r\n+OK\r\n'));
    expect(() => stream.next()).toThrow("it sends what is no command: ERR Protocol error: expected '$', got '+'");
  });
});

it.runIf(memoryReturn() !== undefined).each([6, 20])(
  'frees a piece of %i MB at rest, and keeps what has begun',
  (mb) => {
    const stream = new ReceivedStream();
    stream.push(encodeRequest('SET', 'key', Buffer.alloc(mb * 2 ** 20, 1)));
    stream.push(set, 0, 10);
    const { bytes, memory } = stream.next()!;
    dropSpareMemory();
    expect(bytes.includes(0)).toBe(false);
    stream.rest();
    dropSpareMemory();
    expect(residentBytesOf([memory])).toBeLessThan(2 ** 20);
    stream.push(set, 10);
    expect(Buffer.from(stream.next()!.bytes)).toEqual(set);
  },
);
