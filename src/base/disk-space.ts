/** Reads the size and the free space of the file system that holds the server's directory. */
import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

type Answer = StatsFs | undefined;

const waitMsMax = 1000;
/** Callers share one system call, so that a disk that hangs blocks one thread of the pool at most. */
let pending: { readonly dir: string; readonly answer: Promise<Answer> } | undefined;

/** Resolves with undefined if the disk fails, or does not answer within a second. */
export async function diskSpace(dir: string): Promise<{ freeBytes: number; sizeBytes: number } | undefined> {
  const disk = await ask(dir);
  if (disk === undefined) return undefined;
  return { freeBytes: disk.bavail * disk.bsize, sizeBytes: disk.blocks * disk.bsize };
}

function ask(dir: string): Promise<Answer> {
  return Promise.race([askInTurn(dir), delay(waitMsMax, undefined, { ref: false })]);
}

async function askInTurn(dir: string): Promise<Answer> {
  const call = (pending ??= {
    dir,
    answer: statfs(dir)
      .catch(() => undefined)
      .finally(() => (pending = undefined)),
  });
  const answer = await call.answer;
  return call.dir === dir ? answer : await askInTurn(dir);
}
