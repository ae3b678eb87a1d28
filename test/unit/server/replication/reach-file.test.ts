import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { type Checkpoint, ReachFile } from '../../../../src/server/replication/reach-file.ts';
import { makeTempDir, removeTempDir } from '../../../support/temp-dir.ts';

const extent = (first: number, second: number, more = {}) => ({ generation: 3, lengths: [first, second], lostBaseBytes: 0, ...more });
const checkpoint = (count: number): Checkpoint =>
  ({ ...extent(10 * count, 10 * count), reach: { origin: 'a1', term: 2, since: 1, offset: 20 * count }, floor: undefined, isIntact: true });

/** Writes checkpoints until both logs have 1000 bytes, and the stream 2000. */
async function written() {
  const dir = makeTempDir();
  onTestFinished(() => removeTempDir(dir));
  const file = new ReachFile(dir);
  await file.rewrite(checkpoint(0));
  for (let count = 1; count <= 100; count++) await file.write(checkpoint(count));
  await file.close();
  return dir;
}

it.each([
  ['whole logs', extent(1000, 1000), 2000, true],
  ['logs that go on behind the last checkpoint', extent(1030, 1000), 2030, true],
  ['logs that lack a byte', extent(999, 1000), 1998, false],
  ['logs of which one is cut, as far as that one', extent(1000, 100), 200, false],
  ['logs whose base is cut', extent(1000, 1000, { lostBaseBytes: 1 }), 0, false],
  ['logs of another generation', extent(1000, 1000, { generation: 4 }), undefined, undefined],
])('tells the reach of %s', async (_, found, offset, isIntact) => {
  const recalled = new ReachFile(await written()).recall(found);
  expect([recalled?.reach.offset, recalled?.isIntact]).toEqual([offset, isIntact]);
});

it('writes the lines that earlier releases read', async () => {
  const dir = await written();
  const file = new ReachFile(dir);
  await file.rewrite(checkpoint(100));
  // Some of these have a checksum of fewer digits.
  for (let count = 102; count < 200; count++) {
    await file.write(checkpoint(count));
    expect(new ReachFile(dir).recall(extent(10 * count, 0))?.isIntact).toBe(false);
    expect(readFileSync(`${dir}/replication.reach`, 'latin1')).toContain(lineOf(count));
  }
  await file.close();
});

it('writes at once only while no other change is under way, and leaves nothing of a longer line', async () => {
  const dir = await written();
  const file = new ReachFile(dir);
  const rewritten = file.rewrite(checkpoint(100));
  expect(file.writeNow(checkpoint(101))).toBe(false);
  await rewritten;
  for (const count of [123_456_789, 102, 103]) {
    expect(file.writeNow(checkpoint(count))).toBe(true);
    expect(readFileSync(`${dir}/replication.reach`, 'latin1')).toContain(lineOf(count));
  }
  await file.close();
});

it('writes by itself what the kernel has not', async () => {
  const dir = await written();
  const file = new ReachFile(dir, { writeFile: () => Promise.resolve(false) });
  await file.rewrite(checkpoint(100));
  await file.write(checkpoint(101));
  expect(readFileSync(`${dir}/replication.reach`, 'latin1')).toContain(lineOf(101));
  await file.close();
});

/** Returns the line of a checkpoint, as all releases have written it. */
function lineOf(count: number): string {
  const text = `a1/1/2/${20 * count} - intact 3 0 ${10 * count} ${10 * count}`;
  const hash = Buffer.from(text).reduce((sum, byte) => Math.imul(sum ^ byte, 0x1000193), 0x811c9dc5);
  return `${`${(hash >>> 0).toString(16)} ${text}`.padEnd(287)}\n`;
}

it('passes over a line that is torn', async () => {
  const dir = await written();
  const path = `${dir}/replication.reach`;
  writeFileSync(path, readFileSync(path, 'latin1').replace('/2000 ', '/9000 '));
  expect(new ReachFile(dir).recall(extent(1000, 1000))?.reach.offset).toBe(2000);
});

it('remembers a cut over the next start, and forgets the checkpoints that were lost', async () => {
  const dir = await written();
  const file = new ReachFile(dir);
  await file.rewrite(file.recall(extent(1000, 100))!);
  await file.close();
  expect(new ReachFile(dir).recall(extent(1000, 1000))).toMatchObject({ reach: { offset: 1100 }, isIntact: false });
});
