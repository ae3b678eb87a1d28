import { expect, test } from 'vitest';
import { ArchiveSource } from '../../../src/server/archive/archive-source.ts';

/** A standby without data of its own, to which the whole archive has been sent. */
function standbyIn(state: string) {
  const figures = { following: { state }, history: { offset: 0 } };
  const clock = { uptimeMs: () => 1 };
  const host = { clock, config: { values: {} }, replication: { figures: () => figures } };
  const source = new ArchiveSource(host as never, {} as never);
  source.isOnlySource = true;
  source.sent = { point: { offset: 5 } as never, lookedAtMs: 0 };
  return { source, figures, clock };
}

async function promoteAsLinkEnds(state: string) {
  const { source, figures } = standbyIn(state);
  const promoted = source.catchUp();
  source.onEnd(new Error('the bucket is down'));
  figures.following.state = 'connect';
  await promoted;
}

test('a standby whose link ends is promoted only if it had loaded the snapshot', async () => {
  await expect(promoteAsLinkEnds('sync')).rejects.toThrow('has not loaded the archive (the bucket is down');
  await expect(promoteAsLinkEnds('connected')).resolves.toBeUndefined();
});

test('a standby that is still loading is not promoted', async () => {
  const { source, clock } = standbyIn('sync');
  const promoted = source.catchUp();
  clock.uptimeMs = () => 60_000;
  await expect(promoted).rejects.toThrow('it is still reading it');
});
