import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { feedReader } from '../../../src/socket/stream-reader.ts';

test('a reader that returns false pauses the stream', () => {
  const stream = new PassThrough();
  let isWilling = true;
  feedReader(stream, { take: () => isWilling });
  stream.emit('data', Buffer.from('x'));
  expect(stream.isPaused()).toBe(false);
  isWilling = false;
  stream.emit('data', Buffer.from('y'));
  expect(stream.isPaused()).toBe(true);
});
