/** Job queues run as the user of docs/production.md, through its load balancer. Each prints the result of one job. */
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { has } from '../deploy/tools.ts';
import { atExit } from '../support/at-exit.ts';
import { hosts, page, setUp } from './production-page.ts';
import { hasTlsTools, Reader } from './reader.ts';

/** Debian's packages are for its own Python. */
const python = process.env['TEST_PYTHON'] ?? '/usr/bin/python3';
const hasModule = (name: string): boolean => spawnSync(python, ['-c', `import ${name}`]).status === 0;

const rqProgram = `
import os, redis, rq
connection = redis.from_url(os.environ['URL'] + '?ssl_ca_certs=files/ca.crt')
job = rq.Queue(connection=connection).enqueue('math.factorial', 4)
rq.Worker(['default'], connection=connection).work(burst=True)
print('result', job.latest_result().return_value)
`;

const celeryProgram = `
import os, celery
from celery.contrib.testing.worker import start_worker
url = os.environ['URL'] + '?ssl_cert_reqs=required&ssl_ca_certs=files/ca.crt'
app = celery.Celery('shop', broker=url, backend=url)
@app.task(name='double')
def double(number): return 2 * number
with start_worker(app, perform_ping_check=False):
    print('result', double.delay(12).get(), file=open(1, 'w', closefd=False), flush=True)
`;

const sidekiqProgram = `
Sidekiq.configure_server do |config|
  config.redis = { url: ENV['URL'], ssl_params: { ca_file: 'files/ca.crt' } }
  config.on(:startup) { Double.perform_async(12) }
end
class Double
  include Sidekiq::Worker
  def perform(number)
    puts "result #{2 * number}"
    Process.kill('TERM', Process.pid)
  end
end
`;

const libraries = [
  { name: 'RQ', isThere: hasModule('rq'), command: python, file: '/etc/job.py', program: rqProgram },
  { name: 'Celery', isThere: hasModule('celery'), command: python, file: '/etc/job.py', program: celeryProgram },
  { name: 'Sidekiq', isThere: has('sidekiq'), command: 'sidekiq -r', file: '/etc/job.rb', program: sidekiqProgram },
];

describe.runIf(hasTlsTools && has('haproxy'))('through HAProxy', () => {
  const endings = new AsyncDisposableStack();
  const operator = 'REDISCLI_AUTH=$(cat files/password) redis-cli --tls --cacert files/ca.crt -p 6379';
  const url = 'rediss://app:$(cat files/app-password)@127.0.0.1:6379/0';
  /** Stands for the balancer's port on a second host of the application. */
  const secondPort = 6380;
  let reader: Reader;

  beforeAll(async () => {
    reader = endings.use(await Reader.withPorts([8080, 1], [secondPort, 1]));
    await setUp(reader, 'file:///var/archive');
    await startBalancer(6379);
  });

  afterAll(() => endings.disposeAsync());

  async function startBalancer(port: number): Promise<ChildProcess> {
    const path = `/etc/haproxy/${port}.cfg`;
    reader.write(path, page.balancer!.text.replace('127.0.0.1:6379', `127.0.0.1:${port}`));
    const balancer = spawn('haproxy', ['-db', '-f', reader.here(path)], { stdio: 'ignore' });
    atExit(() => balancer.kill('SIGKILL'));
    endings.defer(() => void balancer.kill('SIGKILL'));
    await reader.waitFor(`${operator} -h 127.0.0.1 -p ${port} SET greeting hello`, 'OK');
    return balancer;
  }

  async function expectNoDenials(): Promise<void> {
    for (const host of hosts) expect(await reader.run(`${operator} -h ${host} ACL LOG`)).toBe('\n');
  }

  async function connect(port = 6379): Promise<Redis> {
    const [ca, password] = [await reader.run('cat files/ca.crt'), await reader.run('cat files/app-password')];
    const login = { username: 'app', password: password.trim(), tls: { ca }, maxRetriesPerRequest: null };
    const redis = new Redis(reader.here(`rediss://127.0.0.1:${port}`), login).on('error', () => {});
    endings.defer(() => redis.disconnect());
    return redis;
  }

  test('the members have started one after the other without a warning, but for the absence of systemd', () => {
    expect(reader.log).toContain('Waiting for the member');
    expect(reader.log.split('\n').filter((line) => /"level":[4-6]0/.test(line) && !/systemd/.test(line))).toEqual([]);
  });

  for (const { name, isThere, command, file, program } of libraries) {
    test.runIf(isThere)(`${name} does a job`, async () => {
      reader.write(file, program);
      expect(await reader.run(`URL=${url} ${command} ${file}`)).toContain('result 24');
      await expectNoDenials();
    });
  }

  test('BullMQ does a job', async () => {
    const connection = await connect();
    const queue = new Queue('shop', { connection });
    const worker = new Worker('shop', async ({ data }) => 2 * data.number, { connection });
    const completion = once(worker, 'completed');
    await queue.add('double', { number: 12 });
    expect((await completion)[1]).toBe(24);
    await Promise.all([worker.close(), queue.close()]);
    await expectNoDenials();
  });

  test.runIf(hasModule('redis'))("the page's redis-py finds the primary without a balancer", async () => {
    const program = `password = open('app-password').read().strip()\n${page.python}print(redis.get('greeting'))`;
    reader.write('/etc/job.py', program);
    expect(await reader.run(`cd files; ${python} /etc/job.py`)).toContain('hello');
    await expectNoDenials();
  });

  test('a host of the application is lost with its balancer, and the other host notices nothing', async () => {
    const balancer = await startBalancer(secondPort);
    const [lost, other] = [await connect(secondPort), await connect()];
    const id = await other.client('ID');
    await lost.set('order', 'paid');
    balancer.kill('SIGKILL');
    await new Promise((resolve) => lost.on('close', resolve));
    lost.disconnect();
    expect([await other.get('order'), await other.client('ID')]).toEqual(['paid', id]);
  });

  test('a client that does not read is closed, whichever member it has', async () => {
    const [ca, password] = [await reader.run('cat files/ca.crt'), await reader.run('cat files/app-password')];
    const other = await connect();
    await other.set('large', Buffer.alloc(2 ** 20));
    for (const host of hosts) {
      const socket = connectTls({ host: reader.here(host), port: Number(reader.here('6379')), ca });
      endings.defer(() => void socket.destroy());
      socket.on('error', () => {}).pause();
      socket.write(`AUTH app ${password.trim()}\r\n${'GET large\r\n'.repeat(2000)}`);
      await reader.waitFor(`${operator} -h ${host} INFO stats`, 'client_output_buffer_limit_disconnections:1');
    }
    expect(await other.get('greeting')).toBe('hello');
  });

  test('the clients of a member that is lost go on at the others', async () => {
    const clients = await Promise.all(hosts.map(() => connect()));
    const greetings = (): Promise<unknown[]> => Promise.all(clients.map((client) => client.get('greeting')));
    await greetings();
    const roles = await Promise.all(hosts.map((host) => reader.run(`${operator} -h ${host} ROLE`)));
    const reconnection = Promise.race(clients.map((client) => new Promise((resolve) => client.on('close', resolve))));
    await reader.stopOn(hosts[roles.findIndex((role) => role.startsWith('slave'))]!);
    await reconnection;
    expect(await greetings()).toEqual(['hello', 'hello', 'hello']);
  });
});
