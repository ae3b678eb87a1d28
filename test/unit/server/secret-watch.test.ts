import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { byteText } from '../../../src/base/text-file.ts';
import { directoryWith } from '../config/support.ts';
import { serverWith } from './played-settings.ts';

test.each([
  ['sesame ', 'ends in a blank'],
  ['sesame\xE4', 'is not valid UTF-8 or UTF-16'],
])('the password %j is kept, with one warning at the start and one after a change', async (password, reason) => {
  const path = join(directoryWith({}), 'password');
  writeFileSync(path, `${password}\r\n`, 'latin1');
  const { config, warnings, watch } = serverWith(`requirepass-file ${path}`);
  for (const line of [password, byteText('open sésame'), password]) {
    writeFileSync(path, `${line}\r\n`, 'latin1');
    for (let second = 0; second < 3; second++) await watch.everySecond();
    expect(byteText(config.values.requirepass)).toBe(line);
  }
  expect(warnings).toEqual(Array(2).fill(expect.stringContaining(`requirepass-file ${path} ${reason}`)));
  expect(warnings.join()).not.toContain('sesame');
});
