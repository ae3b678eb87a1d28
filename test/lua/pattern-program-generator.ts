/** Programs that give random patterns, some of them malformed, to the four functions that take one. */
import { Random } from '../../src/base/random.ts';

const items = 'a b a b 1 - . %a %d %A %- [ab] [^a] [%d-]'.split(' ');
const marks = '( ) () ^ $ %1 %0 %bab %f[%a] % ['.split(' ');
const repeats = ['', '', '', '*', '+', '-', '?'];

export function generatePatternProgram(seed: number): string {
  const random = new Random(seed);
  const pick = (choices: readonly string[] | string): string => choices[random.below(choices.length)]!;
  const some = (most: number, make: () => string): string =>
    Array.from({ length: random.below(most + 1) }, make).join('');
  const item = (): string => (random.below(8) === 0 ? pick(marks) : pick(items) + pick(repeats));
  const part = (): string => (random.below(4) === 0 ? `(${some(2, item)})` : item());
  const subject = some(20, () => pick('aaabb12- ^'));
  const pattern = (random.below(6) === 0 ? '^' : '') + some(4, part);
  const replacement = pick(['#', '<%0>', '%1%%', '%2', '%x%']);
  return `local s, p, found = '${subject}', '${pattern}', {}
    local function see(isOk, ...)
      found[#found + 1] = isOk and table.concat({ ... }, ',') or (...):gsub('^user_script:%d+: ', '')
    end
    see(pcall(string.find, s, p))
    see(pcall(string.match, s, p, ${random.below(12) - 3}))
    see(pcall(string.gsub, s, p, '${replacement}', ${random.below(8)}))
    see(pcall(function() for one, two in s:gmatch(p) do see(true, one, two) end end))
    return table.concat(found, '|')`;
}
