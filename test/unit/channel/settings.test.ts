import { expect, test } from 'vitest';
import { Setting, settingCount } from '../../../src/channel/control.ts';
import { familyDirectives } from '../../../src/families/list.ts';
import { valueLimits } from '../../../src/keyspace/value-limits.ts';

test('no two settings share a place, and the limits of values and the families\' directives have the rest', () => {
  const places = Object.values(Setting);
  expect(places.filter((place, i) => places.indexOf(place) !== i)).toEqual([]);
  expect(places.filter((place) => place > Setting.valueLimits)).toEqual([Setting.familyDirectives]);
  expect(Setting.valueLimits + Object.keys(valueLimits).length).toBeLessThanOrEqual(Setting.familyDirectives);
  expect(Setting.familyDirectives + familyDirectives.length).toBeLessThanOrEqual(settingCount);
});
