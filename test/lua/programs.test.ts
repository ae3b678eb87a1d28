/** Generated programs come to the same here as in redis-server, byte for byte. */
import { describe, expect, test } from 'vitest';
import { isLong, sized } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { askReference, programSets, readRecorded } from './programs.ts';
import { evaluate } from './sandbox.ts';

describe.each(programSets)('$name', (set) => {
  test('give what redis-server gives', () => {
    const recorded = readRecorded(set);
    expect(recorded).toHaveLength(set.count);
    const different = recorded.slice(0, sized(set.count / 10, set.count)).flatMap((answer, i) => (evaluate(set.generate(i + 1), 'user_script') === answer ? [] : [i + 1]));
    expect(different).toEqual([]);
  });

  test.runIf(isLong && hasRedis())('get from redis-server what is recorded', async () => {
    expect(await askReference(set)).toEqual(readRecorded(set));
  });
});
