/** The examples of README and of the walk-throughs work as they stand in the pages. Those of docs/testing.md are run by test/packaging. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { splitWords } from '../../src/base/words.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { ReplyError } from '../support/resp-reply.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { blocksOf, Reader } from './reader.ts';

const hasCurl = spawnSync('curl', ['--version']).status === 0;

test("README's example of startServer() prints what it says", () => {
  const { text } = blocksOf('README.md').find(({ language }) => language === 'js')!;
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', text], { cwd: join(import.meta.dirname, '../..'), encoding: 'utf8' });
  expect(printed.trim()).toBe(/console\.log.*\/\/ (.*)/.exec(text)![1]);
});

test("README's commands start servers", async () => {
  await using reader = await Reader.withPorts([7000, 1], [8080, 1], [7100, 3]);
  reader.write('/etc/redis/redis.conf', 'port 6379\n');
  for (const block of blocksOf('README.md', 'Install').filter(({ language }) => language === 'sh')) await reader.follow(block);
  expect((await fetch(reader.here('http://localhost:8080/health/ready'))).status).toBe(200);
});

test('the commands that the pages on data types and users show are accepted', async () => {
  const server = await startTessera({ shards: 1 });
  const client = await connect(server);
  const rejected: string[] = [];
  for (const page of ['json', 'sketches', 'time-series', 'vector-sets', 'access']) {
    await client.call('FLUSHALL');
    for (const line of blocksOf(`docs/${page}.md`).filter(({ language }) => language === '').flatMap(({ text }) => text.split('\n').filter(Boolean))) {
      const reply = await client.call(...splitWords(line.replace(/ +# .*/, ''))!);
      if (reply instanceof ReplyError) rejected.push(`${line}: ${reply.text}`);
    }
  }
  await server.kill();
  expect(rejected).toEqual([]);
});

test.runIf(hasCurl)('http.md: commands with curl', async () => {
  await using reader = await Reader.withPorts([8080, 1]);
  await reader.run('echo picture > picture.png; tessera --port 6379 --http-port 8080 --requirepass PASSWORD');
  const { text } = blocksOf('docs/http.md', 'Commands').find(({ language }) => language === 'sh')!;
  // A subscription never ends.
  await reader.follow({ language: 'sh', text: text.replace(/^.*\/subscribe\/.*$/m, '') });
  expect(await reader.run("curl -H 'Authorization: Bearer PASSWORD' localhost:8080/get/n")).toBe('{"result":"1"}');
});

describe.runIf(hasRedis())('with redis-cli', () => {
  test('coming-from-redis.md: a trial with a copy, and moving in', async () => {
    await using reader = await Reader.withPorts([7000, 1]);
    const redis = await startRedis({ port: Number(reader.here('6379')) });
    await reader.run('redis-cli SET old 1');
    reader.write('/etc/redis/redis.conf', 'port 6379\ndaemonize yes\ndir /tmp/trial\n');
    await reader.follow(blocksOf('docs/coming-from-redis.md', 'Try it with a copy')[0]!);
    expect(await reader.run('redis-cli -p 7000 GET old')).toBe('"1"\n');
    await reader.stopOn('127.0.0.1');

    await reader.follow(blocksOf('docs/coming-from-redis.md', 'Move in, and back, while clients write')[0]!);
    await reader.run('redis-cli -p 7000 INCR old');
    await reader.waitFor('redis-cli GET old', '"2"');
    await redis.kill();
  });

  test('forwarding.md: a client without cluster support', async () => {
    await using reader = await Reader.withPorts([7000, 3]);
    await reader.follow(blocksOf('docs/forwarding.md')[0]!);
    expect(await reader.run('redis-cli -p 7002 GET a')).toBe('"1"\n');
  });

  test('cluster.md: a cluster on several hosts', { timeout: 600_000 }, async () => {
    await using reader = await Reader.withPorts([6379, 2]);
    const [config, start, look, grow, shrink, backUp, upgrade] = blocksOf('docs/cluster.md', 'A cluster on several hosts');
    reader.write('/etc/tessera/cluster.conf', config!.text);
    const startOn = (host: string): Promise<void> => reader.follow({ ...start!, text: start!.text.replaceAll('/var/lib/', `/var/lib/on-${host}/`) }, host);
    for (const host of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) await startOn(host);
    await reader.follow(look!);
    await startOn('10.0.0.4');
    await reader.follow(grow!);
    await reader.follow(shrink!);
    await reader.stopOn('10.0.0.4');

    await reader.run('tessera --port 6379 --requirepass PASSWORD --cluster-enabled yes --cluster-seeds 10.0.1.1 --cluster-primaries 1', '10.0.1.1');
    await reader.waitFor('redis-cli -h 10.0.1.1 CLUSTER INFO', 'cluster_state:ok');
    await reader.follow(backUp!);
    expect(await reader.run('redis-cli -h 10.0.1.1 GET greeting')).toBe('"hello"\n');
    await reader.stopOn('10.0.1.1');

    // The plan is enough here, since test/fleet/first-day.test.ts carries out a restart.
    expect(await reader.run(`${upgrade!.text.trim()} --dry-run`)).toContain('Plan:');
    expect(await reader.run('redis-cli -c -h 10.0.0.2 GET greeting')).toContain('"hello"');
  });
});
