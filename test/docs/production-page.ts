/** The examples of docs/production.md, and the group that they set up. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../deploy/tools.ts';
import { blocksOf, type Reader } from './reader.ts';

const [secrets, config, , , check, balancer, application, python, prometheus] = blocksOf('docs/production.md');

export const page = { check, balancer, application, python, prometheus };
export const hosts = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
export const withBucket = (text: string, words: string): string => text.replaceAll('s3://BUCKET/shop', words);
export const deployed = (path: string): string => readFileSync(join(root, 'deploy', path), 'utf8');

/** Follows the first three steps. */
export async function setUp(reader: Reader, bucket: string): Promise<void> {
  await reader.follow(secrets!);
  reader.write('/etc/tessera/tessera.conf', withBucket(config!.text, bucket.replace(' --', '\n')));
  await reader.run('cp files/* /etc/tessera/');
  await startMembers(reader, 'first');
}

export async function startMembers(reader: Reader, disk: string): Promise<void> {
  const command = /^ExecStart=\/usr\/local\/bin\/(.*)/m.exec(deployed('systemd/tessera.service'))![1];
  for (const host of hosts) {
    const dir = `/var/${disk}/${host}`;
    await reader.run(`mkdir -p /var/lib/tessera ${dir}; ${command} --dir ${dir} --group-timeout 3600000`, host);
  }
}
