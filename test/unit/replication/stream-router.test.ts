/** Which pieces of a primary's stream go to the shards' workers, and where the stream is cut for that. */
import { describe, expect, it } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { commandArgc, commandId, contextDb, requestWord, RoutedRun, runWord } from '../../../src/channel/records.ts';
import { fullNames } from '../../../src/commands/table/table.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { ReceivedStream } from '../../../src/replication/received-stream.ts';
import { StreamRouter } from '../../../src/server/replication/stream-router.ts';
import { indexWord, RoutedParts } from '../../../src/shard/routed-parts.ts';
import { sized } from '../../support/long-run.ts';
const command = (line: string): Uint8Array => encodeRequest(...line.split(' '));
const sets = (count: number): string[] => Array.from({ length: count }, (_, i) => `SET key:${i} value`);

/** Returns each piece as its way and its number of commands. The stream comes in these parts. */
function piecesOf(...parts: readonly (readonly string[])[]): string[] {
  const stream = new ReceivedStream({ router: new StreamRouter(4, 0) });
  return parts.flatMap((lines) => {
    const pieces: string[] = [];
    stream.push(Buffer.concat(lines.map(command)));
    for (let piece = stream.next(); piece !== undefined; piece = stream.next()) {
      const count = Buffer.from(piece.bytes).toString('latin1').split('*').length - 1;
      pieces.push(piece.routing?.isSmall !== false ? `door ${count}` : `workers ${count} in ${piece.routing.db}`);
    }
    return pieces;
  });
}

describe('the router of a stream', () => {
  it('leaves a few commands to the door, unless they are large', () => {
    expect(piecesOf(sets(63), sets(64), [`SET large ${'x'.repeat(100_000)}`])).toEqual(['door 63', 'workers 64 in 0', 'workers 1 in 0']);
  });

  it.each(['DEL a', 'PUBLISH a b', 'RENAME {a}1 {a}2', 'XGROUP CREATE s g 0', `RPUSH list${' x'.repeat(20)}`])('routes %s', (line) => {
    expect(piecesOf([...sets(100), line, ...sets(100)])).toEqual(['workers 201 in 0']);
  });

  it.each(['DEL a b c d', 'PUBLISH a', 'FLUSHALL', 'UNKNOWN a', 'SET a', 'INCR a b', 'SELECT x', 'EXEC', 'EVAL return 0'])('has the door take %s, and little else', (line) => {
    expect(piecesOf([...sets(100), line, ...sets(200)])).toEqual(['workers 100 in 0', 'door 65', 'workers 136 in 0']);
  });

  it('has the door take all of a transaction that has such a command', () => {
    expect(piecesOf([...sets(100), 'MULTI', 'SELECT 2', ...sets(100), 'FLUSHDB', ...sets(100), 'EXEC', ...sets(70)]))
      .toEqual(['workers 100 in 0', 'door 204', 'workers 70 in 2']);
  });

  it('keeps a transaction that has not ended for the next piece', () => {
    expect(piecesOf([...sets(100), 'MULTI', 'SELECT 3', ...sets(50)], sets(50), ['EXEC'])).toEqual(['workers 100 in 0', 'workers 103 in 3']);
  });
});

describe('the index of a piece', () => {
  const shardCount = 3;

  /** Returns what each worker finds: database, slot, words, and a plus if the transaction goes on in its shard. */
  function found(lines: readonly string[], chunkBytes: number): string[][] {
    const stream = new ReceivedStream({ router: new StreamRouter(shardCount, 0) });
    const all = Buffer.concat(lines.map(command));
    const shards = Array.from({ length: shardCount }, (): string[] => []);
    for (let at = 0; at < all.length; at += chunkBytes) {
      stream.push(all.subarray(at, at + chunkBytes));
      for (let piece = stream.next(); piece !== undefined; piece = stream.next()) {
        const { words: index, count } = piece.routing!;
        const bytes = Buffer.from(piece.bytes);
        [index[indexWord.count], index[indexWord.hashed]] = [count, 0];
        for (const [shard, texts] of shards.entries()) {
          const parts = new RoutedParts(shard, shardCount);
          parts.begin(RoutedRun.isPosted, 0, { takeBig: () => ({ index, bytes }), skipBig: () => {}, executeOrder: () => {} });
          while (parts.fill()) texts.push(...textsOf(parts.part.i32, bytes));
        }
      }
    }
    return shards;
  }

  it.each([1, 2, 7])('gives each shard its commands in their order when the stream comes in %i parts', (parts) => {
    const random = new Random(parts);
    const names = ['SET', 'set', 'SADD', 'SREM', 'LPUSH', 'RPUSH', 'LPUSHX', 'EXPIREAT', 'PEXPIREAT', 'PEXPIRE', 'PUBLISH'];
    const write = (): string => (random.below(20) === 0 ? `RPUSH list${' x'.repeat(1 + random.below(20))}` :
      `${names[random.below(names.length)]} key:${random.below(1000)} ${'v'.repeat(1 + random.below(120))}`);
    const lines: string[] = [];
    const expected = Array.from({ length: shardCount }, (): string[] => []);
    for (let db = 0; lines.length < sized(2500, 8000); db = random.below(16)) {
      const writes = Array.from({ length: random.below(10) === 0 ? 900 : random.below(30) }, write);
      const isTransaction = writes.length < 30 ? random.below(2) === 0 : parts < 7;
      lines.push(`SELECT ${db}`, ...(isTransaction ? ['MULTI', ...writes, 'EXEC'] : writes));
      const slots = writes.map((line) => Buffer.from(line.split(' ')[1]!)).map((key) => keySlot(key, 0, key.length));
      slots.forEach((slot, i) => {
        const goesOn = isTransaction && slots.findLastIndex((other) => other % shardCount === slot % shardCount) > i;
        expected[slot % shardCount]!.push(`${db} ${slot} ${writes[i]}${goesOn ? ' +' : ''}`);
      });
    }
    expect(found(lines, Math.ceil(Buffer.concat(lines.map(command)).length / parts))).toEqual(expected);
  });
});

function* textsOf(i32: Int32Array, bytes: Buffer): Generator<string> {
  for (let run: number = requestWord.shards, left = i32[requestWord.runs]!; left > 0; left--, run += i32[run + runWord.words]!) {
    const [head, slot, ...pairs] = i32.subarray(run + runWord.shards, run + i32[run + runWord.words]!);
    const words = Array.from({ length: commandArgc(head!) }, (_, i) => bytes.toString('latin1', pairs[i * 2], pairs[i * 2]! + pairs[i * 2 + 1]!));
    expect(fullNames[commandId(head!)]).toBe(words[0]!.toLowerCase());
    yield `${contextDb(i32[run + runWord.context]!)} ${slot} ${words.join(' ')}${i32[run + runWord.connection] === 1 ? ' +' : ''}`;
  }
}
