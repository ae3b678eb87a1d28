import type { LookupAddress } from 'node:dns';
import { expect, test } from 'vitest';
import { NameLookup } from '../../../src/base/name-lookup.ts';
import { until } from '../../support/until.ts';

test('names that hang take one lookup each, and one among them all once they have failed', async () => {
  const hanging: (() => void)[] = [];
  const names = new NameLookup((host) => new Promise<LookupAddress[]>((resolve, reject) => {
    if (host === 'alive') resolve([{ address: '127.0.0.1', family: 4 }]);
    else hanging.push(() => reject(new Error(host)));
  }));
  const attempts = (): Promise<unknown[]> => Promise.all(['a', 'b', 'a', 'b', 'a'].map((host) => names.addresses(host).catch((error: Error) => error.message)));
  const failHanging = async (count: number): Promise<void> => {
    await until('lookups hang', () => hanging.length >= count);
    expect([await names.addresses('alive'), hanging.length]).toEqual([[{ address: '127.0.0.1', family: 4 }], count]);
    for (const fail of hanging.splice(0)) fail();
  };
  for (const counts of [[2], [1, 1]]) {
    const failures = attempts();
    for (const count of counts) await failHanging(count);
    expect(await failures).toEqual(['a', 'b', 'a', 'b', 'a']);
  }
});
