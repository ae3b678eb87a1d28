/** TRIMSLOTS: errors are those of Redis 8.6. */
import { afterEach, expect, test } from 'vitest';
import { Setting, SlotClaim } from '../../../../src/channel/control.ts';
import { CommandBench } from '../command-bench.ts';
import { play } from '../play.ts';

const bench = new CommandBench({ shards: 3 });
const { settings, slotClaims } = bench.control;
afterEach(() => bench.checkAndFlush());

test('removes the keys of slots that belong to others', () => {
  settings[Setting.clusterEnabled] = 1;
  slotClaims.fill(SlotClaim.none);
  // The slots of the keys are 15495, 3300 and 7365.
  expect(play(bench, `
    SET a 1                              -> +OK
    SET b 1                              -> +OK
    SET c 1                              -> +OK
    TRIMSLOTS RANGES 2 0 3299 3301 7364  -> +OK   => nothing
    TRIMSLOTS RANGES 1 3300 7365         -> +OK   => MULTI ; DEL b ; DEL c ; EXEC
    EXISTS a b c                         -> :1
  `)).toEqual([]);
});

test('leaves slots of the node alone, but for what its primary says', () => {
  settings[Setting.clusterEnabled] = 1;
  slotClaims.fill(SlotClaim.owned);
  expect(play(bench, `
    SET b 1                              -> +OK
    TRIMSLOTS RANGES 1 3300 3301         -> -ERR the slot 3300 is served by this node
    EXISTS b                             -> :1
  `)).toEqual([]);
  const { nowMs } = bench;
  bench.nowMs = 0;
  expect(play(bench, 'TRIMSLOTS RANGES 1 3300 3301 -> +OK => MULTI ; DEL b ; EXEC')).toEqual([]);
  bench.nowMs = nowMs;
});

test('neither it nor FLUSHSLOT empties a slot that is being imported', () => {
  settings[Setting.clusterEnabled] = 1;
  slotClaims.fill(SlotClaim.none);
  slotClaims[3300] = SlotClaim.imported;
  expect(play(bench, `
    SET b 1                              -> +OK
    TRIMSLOTS RANGES 1 0 16383           -> -ERR the slot 3300 is being imported by this node
    CLUSTER FLUSHSLOT 3300               -> -ERR the slot 3300 is being imported by this node
    EXISTS b                             -> :1
  `)).toEqual([]);
});

test('refuses what makes no ranges', () => {
  settings[Setting.clusterEnabled] = 1;
  expect(play(bench, `
    TRIMSLOTS SLOTS 1 0 1                -> -ERR missing ranges argument
    TRIMSLOTS RANGES x 0 1               -> -ERR value is not an integer or out of range
    TRIMSLOTS RANGES 2 0 1               -> -ERR invalid number of ranges
    TRIMSLOTS RANGES 1 5 1               -> -ERR start slot number 5 is greater than end slot number 1
    TRIMSLOTS RANGES 1 0 16384           -> -ERR Invalid or out of range slot
    TRIMSLOTS RANGES 2 0 5 3 9           -> -ERR Slot 3 specified multiple times
  `)).toEqual([]);
  settings[Setting.clusterEnabled] = 0;
  expect(play(bench, 'TRIMSLOTS RANGES 1 0 1 -> -ERR This instance has cluster support disabled')).toEqual([]);
});
