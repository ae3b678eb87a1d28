/** CONFIG REWRITE writes no users with which the server would not start. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeTempDir } from '../../support/temp-dir.ts';
import { serverFrom } from './played-settings.ts';

function starterOf(text: string, ...commandLine: string[]) {
  const dir = makeTempDir();
  writeFileSync(join(dir, 'secret'), 'word');
  writeFileSync(join(dir, 'included'), 'requirepass word');
  writeFileSync(join(dir, 'conf'), text.replace('DIR', dir));
  return () => serverFrom(join(dir, 'conf'), dir, '', commandLine);
}

test('directives that ACL commands have left without effect are dropped', async () => {
  const start = starterOf('requirepass word\nuser app on\nuser-password-file app DIR/secret');
  const { access, config } = start();
  access.setUser('default', ['nopass']);
  access.deleteUsers(['app']);
  await config.rewrite();
  expect(start().access.lines()).toEqual(access.lines());
});

test('a user of the command line gets no second line', async () => {
  const start = starterOf('', 'user app on >word');
  const { access, config } = start();
  await config.rewrite();
  expect(start().access.lines()).toEqual(access.lines());
});

test.each([
  ['requirepass-file DIR/secret', ''],
  ['include DIR/included', ''],
  ['', 'requirepass word'],
  ['user app on', 'user-password-file app secret'],
])('a conflict with "%s" and the command line "%s" is refused', async (text, commandLine) => {
  const { access, config, configFile } = starterOf(text, commandLine)();
  const before = readFileSync(configFile, 'utf8');
  access.setUser('default', ['nopass']);
  access.deleteUsers(['app']);
  await expect(config.rewrite()).rejects.toThrow('ERR Rewriting config file: the server would not start, since');
  expect(readFileSync(configFile, 'utf8')).toBe(before);
});
