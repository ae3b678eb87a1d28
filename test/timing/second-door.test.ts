/**
 * Real load starts a second door, and quiet parks it, by the server's own rule and sensors.
 *
 * The rule wants three quarters of a core idle. On a host with two, the first door takes one, so the clients have to
 * make do with next to nothing: a few send deep pipelines, and read two replies for each. These are mostly of TIME,
 * which needs no shard, and so no worker that would take that core.
 */
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { encodeCommand, type RespClient } from '../support/resp-client.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { threadsOf } from '../support/thread-ids.ts';
import { until } from '../support/until.ts';

const clientCount = 4;
/** A pipeline stays below the 64 KB of input that would keep its client from moving. */
const depth = 2000;
/** The rule takes about a second to start a door, and 15 to park it. */
const [watchedMs, changeMsMax] = [3000, 60_000];

const hasSecondCore = process.platform === 'linux' && availableParallelism() >= 2;

/** What else happens on the host while the load is heavy. Each returns how to end it. */
const hosts: Record<string, (pid: number) => () => void> = {
  'a quiet host': () => () => {},
  'a host full of niced programs': () => {
    const loop = ['-n', '19', 'sh', '-c', 'while :; do :; done'];
    const programs = Array.from({ length: availableParallelism() }, () => spawn('nice', loop));
    return () => programs.forEach((program) => program.kill('SIGKILL'));
  },
  // Like a hypervisor, this takes time that counts neither as CPU time nor as sleep.
  'a host that steals a third of the time': (pid) => {
    let ticks = 0;
    const timer = setInterval(() => process.kill(pid, ticks++ % 3 === 0 ? 'SIGSTOP' : 'SIGCONT'), 10);
    return () => {
      clearInterval(timer);
      if (isAlive(pid)) process.kill(pid, 'SIGCONT');
    };
  },
};

test.runIf(hasSecondCore).each(Object.keys(hosts))(
  'on %s load starts a second door, and quiet parks it',
  async (host) => {
    const server = await startTessera({
      asOperatorsDo: true,
      config: { 'io-threads': '2', 'io-threads-always-active': 'no', 'enable-debug-command': 'no', rehearsal: 'yes' },
    });
    const admin = await connect(server);
    const info = async (): Promise<string> => String(await admin.call('INFO', 'shards'));
    const infoShows = (what: string, pattern: RegExp): Promise<void> =>
      expect.poll(info, { message: what, interval: 250, timeout: changeMsMax }).toMatch(pattern);
    const clients = await Array.fromAsync(
      { length: clientCount },
      async (_, i) => new Counter(await connect(server), i),
    );
    const ends = Promise.all(clients.map((client) => client.run()));
    const play = async (): Promise<void> => {
      await delay(watchedMs);
      expect(threadsOf(server).has('door-2'), 'a light load starts no door').toBe(false);

      const calmHost = hosts[host]!(server.pid);
      onTestFinished(calmHost);
      for (const client of clients) client.pace = 'heavy';
      await infoShows('the second door is busy', /^sockets1:clients=[1-9],busy_percent=([3-9]\d|100),.*running=1/m);
      expect(await info()).toMatch(/^running_doors:2\r\n.*\r\nmoved_clients:[1-9]/m);
      const thread = threadsOf(server).get('door-2') ?? 'a thread';

      calmHost();
      for (const client of clients) client.pace = 'light';
      await infoShows('the second door is parked', /^sockets1:clients=0,.*running=0/m);
      expect(await info()).toMatch(new RegExp(`^sockets0:clients=${clientCount + 1},[^]*^running_doors:1\r`, 'm'));
      expect(threadsOf(server).get('door-2'), 'a parked door keeps its thread').toBe(thread);
      const counts = clients.map(({ count }) => count);
      await until('all clients are still served', () => clients.every(({ count }, i) => count > counts[i]!));
    };
    const stop = (): void => clients.forEach((client) => (client.pace = 'stopped'));
    await Promise.all([ends, play().finally(stop)]);
    await server.stop();
  },
);

/** A client that counts its pipelines in a key, so that one which a move loses or repeats shows in the replies. */
class Counter {
  pace: 'light' | 'heavy' | 'stopped' = 'light';
  count = 0;
  readonly #client: RespClient;
  readonly #increment: Buffer;
  readonly #pipeline: Buffer;

  constructor(client: RespClient, index: number) {
    this.#client = client;
    this.#increment = encodeCommand(['INCR', `count:${index}`]);
    // To parse a reply would cost the client more than its command costs the server.
    this.#pipeline = Buffer.concat([
      encodeCommand(['CLIENT', 'REPLY', 'OFF']),
      ...Array<Buffer>(depth).fill(encodeCommand(['TIME'])),
      encodeCommand(['CLIENT', 'REPLY', 'ON']),
      this.#increment,
    ]);
  }

  async run(): Promise<void> {
    while (this.pace !== 'stopped') {
      const isHeavy = this.pace === 'heavy';
      this.#client.write(isHeavy ? this.#pipeline : this.#increment);
      if (isHeavy) await this.#expectReply('+OK\r\n');
      await this.#expectReply(`:${++this.count}\r\n`);
      if (!isHeavy) await delay(50);
    }
  }

  async #expectReply(wanted: string): Promise<void> {
    const reply = String(await this.#client.readReply());
    if (reply !== wanted) throw new Error(`the reply is ${reply}, and not ${wanted}`);
  }
}
