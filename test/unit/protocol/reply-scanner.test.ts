import { describe, expect, it } from 'vitest';
import { ReplyScanner, Scan } from '../../../src/protocol/reply-scanner.ts';

const replies = [
  '+OK\r\n', '-ERR 12 - *3\r\n', ':-15\r\n', '$-1\r\n', '*-1\r\n', '*0\r\n', '$0\r\n\r\n', '$6\r\n\r\n*2\r\n\r\n', '*2\r\n*1\r\n:-1\r\n$1\r\na\r\n',
  '_\r\n', ',-1.5\r\n', '#t\r\n', '(123456789012345678901234567890\r\n', '=7\r\ntxt:a\nb\r\n', '!3\r\nERR\r\n', '%2\r\n+a\r\n~1\r\n_\r\n+b\r\n%0\r\n',
  '|1\r\n+key\r\n:1\r\n$1\r\nv\r\n', '*2\r\n|1\r\n+key\r\n:1\r\n:2\r\n:3\r\n',
];
const stream = Buffer.from(replies.join(''));

describe('ReplyScanner', () => {
  it('finds the ends of replies of both protocols in pieces of any size', () => {
    for (let size = 1; size <= stream.length; size++) {
      const scanner = new ReplyScanner();
      const ends = [0];
      for (let start = 0; start < stream.length; start += size) {
        const end = Math.min(stream.length, start + size);
        for (let at = scanner.scan(stream, start, end); at >= 0; at = scanner.scan(stream, at, end)) ends.push(at);
      }
      expect(ends.slice(1).map((end, i) => stream.toString('latin1', ends[i], end))).toEqual(replies);
    }
  });

  it('notices another protocol', () => {
    expect(new ReplyScanner().scan(Buffer.from('HTTP/1.1 400\r\n'), 0, 14)).toBe(Scan.malformed);
  });
});
