import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Spool } from '../../../../src/persistence/snapshot/spool.ts';
import { reserveBytesMin } from '../../../../src/server/process-budget.ts';
import { makeTempDir, removeTempDir } from '../../../support/temp-dir.ts';

test('chunks wait in a file, but for a small part of the memory reserve', () => {
  const dir = makeTempDir();
  const spool = new Spool(join(dir, 'spool'));
  const chunks = Array.from({ length: 320 }, (_, i) => Buffer.alloc(65_536, i));
  const spooled = chunks.map((chunk) => spool.put(chunk));
  const memoryBytes = spooled.filter((each) => each instanceof Uint8Array).length * 65_536;
  expect(memoryBytes).toBeLessThanOrEqual(reserveBytesMin / 8);
  expect(spooled.every((each, i) => spool.take(each).equals(chunks[i]!))).toBe(true);
  spool.close();
  removeTempDir(dir);
});
