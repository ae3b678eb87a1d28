import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readKeyFile } from '../../../src/archive/key-file.ts';
import { readSecret, readUserPasswords, secretFiles, type SecretName } from '../../../src/config/secret-files.ts';
import { directoryWith, loadText, local, messageOf } from './support.ts';

test('a file takes the place of the directive, and a second password may be missing', () => {
  const dir = directoryWith({ password: 'open sesame\r\n' });
  const { config } = loadText(`dir ${dir}\nrequirepass-file password\nrequirepass other\nrequirepass-second-file absent\nmasterauth-file ${dir}/password`);
  expect(config.values).toMatchObject({ requirepass: 'open sesame', 'requirepass-second': '', masterauth: 'open sesame' });
});

test.each([
  ['UTF-8', Buffer.from('\uFEFFsésame\r\n')],
  ['UTF-16LE', Buffer.from('\uFEFFsésame\r\n', 'utf16le')],
  ['UTF-16BE', Buffer.from('\uFEFFsésame', 'utf16le').swap16()],
])('a file in %s with a byte order mark reads like a clean one', (_, bytes) => {
  const path = join(directoryWith({}), 'password');
  writeFileSync(path, bytes);
  expect(loadText(`requirepass-file ${path}`).config.values.requirepass).toBe('sésame');
});

test.each(['sesame\n   \n', ' \t\r\n\r\nsesame\r\n\t', 'sesame\r  \r'])('blank lines are left out of %j', (content) => {
  const dir = directoryWith({ password: content });
  for (const name of Object.keys(secretFiles) as SecretName[]) expect(readSecret(name, join(dir, 'password'))).toBe('sesame');
  expect(readUserPasswords(dir, ['password', 'password'])).toEqual(['sesame', 'sesame']);
});

test("an archive's key file may have blank lines, and a byte order mark", () => {
  const path = join(directoryWith({}), 'key');
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(path, Buffer.from(`\uFEFF${'ab'.repeat(32)}\r\n  \r\n`, encoding));
    expect(readKeyFile(path)).toEqual(new Uint8Array(32).fill(0xab));
  }
});

test.each([['empty', 'it is empty'], ['blank', 'it is empty'], ['two', 'it has more than one line'], ['absent', 'No such file'], ['.', 'it is no regular file']])('the file %s stops the start', (name, reason) => {
  const path = join(directoryWith({ empty: '\n', blank: ' \n \n', two: 'a\nb' }), name);
  expect(messageOf(() => loadText(`requirepass-file ${path}`))).toContain(`requirepass-file ${path} cannot be used: ${reason}`);
});

test('CONFIG REWRITE copies no secret and no user out of other files, also after those have changed', async () => {
  const dir = directoryWith({ password: 'secret-1', 'more.conf': 'masterauth secret-2\nuser app on >secret-3' });
  const { config, path } = loadText(`requirepass-file ${dir}/password\ninclude ${dir}/more.conf\n`);
  const rewritten = async (): Promise<string> => {
    await config.rewrite();
    return readFileSync(path, 'utf8');
  };
  config.users = () => [{ kind: 'user', name: 'app', line: 'user app on #secret-3', isNeeded: true }];
  writeFileSync(`${dir}/more.conf`, 'masterauth secret-4');
  expect(await rewritten()).not.toContain('secret-');
  await config.configSet([['masterauth', 'secret-4'], ['requirepass', 'secret-5']], local);
  expect(await rewritten()).not.toContain('secret-');
  await config.configSet([['masterauth', 'given']], local);
  expect(await rewritten()).toContain('masterauth "given"');
});
