import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { Config } from '../../../../src/config/config.ts';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { Copy } from '../../../../src/server/replication/copy.ts';
import { makeTempDir, removeTempDir } from '../../../support/temp-dir.ts';

test('a copy tells under which id it has synced every write, until its files fail to take one or are cut', () => {
  const dir = makeTempDir();
  onTestFinished(() => removeTempDir(dir));
  mkdirSync(`${dir}/appendonlydir`);
  writeFileSync(`${dir}/appendonlydir/tessera.layout`, '');
  const start = (wasCut = false) => {
    const [config, logControl] = [new Config(), LogControl.create('always')];
    Object.assign(config.values, { dir, appendonly: true, appendfsync: 'always' });
    const copy = new Copy(config, logControl);
    copy.recall();
    copy.begin('a:6379', wasCut);
    return { copy, logControl };
  };
  const first = start().copy;
  first.keep();
  start();
  const { copy, logControl } = start();
  expect(copy.id).not.toBe(first.id);
  expect([copy.syncedId, copy.forgetAfterFailure(), logControl.areFilesTrusted]).toEqual([first.id, false, true]);

  logControl.setError(constants.errno.ENOSPC);
  expect([copy.forgetAfterFailure(), logControl.areFilesTrusted, start().copy.syncedId]).toEqual([true, false, '']);

  start().copy.keep();
  expect([start(true).copy.syncedId, start().copy.syncedId]).toEqual(['', '']);
});
