/** Programs that add and remove the keys of a large table, and look in between at what `next` and `pairs` find. */
import { Random } from '../../src/base/random.ts';

export function generateWalkProgram(seed: number): string {
  const random = new Random(seed);
  const keyCount = 20 + random.below(200);
  // Some programs have keys that V8 hashes by their length alone.
  const padding = seed % 16 === 6 ? 16_400 : 0;
  const range = (): string => {
    const from = random.below(keyCount);
    return `for i = ${from}, ${from + random.below(50)} do`;
  };
  const steps = [
    () => `${range()} t[key(i)] = i end`,
    () => `${range()} t[key(i)] = i see(next(t)) end`,
    () => `${range()} t[key(i)] = i for k, v in pairs(t) do see(k, v) break end end`,
    () => `${range()} t[key(i)] = nil see(next(t)) end`,
    () => `${range()} local k, v = next(t) see(k, v) if k then t[k] = nil end end`,
    () => `${range()} if t[key(i)] then see(next(t, key(i))) end end`,
    () => 'for k, v in pairs(t) do see(k, v) see(next(t, k)) end',
    () => `for k, v in pairs(t) do if v % ${2 + random.below(3)} == 0 then t[k] = nil end end`,
  ];
  return [
    `local t, sum, padding = {}, 0, ('x'):rep(${padding})`,
    // All keys are made first, since a garbage collection of Lua's would change where removed keys come back.
    'local keys = {} local function key(i) return keys[i] end',
    `for i = 0, ${keyCount + 50} do keys[i] = i % ${1 + random.below(9)} == 3 and i + 0.5 or padding .. 1000 + i end`,
    'local function see(k, v) assert(not k or k == key(v)) sum = (sum * 31 + (v or -1)) % 1000000007 end',
    ...Array.from({ length: 30 }, () => steps[random.below(steps.length)]!()),
    'return tostring(sum)',
  ].join('\n');
}
