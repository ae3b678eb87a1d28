/** Which pieces of a primary's stream go to the shards' workers, and where the stream is cut for that. */
import { describe, expect, it } from 'vitest';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { ReceivedStream } from '../../../src/replication/received-stream.ts';
import { StreamRouter } from '../../../src/server/replication/stream-router.ts';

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
      pieces.push(piece.routing === undefined ? `door ${count}` : `workers ${count} in ${piece.routing.db}`);
    }
    return pieces;
  });
}

describe('the router of a stream', () => {
  it('leaves a few commands to the door, unless they are large', () => {
    expect(piecesOf(sets(63), sets(64), [`SET large ${'x'.repeat(100_000)}`])).toEqual(['door 63', 'workers 64 in 0', 'workers 1 in 0']);
  });

  it.each(['DEL a', 'RENAME {a}1 {a}2', 'XGROUP CREATE s g 0', `RPUSH list${' x'.repeat(20)}`])('routes %s', (line) => {
    expect(piecesOf([...sets(100), line, ...sets(100)])).toEqual(['workers 201 in 0']);
  });

  it.each(['DEL a b c d', 'PUBLISH a b', 'FLUSHALL', 'UNKNOWN a', 'SET a', 'INCR a b', 'SELECT x', 'EXEC', 'EVAL return 0'])('has the door take %s, and little else', (line) => {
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
