/** TCP fast open, in a network of the test's own, where the system can be told to allow it. Skipped where there are no rights to make one. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { atExit } from '../../support/at-exit.ts';
import { Server } from '../../support/server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const network = `tessera-${process.pid}`;
const port = 7000;
const launcher = new URL('../../../src/launch.sh', import.meta.url).pathname;
const clientFile = new URL('fast-open-client.ts', import.meta.url).pathname;

function run(...words: string[]): string {
  return execFileSync(words[0]!, words.slice(1), { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
}

function inside(...words: string[]): string {
  return run('ip', 'netns', 'exec', network, ...words);
}

function makeNetwork(): boolean {
  try {
    run('ip', 'netns', 'add', network);
  } catch {
    return false;
  }
  atExit(() => run('ip', 'netns', 'delete', network));
  return true;
}

const hasNetwork = process.platform === 'linux' && makeNetwork();

async function start(): Promise<Server> {
  const dir = makeTempDir('fast-open');
  const args = ['netns', 'exec', network, 'sh', launcher, '--bind', '127.0.0.1', '--port', `${port}`, '--dir', dir, '--save', '', '--tcp-fast-open', 'yes'];
  return await new Server({ command: 'ip', args, dir, address: { host: '127.0.0.1', port } }).ready();
}

/** Returns how many connections have come with data in their first packet. */
function fastCount(): number {
  const [names = '', values = ''] = inside('cat', '/proc/net/netstat').split('\n').filter((line) => line.startsWith('TcpExt:'));
  return Number(values.split(' ')[names.split(' ').indexOf('TCPFastOpenPassive')]);
}

test.runIf(hasNetwork)('a client that was here before is answered a round trip earlier, and INFO tells whether the system allows it', async () => {
  inside('ip', 'link', 'set', 'lo', 'up');
  inside('sh', '-c', 'echo 1 > /proc/sys/net/ipv4/tcp_fastopen');
  const refused = await start();
  expect(inside(process.execPath, clientFile, `${port}`, 'INFO server')).toContain('\r\ntcp_fast_open:unavailable\r\n');
  expect(refused.log).toContain('net.ipv4.tcp_fastopen has to be 2 or 3');
  await refused.stop();

  inside('sh', '-c', 'echo 3 > /proc/sys/net/ipv4/tcp_fastopen');
  const server = await start();
  expect(inside(process.execPath, clientFile, `${port}`, 'PING')).toBe('+PONG\r\n');
  const before = fastCount();
  expect(inside(process.execPath, clientFile, `${port}`, 'INFO server')).toContain('\r\ntcp_fast_open:on\r\n');
  expect(fastCount()).toBe(before + 1);
  await server.stop();
});
