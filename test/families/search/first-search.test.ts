import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test('the time in which a library is loaded does not count for the timeout', () => {
  const printed = execFileSync(process.execPath, [join(import.meta.dirname, 'first-search.ts')], { encoding: 'utf8' });
  expect(JSON.parse(printed)).toMatchObject({ hasLoaded: true, answer: { value: { total: 3 } } });
});
