/**
 * docs/production.md works as it stands, with loopback addresses as its hosts, and MinIO or a directory as its bucket.
 * Its step for root is not run: the test copies the files, and starts the command line of the systemd unit.
 */
import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { hasS3, makeBucket, testKeys } from '../archive/buckets.ts';
import { has } from '../deploy/tools.ts';
import { deployed, hosts, page, setUp, startMembers, withBucket } from './production-page.ts';
import { evaluate, hasTlsTools, Reader } from './reader.ts';

const { check, application, prometheus } = page;

test.runIf(hasTlsTools && has('curl'))(
  'the group serves, is monitored, and survives the loss of all disks',
  async () => {
    await using reader = await Reader.withPorts([8080, 1]);
    const bucket = hasS3 ? (await makeBucket()).words.join(' ') : 'file:///var/archive';
    await setUp(reader, bucket);

    const keys = Object.entries(testKeys).map(([name, value]) => `$ export ${name}=${value}\n`);
    await reader.follow({ ...check!, text: keys.join('') + withBucket(check!.text, bucket) });
    await useApplication(reader);
    await scrape(reader);
    expect(await reader.run('unset REDISCLI_AUTH\nredis-cli -h 10.0.0.1 $TLS PING')).toContain('NOAUTH');

    await reader.waitFor(`tessera archive history ${bucket} greeting --archive-key-file files/archive.key`, 'SET');
    await Promise.all(hosts.map((host) => reader.stopOn(host)));
    await startMembers(reader, 'second');
    await reader.waitFor('redis-cli -h 10.0.0.1 $TLS GET greeting', '"hello"');
    await useApplication(reader);
  },
);

async function useApplication(reader: Reader): Promise<void> {
  const [ca, password] = [await reader.run('cat files/ca.crt'), (await reader.run('cat files/app-password')).trim()];
  const redis: Redis = await evaluate(`${reader.here(application)} return redis;`, { Redis, ca, password });
  try {
    expect(await redis.get('greeting')).toBe('hello');
    expect(await redis.set('order', 'paid')).toBe('OK');
    await expect(redis.flushall()).rejects.toThrow('NOPERM');
  } finally {
    redis.disconnect();
  }
}

/** Asks each target as Prometheus would. An alert whose metric is missing would never fire. */
async function scrape(reader: Reader): Promise<void> {
  const { text } = prometheus!;
  const setting = (name: string): string => new RegExp(`${name}: ([\\w.-]+)`).exec(text)![1]!;
  const login = `--cacert ${setting('ca_file')} --user ${setting('username')}:$(cat ${setting('password_file')})`;
  const urls = text.match(/[\d.]+:8080/g)!.map((target) => `${setting('scheme')}://${target}/metrics`);
  const metrics = await reader.run(
    `cd files; curl --silent --show-error --fail --fail-early ${login} ${urls.join(' ')}`,
  );
  const alerts = deployed('monitoring/alerts.yml');
  // A healthy node has no series of health_problem.
  const needed = alerts.match(/\b(redis|tessera)_\w+/g)!.filter((name) => !/cluster|cold_keys|_problem/.test(name));
  expect(needed.filter((name) => !metrics.includes(`\n${name}`))).toEqual([]);
  if (!has('promtool')) return;
  reader.write('/etc/tessera/prometheus.yml', text);
  reader.write('/etc/tessera/alerts.yml', alerts);
  expect(await reader.run('promtool check config /etc/tessera/prometheus.yml')).toContain('rules found');
}
