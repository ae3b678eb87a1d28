/**
 * Tests that transactions and scripts cannot get around what the configuration keeps from clients. TEST_SUBJECT=redis-server runs
 * the same tests against redis-server.
 */
import { expect, test } from 'vitest';
import { connect, startSubject } from '../../support/start-server.ts';

const noDebug = /^-ERR DEBUG command not allowed\. If the enable-debug-command option is set to "local", /;
const notInScripts = /^-ERR This Redis command is not allowed from script/;

test('DEBUG and protected options are refused however they are asked for', async () => {
  const server = await startSubject({ shards: 2, config: { 'enable-debug-command': 'no', 'enable-protected-configs': 'no' } });
  const client = await connect(server);
  const say = async (...words: string[]): Promise<string> => (await client.callRaw(...words)).toString();
  const isProtected = "-ERR CONFIG SET failed (possibly related to argument 'dir') - can't set protected config\r\n";

  expect(await say('DEBUG', 'SLEEP', '0')).toMatch(noDebug);
  expect(await say('CONFIG', 'SET', 'dir', '/')).toBe(isProtected);
  await client.call('MULTI');
  expect(await say('DEBUG', 'SLEEP', '0')).toMatch(noDebug);
  expect(await say('EXEC')).toBe('-EXECABORT Transaction discarded because of previous errors.\r\n');
  await client.call('MULTI');
  for (const command of [['SET', 'a', '1'], ['CONFIG', 'SET', 'dir', '/'], ['GET', 'a']]) expect(await say(...command)).toBe('+QUEUED\r\n');
  expect(await say('EXEC')).toBe(`*3\r\n+OK\r\n${isProtected}$1\r\n1\r\n`);
  for (const call of ["'debug', 'sleep', '0'", "'config', 'set', 'dir', '/'", "'acl', 'setuser', 'joe'", "'shutdown'"]) {
    expect(await say('EVAL', `return redis.pcall(${call})`, '0')).toMatch(notInScripts);
  }
  client.close();
  await server.stop();
});
