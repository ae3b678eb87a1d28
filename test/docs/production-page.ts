/** The examples of docs/production.md, and the group that they set up. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../deploy/tools.ts';
import { blocksOf, type Reader, rowsOf } from './reader.ts';

const [secrets, config, , , check, balancer, prometheus] = blocksOf('docs/production.md');
const application = snippetWithOptions('ioredis', 'new Redis({');
const python = snippetWithOptions('redis-py', 'login = dict(');

export const page = { check, balancer, application, python, prometheus };
export const hosts = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
export const withBucket = (text: string, words: string): string => text.replaceAll('s3://BUCKET/shop', words);
export const deployed = (path: string): string => readFileSync(join(root, 'deploy', path), 'utf8');

/** Follows the first three steps. */
export async function setUp(reader: Reader, bucket: string): Promise<void> {
  await reader.follow(secrets!);
  const certificates = blocksOf('docs/tls.md', 'Make certificates')[0]!.text.trimEnd().split('\n');
  await reader.follow({ language: 'sh', text: certificates.slice(1, -1).join('\n') });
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

/** Returns a library's snippet from group-clients.md, with the page's hosts, and with its options behind `opening`. */
function snippetWithOptions(library: string, opening: string): string {
  const [, , options] = rowsOf('docs/production.md', 'library').find(([name]) => name!.startsWith(`[${library}]`))!;
  return blocksOf('docs/group-clients.md', library)[0]!
    .text.replaceAll(/'([abc])'/g, (_, letter: string) => `'10.0.0.${'abc'.indexOf(letter) + 1}'`)
    .replace(opening, `${opening}${options!.replaceAll('`', '')}, `);
}
