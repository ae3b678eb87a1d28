/** What the front door does with the reads that shards ask for, with a kernel that tells what it was given. */
import { closeSync, fstatSync, openSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { noRun, ReadQueue, toClose } from '../../../src/cold/read-queue.ts';
import { ColdReads, type KernelReader } from '../../../src/door/shards/cold-reads.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

function makeReads(kernel: KernelReader | undefined) {
  const said: string[] = [];
  const shards = [0, 1].map(() => ({ cold: { ahead: new ReadQueue(ReadQueue.memory(), () => undefined) } }));
  const pendingReads = new Int32Array(8);
  let nowMs = 0;
  const reads = new ColdReads({ shards, control: { wakeShard: (shard) => said.push(`wake ${shard}`), pendingReads }, clock: { now: () => nowMs++ }, kernel });
  reads.onReady = (position) => said.push(`client ${position}`);
  return { reads, said, pendingReads, ask: shards.map(({ cold: { ahead } }) => ahead) };
}

function openFile(): number {
  const path = `${makeTempDir('reads')}/data`;
  writeFileSync(path, Buffer.alloc(200_000));
  return openSync(path, 'r');
}

test('the kernel reads what it takes, and files are closed once it has begun with all that was asked for before', async () => {
  const given: string[] = [];
  const ends: (() => void)[] = [];
  const file = openFile();
  const { reads, said, pendingReads, ask } = makeReads({
    readFile: (_, offset, length, done) => { given.push(`${offset}+${length}`); ends.push(done); return true; },
    submit: () => { given.push('submit'); },
  });
  expect(reads.hasNews).toBe(false);
  pendingReads[7] = 1;
  pendingReads[3] = 2;
  ask[1]!.ask({ file, offset: 10, length: 20, number: 7 });
  ask[1]!.ask({ file, offset: 30, length: 40, number: 3 });
  ask[1]!.ask({ file, offset: 0, length: toClose, number: noRun });
  ask[0]!.ask({ file, offset: 50, length: 60, number: noRun });
  expect(reads.hasNews).toBe(true);
  reads.begin();
  expect(reads.hasNews).toBe(false);
  expect(given).toEqual(['50+60', '10+20', '30+40', 'submit']);
  for (const end of ends) end();
  expect([said, pendingReads[3]]).toEqual([['wake 0', 'client 7'], 1]);
  expect([ask[0]!.readCount, ask[1]!.readCount]).toEqual([1, 2]);
  await until('the file is closed', () => !isOpen(file));
});

test('threads read what the kernel does not take, and everything where there is no such kernel', async () => {
  for (const kernel of [undefined, { readFile: () => false, submit: () => undefined }]) {
    const { reads, said, pendingReads, ask } = makeReads(kernel);
    const file = openFile();
    pendingReads[7] = 2;
    ask[0]!.ask({ file, offset: 100, length: 150_000, number: 7 });
    ask[0]!.ask({ file: 99_999, offset: 0, length: 10, number: 7 });
    reads.begin();
    await until('both reads are over', () => pendingReads[7] === 0);
    expect(said).toEqual(['client 7']);
    closeSync(file);
  }
});

function isOpen(file: number): boolean {
  try {
    fstatSync(file);
    return true;
  } catch {
    return false;
  }
}
