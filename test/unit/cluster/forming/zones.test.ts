import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { makePlan } from '../../../../src/cluster/forming/plan.ts';
import { reportOf } from '../../../../src/cluster/forming/survey.ts';

test.each([[3, 1, 'aabbcc'], [3, 1, 'aaabbb'], [3, 2, 'aaabbbccc'], [4, 1, 'aaabbbcc']])('%i primaries with %i replicas in the zones %s share no zone within a shard', (primaries, replicas, all) => {
  fc.assert(fc.property(fc.shuffledSubarray([...all], { minLength: all.length }), (zones) => {
    const members = zones.map((zone, i) => ({ id: String(i), ip: `10.0.0.${i}`, port: 1, busPort: 2, primaryId: '', ranges: [], isHeard: true, zone }));
    const shards = makePlan({ primaries, replicas }, members)!.map((ids) => ids.map((id) => zones[Number(id)]));
    expect(shards.filter((shard) => new Set(shard).size < shard.length)).toEqual([]);
    expect(new Set(shards.map(([primary]) => primary))).toEqual(new Set(zones));
  }), { seed: 1, numRuns: 50 });
});

test("a node's report has its zone", () => {
  const nodes = `${'a'.repeat(40)} 127.0.0.1:1@2 myself,master - 0 0 0 connected`;
  expect(reportOf({ ip: '127.0.0.1', port: 1 }, 'cluster_forming_plan:\r\ncluster_forming_zone:west\r\n', nodes).me.zone).toBe('west');
});
