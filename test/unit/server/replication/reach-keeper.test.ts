/** A primary's replies wait for their checkpoint, also while that waits for the logs. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { History } from '../../../../src/replication/history.ts';
import { type ReachHost, ReachKeeper } from '../../../../src/server/replication/reach-keeper.ts';
import { until } from '../../../support/until.ts';

/** Returns a primary that has recorded the offset 0, and has 100 bytes more in its stream and its log's head. */
async function primary() {
  const dir = mkdtempSync(join(tmpdir(), 'reach-keeper-'));
  mkdirSync(join(dir, 'logs'));
  const log = { head: 0, written: 0, consumed: 0, durable: 0, hasWrittenFile: false };
  const logLengths = {
    generation: 1,
    now: () => ({ generation: 1, lostBaseBytes: 0, lengths: [log.head] }),
    has: ({ lengths }: { lengths: number[] }, stage: 'written' | 'consumed' | 'durable') => log[stage] >= lengths[0]!,
  };
  const host = {
    config: { values: { dir, appenddirname: 'logs', appendonly: true } },
    disk: { isStalled: false, track: (work: Promise<void>) => work },
    logControl: { error: 0, keeper: { isLent: true } },
    pool: { effectLogs: [log] },
    persistence: { logLengths },
  };
  const history = new History();
  history.lead();
  const state = { released: -1 };
  const pump = (): void => {
    keeper.advance();
    state.released = keeper.recordedOffset();
  };
  const keeper = new ReachKeeper(host as unknown as ReachHost, history, pump);
  onTestFinished(async () => {
    await keeper.forget();
    rmSync(dir, { recursive: true });
  });
  keeper.lead({ origin: 'a', term: 1, mayLackWrites: false });
  await until('the first checkpoint is written', () => state.released === Infinity);
  history.offset = log.head = 100;
  return { host, log, state, pump, keeper, history };
}

test('a write is not answered while the log is being written, and then without anything else happening', async () => {
  const { log, state, pump } = await primary();
  log.written = 100;
  pump();
  expect(state.released).toBe(0);
  log.consumed = 100;
  await until('the checkpoint is written', () => state.released === Infinity);
});

test('nobody waits for a long command whose effects are not published', async () => {
  const { state, pump } = await primary();
  pump();
  expect(state.released).toBe(0);
  await until('replies may leave', () => state.released === Infinity);
});

test.each(['is stalled', 'has failed'])('nobody waits for a disk that %s', async (trouble) => {
  const { host, log, state, pump } = await primary();
  log.written = 100;
  if (trouble === 'is stalled') host.disk.isStalled = true;
  else host.logControl.error = 28;
  pump();
  expect(state.released).toBe(Infinity);
});

test('a replica waits for the write of a checkpoint only if it has just written the logs itself', async () => {
  const { log, keeper, history } = await primary();
  Object.assign(log, { written: 100, consumed: 100, hasWrittenFile: true });
  keeper.advance(true);
  expect(keeper.isRecorded).toBe(true);
  history.offset = log.head = log.written = log.consumed = 200;
  keeper.advance(true);
  expect(keeper.isRecorded).toBe(false);
});
