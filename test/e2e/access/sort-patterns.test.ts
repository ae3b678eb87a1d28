/** SORT's patterns need the right to read all keys. The verdicts are those of Redis 8.8. */
import { expect, test } from 'vitest';
import { connect, startSubject } from '../../support/start-server.ts';

function denied(option: string): string {
  return `-ERR ${option} option of SORT denied due to insufficient ACL permissions.\r\n`;
}

test('a restricted user is denied any GET, and a BY that names keys', async () => {
  const client = await connect(await startSubject({ shards: 2 }));
  await client.pipeline([
    ['ACL', 'SETUSER', 'app', 'on', 'nopass', '~l', '~by', '+@all'],
    ['AUTH', 'app', 'any'],
  ]);
  await client.call('RPUSH', 'l', 2, 1);
  const sort = async (words: string): Promise<string> => String(await client.callRaw(...words.split(' ')));
  expect(await sort('SORT l BY nosort')).toBe('*2\r\n$1\r\n2\r\n$1\r\n1\r\n');
  expect(await sort('SORT l STORE by DESC')).toBe(':2\r\n');
  expect(await sort('SORT l BY nosort GET #')).toBe(denied('GET'));
  expect(await sort('SORT l BY nosort by w* GET #')).toBe(denied('BY'));
  expect(await sort('SORT_RO l LIMIT 0 1 BY w*')).toBe(denied('BY'));
  client.close();
});
