/** What a newcomer tries first works as it stands in README. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import { blocksOf, Reader } from './reader.ts';

test("README's example of startServer() prints what it says", () => {
  const { text } = blocksOf('README.md').find(({ language }) => language === 'js')!;
  // A checkout has the same library under its own name.
  const code = text.replace('tessera-testing', 'tessera-server');
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', code], {
    cwd: join(import.meta.dirname, '../..'),
    encoding: 'utf8',
  });
  expect(printed.trim()).toBe(/console\.log.*\/\/ (.*)/.exec(text)![1]);
});

describe.runIf(hasRedis())('with redis-cli', () => {
  test("README's transcript: a killed primary loses no write, and a FLUSHALL is undone", async () => {
    await using reader = await Reader.withPorts([7100, 3]);
    const [failover, flush] = blocksOf('README.md', 'Try it');
    await reader.follow(failover!);
    await expect(reader.run('redis-cli -p $PRIMARY PING')).rejects.toThrow('refused');
    // The page asks for a few seconds here.
    await reader.waitFor('redis-cli -p 7100 INFO archive || redis-cli -p 7101 INFO archive', 'archive_state:uploading');
    await reader.waitFor('tessera restore file:///tmp/demo-archive --at "2s ago" --output - --dry-run 2>&1', '1 key');
    await reader.follow(flush!);
  });
});
