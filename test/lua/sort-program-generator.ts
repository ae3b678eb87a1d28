/** Programs that sort lists with many equal elements, some with an order that contradicts itself, and tell each comparison and the result. */
import { Random } from '../../src/base/random.ts';

const orders = ['a.score < b.score', 'a.score > b.score', 'a.score <= b.score', 'true', 'false', 'calls % 3 == 0', 'calls < 20 and a.score < b.score or calls == 20 and #nil'];

export function generateSortProgram(seed: number): string {
  const random = new Random(seed);
  const below = (count: number): number => random.uint32() % count;
  const scores = Array.from({ length: below(40) }, () => below(1 + (seed % 9)));
  if (seed % 10 === 0) {
    const numbers = scores.map((score) => ['zero', '-zero', '1'][score % 3]);
    return `local zero = 0 local list = {${numbers.join(',')}} table.sort(list) return 'sorted ' .. table.concat(list, ' ')`;
  }
  return `local list, calls, trace = {}, 0, 0
for id, score in ipairs({${scores.join(',')}}) do list[id] = { id = id, score = score } end
local ok, message = pcall(function() table.sort(list, function(a, b)
  calls = calls + 1
  trace = (trace * 31 + (a and a.id or 0) * 41 + (b and b.id or 0)) % 1000003
  return ${orders[below(orders.length)]}
end) end)
local ids = {}
for i = 0, ${scores.length + 1} do ids[#ids + 1] = list[i] and list[i].id or '-' end
return table.concat(ids, ' ') .. ' ' .. calls .. ' ' .. trace .. ' ' .. tostring(message)`;
}
