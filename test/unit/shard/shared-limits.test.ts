/** The limits of compact values on their way from the configuration to a shard. */
import { expect, test } from 'vitest';
import { Control, Setting } from '../../../src/channel/control.ts';
import { options } from '../../../src/config/options.ts';
import { defaultLimits, valueLimits } from '../../../src/keyspace/value-limits.ts';
import { sharedLimits } from '../../../src/shard/shared-limits.ts';

const names = Object.keys(valueLimits) as (keyof typeof valueLimits)[];

test('each limit is read where its directive is written, also when that has changed', () => {
  const control = Control.create(1);
  const limits = sharedLimits(control);
  for (const change of [0, 1000]) {
    names.forEach((_, i) => { control.settings[Setting.valueLimits + i] = change + i; });
    expect(names.map((name) => limits[name])).toEqual(names.map((_, i) => change + i));
  }
});

test('the usual limits are those of the configuration', () => {
  expect(names.map((name) => [name, defaultLimits[name]])).toEqual(names.map((name) => [name, options[valueLimits[name].directive].fallback]));
});
