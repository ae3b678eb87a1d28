/** The uploader beside clients that write without a pause. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Vault } from '../../../src/archive/vault.ts';
import { Backlog } from '../../../src/replication/backlog.ts';
import { Tape } from '../../../src/server/archive/tape.ts';
import { Uploader, type UploaderHost } from '../../../src/server/archive/uploader.ts';

test('it keeps up with a stream that grows by 4 MB in each turn of the event loop', async () => {
  let nowMs = 0;
  const host = {
    clock: { now: () => nowMs, uptimeMs: () => nowMs }, config: { values: { 'archive-interval': 5, 'archive-buffer-size': 64 * 2 ** 20 } }, replication: { addReader() {} },
  } as unknown as UploaderHost;
  const [backlog, tape, writes] = [new Backlog(0), new Tape(host), Buffer.alloc(4 * 2 ** 20)];
  tape.onProgress(backlog);
  const uploader = new Uploader({
    host, tape, vault: { put: () => nextTurn(0) } as unknown as Vault, term: 'main-00000001-aaaaaaaa', start: { offset: 0, atMs: 0 }, isGrounded: true,
    isLeading: () => true, commitOffset: () => Infinity, logSize: () => undefined, onUploaded() {},
  });
  const uploading = (async () => {
    while (!uploader.isOver) if (!uploader.isDue(0) || !await uploader.uploadSegment()) await nextTurn();
  })();
  for (nowMs = 200; nowMs <= 10_000 && !uploader.isOver; nowMs += 200) {
    backlog.append(writes, 0, writes.length);
    tape.onProgress(backlog);
    backlog.release(tape.position);
    await nextTurn();
  }
  expect(uploader.isOverrun).toBe(false);
  uploader.end();
  await uploading;
});
