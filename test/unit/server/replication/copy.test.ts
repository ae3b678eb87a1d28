import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { Config } from '../../../../src/config/config.ts';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { Copy } from '../../../../src/server/replication/copy.ts';
import { makeTempDir, removeTempDir } from '../../../support/temp-dir.ts';

test('a copy keeps its id over restarts until its files fail to take a write', () => {
  const dir = makeTempDir();
  onTestFinished(() => removeTempDir(dir));
  mkdirSync(`${dir}/appendonlydir`);
  writeFileSync(`${dir}/appendonlydir/tessera.layout`, '');
  const start = () => {
    const [config, logControl] = [new Config(), LogControl.create('always')];
    Object.assign(config.values, { dir, appendonly: true, appendfsync: 'always' });
    const copy = new Copy(config, logControl);
    copy.recall();
    copy.begin('a:6379');
    return { copy, logControl };
  };
  const { id } = start().copy;
  const { copy, logControl } = start();
  expect([copy.id, copy.forgetAfterFailure(), logControl.areFilesTrusted]).toEqual([id, false, true]);

  logControl.setError(constants.errno.ENOSPC);
  expect([copy.forgetAfterFailure(), logControl.areFilesTrusted, copy.id]).toEqual([true, false, id]);
  expect(start().copy.id).not.toBe(id);
});
