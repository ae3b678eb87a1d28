import { expect, test } from 'vitest';
import type { HistoryQuestion, Place } from '../../../src/cli/archive/requests.ts';
import { historyLines } from '../../../src/cli/archive/history-lines.ts';

test('a history with only a flush says that the key may not have existed, and ends with its database', () => {
  const place = { url: 'file:///archive', endpoint: '', region: '', keyFile: '' } as Place;
  const linesOf = (kind: 'flushed' | 'deleted', command: string): string[] =>
    historyLines(place, { key: 'k', db: 0 } as HistoryQuestion, {
      spans: [],
      changes: [{ kind, command, time: '2', before: '1', count: 1 }],
      omittedCount: 0,
      otherDatabases: [3],
    });
  expect(linesOf('flushed', 'FLUSHALL').at(-1)).toContain('add --db 3');
  expect(linesOf('flushed', 'FLUSHALL').join()).toContain('may not have existed');
  expect(linesOf('deleted', 'DEL').join()).not.toContain('may not have existed');
});
