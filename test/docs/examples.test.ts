/** The examples of the walk-throughs work as they stand in the pages. test/packaging runs those of docs/testing.md. */
import { createClient } from '@redis/client';
import search from '@redis/search';
import { Redis } from 'ioredis';
import { spawnSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { splitWords } from '../../src/base/words.ts';
import { isLong } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { ReplyError } from '../support/resp-reply.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { blocksOf, evaluate, hasTlsTools, Reader, rowsOf } from './reader.ts';

/** Makes the certificates of tls.md for the hosts of the examples, and sets `TLS` for the commands. */
async function makeCertificates(reader: Reader): Promise<void> {
  const [certificates, , start] = blocksOf('docs/tls.md');
  const addresses = [1, 2, 3, 4].map((host) => `IP:10.0.0.${host}`).join();
  await reader.follow({ ...certificates!, text: certificates!.text.replace('IP:127.0.0.1', addresses) });
  await reader.follow({ language: 'sh', text: /export TLS=.*/.exec(start!.text)![0] });
}

const hasCurl = spawnSync('curl', ['--version']).status === 0;

/** To this model, questions of the same length are equal, and all others unrelated. */
const embed = (question: string) => Array.from({ length: 768 }, (_, at) => Number(at === question.length));

test("README's commands start servers", async () => {
  await using reader = await Reader.withPorts([7000, 1], [8080, 1]);
  reader.write('/etc/redis/redis.conf', 'port 6379\n');
  for (const block of blocksOf('README.md', 'Run it').filter(({ language }) => language === 'sh')) await reader.follow(block);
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

test('search.md: the semantic cache, the indexes, every kind of query, and the aggregation', async () => {
  const server = await startTessera({ shards: 1 });
  const client = createClient({ socket: server.address, modules: { ft: search.default } });
  const call = (line: string, ...more: (string | Buffer)[]) => client.sendCommand<any>([...splitWords(line)!, ...more]);
  const [cache, indexes, aggregation] = blocksOf('docs/search.md');
  const cached = await evaluate(`${cache!.text} return cached;`, { createClient: () => client, embed });
  for (const [question, answer] of [['why?', 'WHY?'], ['how?', 'WHY?'], ['where?', 'WHERE?']]) expect(await cached(question, (text: string) => text.toUpperCase())).toBe(answer);

  for (const line of indexes!.text.trim().split('\n')) expect(await call(line)).toBe('OK');
  for (const [at, fields] of ['acme price 20', 'acme price 40', 'cheap price 10', 'dear price 200'].entries()) await call(`HSET product:${at} brand ${fields}`);
  expect(await call(aggregation!.text.replaceAll('\n', ' '))).toMatchObject({ results: [{ extra_attributes: { brand: 'acme', mean: '35.7' } }] });

  const blob = Buffer.from(Float32Array.of(1, 2).buffer);
  await call('FT.CREATE all PREFIX 1 item: SCHEMA title TEXT body TEXT tags TAG price NUMERIC at GEO area GEOSHAPE note TAG INDEXMISSING v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2');
  await call('HSET item:1 title "red shoes" body "shoe" tags sport,a-b price 10 at 13.4,52.5 area "POINT(1 1)" v', blob);
  const queries = rowsOf('docs/search.md', 'query').flatMap(([cell]) => Array.from(cell!.matchAll(/`([^`]+)`/g), ([, query]) => query!));
  const square = 'POLYGON((0 0, 0 2, 2 2, 2 0, 0 0))';
  const withoutHit: string[] = [];
  for (const query of queries) if ((await call('FT.SEARCH all', query, 'NOCONTENT', 'PARAMS', '4', 'blob', blob, 'shape', square, 'DIALECT', '2')).total_results !== 1) withoutHit.push(query);
  expect(withoutHit).toEqual(['-red']);
  client.destroy();
  await server.kill();
});

test('an example that names a host or takes a port that the test does not own is not run', async () => {
  await using reader = await Reader.withPorts();
  expect(reader.here('--group "a:7000 db-1.db:7000"')).toBe('--group "127.0.0.2:7000 127.0.0.3:7000"');
  for (const text of ['status db.example:6379', "{ host: 'd' }", 'status 192.0.2.1', 's3://b']) expect(() => reader.here(text)).toThrow('outside this host');
  expect(() => reader.here('tessera cluster create --dir /tmp/c')).toThrow('default ports');
});

test.runIf(isLong)('high-availability.md: a group on three hosts, and a client made for Sentinel', async () => {
  await using reader = await Reader.withPorts();
  const [member, witness] = blocksOf('docs/high-availability.md')[0]!.text.split('\n');
  for (const [command, host] of [[witness, '10.0.0.3'], [member, '10.0.0.1'], [member, '10.0.0.2']]) await reader.run(command!, host);
  await reader.waitFor('tessera group status c:6379 --pass PASSWORD', '3 members · 2 of 2 copies in sync');
  const client: Redis = await evaluate(`${reader.here(blocksOf('docs/group-clients.md')[0]!.text)} return redis;`, { Redis, password: 'PASSWORD' });
  // On a busy machine the group may be electing.
  await expect.poll(() => client.set('key', 'value')).toBe('OK');
  client.disconnect();
});

describe.runIf(isLong)('in the long run', { timeout: 600_000 }, () => {
  test('high-availability.md: the tools make a group', async () => {
    await using reader = await Reader.withPorts([7000, 3]);
    await reader.follow(blocksOf('docs/high-availability.md', 'Try it on one machine')[0]!);
    expect(await reader.run('tessera group stop --dir /tmp/group')).toContain('stopped');
  });

  test('high-availability.md: a synchronous cluster, which a restart makes asynchronous and synchronous again', async () => {
    await using reader = await Reader.withPorts([7000, 5]);
    const [create, restart] = blocksOf('docs/high-availability.md', 'In a cluster');
    await reader.follow(create!);
    for (const [value, inSyncCount] of [['no', 0], ['yes', 2]] as const) {
      await reader.run(`for file in /tmp/cluster/*/node.conf; do echo sync-replication ${value} >> $file; done`);
      await reader.follow(restart!);
      await expect.poll(async () => (await reader.run('tessera cluster status --dir /tmp/cluster')).match(/(?<!not) in sync/g) ?? []).toHaveLength(inSyncCount);
    }
  });

  test.runIf(hasTlsTools)('forming.md: six nodes on three hosts with one configuration', async () => {
    await using reader = await Reader.withPorts([6379, 2]);
    await makeCertificates(reader);
    reader.write('/etc/tessera/tls.conf', blocksOf('docs/tls.md')[1]!.text);
    reader.write('/etc/tessera/cluster.conf', blocksOf('docs/forming.md')[0]!.text);
    for (const host of ['10.0.0.3', '10.0.0.1', '10.0.0.2']) {
      await reader.run(
        `for port in 6379 6380; do mkdir -p /var/${host}/$port; tessera /etc/tessera/cluster.conf --tls-port $port --dir /var/${host}/$port; done`,
        host,
      );
    }
    await reader.waitFor(
      'tessera cluster status db-0.db:6379 $TLS',
      'Cluster ok · all 16384 slots · 3 primaries, 3 replicas',
    );
    expect(await reader.run('tessera cluster rebalance db-0.db:6379 --dry-run $TLS')).not.toContain('a replica of');
  });

  test('forming.md: six nodes on one machine', async () => {
    await using reader = await Reader.withPorts([7000, 6]);
    await reader.follow(blocksOf('docs/forming.md')[1]!);
    expect(await reader.run('tessera cluster status 127.0.0.1:7000')).toContain('3 primaries, 3 replicas');
  });

  test('cluster.md: a cluster on this machine', async () => {
    await using reader = await Reader.withPorts([7000, 3]);
    await reader.follow(blocksOf('docs/cluster.md', 'A cluster on this machine')[0]!);
    await expect(reader.run('tessera cluster status --dir /tmp/cluster')).rejects.toThrow('Cluster not running');
  });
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
    expect(await reader.run('redis-cli INCR old')).toContain('READONLY');
    await reader.waitFor('redis-cli -p 7000 INFO replication', 'state=online');
    await reader.run('redis-cli -p 7000 FAILOVER');
    await reader.waitFor('redis-cli INFO replication', 'role:master');
    expect(await reader.run('redis-cli INCR old')).toContain('3');
    expect(await reader.run('redis-cli -p 7000 INFO stats')).toContain('sync_full:0');

    await reader.waitFor('redis-cli INFO replication', 'state=online');
    await reader.run('redis-cli FAILOVER');
    await reader.waitFor('redis-cli -p 7000 INFO replication', 'role:master');
    await reader.run('redis-cli -p 7000 SADDEX members EX 100 MEMBERS 1 one');
    await until('the old server is refused at a command that it lacks', () => redis.log.includes('cannot apply'));
    expect(await reader.run('redis-cli INFO replication')).toContain('master_link_status:down');
    await redis.kill();
  });

  test.runIf(hasTlsTools)('tls.md: certificates, a server, a renewal, a user by certificate, and a group', async () => {
    await using reader = await Reader.withPorts([7000, 3]);
    const [certificates, config, start, renew, user, group] = blocksOf('docs/tls.md');
    const served = (): Promise<string> => reader.run('openssl s_client -connect 127.0.0.1:6379 < /dev/null | openssl x509');
    reader.write('/etc/tessera/tls.conf', config!.text);
    await reader.follow(certificates!);
    await reader.follow(start!);
    const first = await served();
    await reader.run(/^openssl .*server\.crt$/m.exec(certificates!.text)![0]);
    await reader.follow(renew!);
    expect(await served()).not.toBe(first);
    await reader.follow(user!);
    if (isLong) await reader.follow(group!);
  });

  test('forwarding.md: a client without cluster support', async () => {
    await using reader = await Reader.withPorts([7000, 3]);
    await reader.follow(blocksOf('docs/forwarding.md')[0]!);
    expect(await reader.run('redis-cli -p 7002 GET a')).toBe('"1"\n');
  });

  test.runIf(isLong && hasTlsTools)('cluster.md: a cluster on several hosts', { timeout: 600_000 }, async () => {
    await using reader = await Reader.withPorts([6379, 2]);
    const [config, start, look, grow, shrink] = blocksOf('docs/cluster.md', 'A cluster on several hosts');
    const backUp = blocksOf('docs/backups.md', 'Single files').find(({ text }) => text.includes('cluster backup'));
    await makeCertificates(reader);
    reader.write('/etc/tessera/password', 'PASSWORD\n');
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
    await reader.follow({ ...backUp!, text: backUp!.text.replace('cluster backup', 'cluster backup $TLS') });
    expect(await reader.run('redis-cli -h 10.0.1.1 GET greeting')).toBe('"hello"\n');
    await reader.stopOn('10.0.1.1');

    // The plan is enough here, since test/fleet/first-day.test.ts carries out a restart.
    expect(await reader.run('tessera cluster restart 10.0.0.1:6379 --dry-run $TLS')).toContain('Plan:');
    expect(await reader.run('redis-cli $TLS -c -h 10.0.0.2 GET greeting')).toContain('"hello"');
  });
});
