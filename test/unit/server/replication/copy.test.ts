import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { fileChangesEnded } from '../../../../src/base/durable-file.ts';
import { Config } from '../../../../src/config/config.ts';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { Copy } from '../../../../src/server/replication/copy.ts';
import { makeTempDir, removeTempDir } from '../../../support/temp-dir.ts';

test('a copy tells under which id it has synced every write, until its files fail to take one or are cut', async () => {
  const dir = makeTempDir();
  onTestFinished(() => removeTempDir(dir));
  mkdirSync(`${dir}/appendonlydir`);
  writeFileSync(`${dir}/appendonlydir/tessera.layout`, '');
  const start = async (wasCut = false) => {
    await fileChangesEnded();
    const [config, logControl] = [new Config(), LogControl.create('always')];
    Object.assign(config.values, { dir, appendonly: true, appendfsync: 'always' });
    const copy = new Copy(config, logControl);
    copy.recall();
    await copy.begin(true, wasCut);
    copy.setName('a:6379');
    return { copy, logControl };
  };
  const { copy: first } = await start();
  first.keep();
  await start();
  const { copy, logControl } = await start();
  expect(copy.id).not.toBe(first.id);
  copy.forgetAfterFailure(() => {});
  expect([copy.syncedId, logControl.areFilesTrusted]).toEqual([first.id, true]);

  logControl.setError(constants.errno.ENOSPC);
  const forgotten = new Promise<void>((resolve) => copy.forgetAfterFailure(resolve));
  expect(logControl.areFilesTrusted, 'while the file is there').toBe(true);
  await forgotten;
  expect([logControl.areFilesTrusted, (await start()).copy.syncedId]).toEqual([false, '']);

  (await start()).copy.keep();
  expect([(await start(true)).copy.syncedId, (await start()).copy.syncedId]).toEqual(['', '']);
});
