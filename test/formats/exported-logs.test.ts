/** The time 0 in `tessera.written` marks the files of a BGREWRITEAOF with the AOF off. They do not stop a start. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { refuseNewerLogs } from '../../src/server/persistence/unloaded-files.ts';
import { makeTempDir } from '../support/temp-dir.ts';

test('a start without an AOF may load the snapshot, as long as the note has the time 0', async () => {
  const dir = makeTempDir();
  cpSync(join(import.meta.dirname, 'exported-logs'), dir, { recursive: true });
  const files = { root: join(dir, 'appendonlydir'), dumpPath: join(dir, 'dump.rdb'), appendFilename: 'appendonly.aof' };
  await expect(refuseNewerLogs(files)).resolves.toBeUndefined();
  writeFileSync(join(files.root, 'tessera.written'), '1\n');
  await expect(refuseNewerLogs(files)).rejects.toThrow('would serve the older dump.rdb');
});
