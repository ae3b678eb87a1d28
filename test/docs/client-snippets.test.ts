/** The snippets of docs/group-clients.md write to a group before and after its primary is killed or hangs. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { connect, createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { atExit } from '../support/at-exit.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { blocksOf, Reader } from './reader.ts';

interface Library {
  readonly name: string;
  /** The interpreter, with the option that takes a program's text. */
  readonly command: readonly [string, ...string[]];
  /** A program that fails if the library is not installed. */
  readonly probe: string;
  /** Returns a program that sets `key` to the value of the key `phase`, until that is `after`. */
  readonly program: (snippet: string, key: string) => string;
}

const root = join(import.meta.dirname, '../..');
/** `.ci/install` puts valkey-glide next to a directory of the PATH. */
const paths = [root, ...process.env['PATH']!.split(delimiter)];

function inNode(name: string, module: string, imported: string): Library {
  let path = module;
  try {
    path = createRequire(import.meta.url).resolve(module, { paths });
  } catch {
    // The probe will fail.
  }
  const probe = `const { ${imported} } = require('${path}');`;
  const program = (snippet: string, key: string): string => `${probe} const password = 'PASSWORD';
    (async () => {
      ${snippet}
      for (let phase; phase !== 'after'; await new Promise((resolve) => setTimeout(resolve, 100))) {
        try { const read = await redis.get('phase'); await redis.set('${key}', read); phase = read; } catch {}
      }
      process.exit();
    })();`;
  return { name, command: [process.execPath, '-e'], probe, program };
}

const redisPy: Library = {
  name: 'redis-py',
  command: [process.env['TEST_PYTHON'] ?? '/usr/bin/python3', '-c'],
  probe: 'import redis',
  program: (
    snippet,
    key,
  ) => `import time\nfrom redis import ConnectionError, TimeoutError\npassword = 'PASSWORD'\n${snippet}
while True:
    try:
        phase = redis.get('phase')
        redis.set('${key}', phase)
        if phase == b'after': break
    except (ConnectionError, TimeoutError): pass
    time.sleep(0.1)`,
};

const redisRb: Library = {
  name: 'redis-rb',
  command: ['ruby', '-e'],
  probe: 'require "redis"',
  program: (snippet, key) => `require 'redis'; password = 'PASSWORD'\n${snippet}
    loop do
      sleep 0.1
      redis.set('${key}', phase = redis.get('phase'))
      break if phase == 'after'
    rescue Redis::BaseConnectionError
    end`,
};

const phpredis: Library = {
  name: 'phpredis',
  command: ['php', '-r'],
  probe: 'new Redis();',
  program: (snippet, key) => `$password = 'PASSWORD';
    for (;; usleep(100000)) {
      try {
        ${snippet}
        if ($redis->set('${key}', $phase = $redis->get('phase')) && $phase === 'after') break;
      } catch (RedisException $error) {}
    }`,
};

const isInstalled = ({ command: [interpreter, option], probe }: Library): boolean =>
  spawnSync(interpreter, [option!, probe]).status === 0;

const javaScript = [inNode('ioredis', 'ioredis', 'Redis'), inNode('node-redis', '@redis/client', 'createSentinel')];

describe.runIf(hasRedis()).each([
  { presents: 'no', fault: 'dies', libraries: [...javaScript, redisPy, redisRb, phpredis] },
  { presents: 'no', fault: 'hangs', libraries: [...javaScript, redisPy] },
  { presents: 'yes', fault: 'dies', libraries: [inNode('valkey-glide', '@valkey/valkey-glide', 'GlideClient')] },
])('with group-present-as-primary $presents, and a primary that $fault', ({ presents, fault, libraries }) => {
  const endings = new AsyncDisposableStack();
  const witness = 'redis-cli -h 10.0.0.3 -a PASSWORD --no-auth-warning';
  const installed = libraries.filter(isInstalled);
  let reader: Reader;

  /** Stands in for the load balancer, and sends every client to the witness. */
  async function startBalancer(): Promise<void> {
    const address = { host: reader.here('10.0.0.3'), port: Number(reader.here('6379')) };
    const balancer = createServer((client) => {
      const member = connect(address).on('error', () => client.destroy());
      client.on('error', () => member.destroy());
      client.pipe(member).pipe(client);
    });
    await once(balancer.listen(address.port, '127.0.0.1'), 'listening');
    endings.defer(() => void balancer.close());
  }

  function start({ name, command: [interpreter, option], program }: Library): void {
    const snippet = reader.here(blocksOf('docs/group-clients.md', name)[0]!.text);
    const child = spawn(interpreter, [option!, program(snippet, name)], { stdio: 'ignore' });
    atExit(() => child.kill('SIGKILL'));
    endings.defer(() => void child.kill('SIGKILL'));
  }

  async function freeze(host: string): Promise<void> {
    const info = await reader.run(`redis-cli -h ${host} -a PASSWORD --no-auth-warning INFO server`);
    const pid = Number(/process_id:(\d+)/.exec(info)![1]);
    process.kill(pid, 'SIGSTOP');
    endings.defer(() => void process.kill(pid, 'SIGKILL'));
  }

  beforeAll(async () => {
    if (installed.length === 0) return;
    reader = endings.use(await Reader.withPorts());
    const [member, voter] = blocksOf('docs/high-availability.md')[0]!.text.replaceAll(/ +#.*/g, '').split('\n');
    for (const [at, command] of [member, member, voter].entries()) {
      await reader.run(`${command} --group-present-as-primary ${presents}`, `10.0.0.${at + 1}`);
    }
    await reader.waitFor(`${witness} SET phase before`, 'OK');
    await startBalancer();
    installed.forEach(start);
    for (const { name } of installed) await reader.waitFor(`${witness} GET ${name}`, 'before');
    await reader.waitFor('tessera group status c:6379 --pass PASSWORD', '2 of 2 copies in sync');
    const primary = await reader.run(`${witness} SENTINEL GET-MASTER-ADDR-BY-NAME mymaster`);
    const host = /127[\d.]+/.exec(primary)![0];
    await (fault === 'dies' ? reader.stopOn(host) : freeze(host));
    await reader.waitFor(`${witness} SET phase after`, 'OK');
  });

  afterAll(() => endings.disposeAsync());

  test.for(libraries)('$name writes to the new primary', async (library, { skip }) => {
    if (!installed.includes(library)) skip('the library is not installed');
    await expect(reader.waitFor(`${witness} GET ${library.name}`, 'after')).resolves.toBeUndefined();
  });
});
