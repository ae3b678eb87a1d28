/** The system calls and wake-ups that requests cost a real server. A thread wakes a door by a write to its eventfd. */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { longOnly } from '../../support/long-run.ts';
import { connect, type StartOptions, startTessera } from '../../support/start-server.ts';
import { threadsOf } from '../../support/thread-ids.ts';
import { until } from '../../support/until.ts';

const repeats = 400;

async function start(options: StartOptions) {
  const config = { 'io-threads': '2', 'io-threads-always-active': 'no', 'socket-driver': 'auto', ...options.config };
  const server = await startTessera({ ...options, config });
  onTestFinished(() => server.kill());
  const client = await connect(server);
  const door = threadsOf(server).get('door-1')!;
  const read = (thread: unknown, file: string, field: string): number =>
    Number(
      readFileSync(`/proc/${server.pid}/task/${thread}/${file}`, 'latin1').split(`\n${field}:`)[1]!.split('\n')[0],
    );
  const counts = (): number[] => [
    read(door, 'io', 'syscw'),
    read(door, 'status', 'voluntary_ctxt_switches'),
    read(server.pid, 'status', 'voluntary_ctxt_switches'),
  ];
  /** The figures are rounded, which leaves the threads' timers out. */
  const costOf = async (step: (i: number) => Promise<unknown>) => {
    const before = counts();
    for (let i = 0; i < repeats; i++) await step(i);
    const [doorWrites, doorSleeps, mainSleeps] = counts().map((count, i) => Math.round((count - before[i]!) / repeats));
    return { doorWrites, doorSleeps, mainSleeps };
  };
  const info = async (): Promise<string> => String(await client.call('INFO'));
  return { server, client, costOf, info };
}

describe.runIf(linuxFfi() !== undefined && existsSync('/proc/self/io'))('a door', () => {
  it.each([1, ...longOnly(64)])('wakes no thread for a lone request, with %i shards', async (shards) => {
    const { client, costOf } = await start({ shards, config: { appendonly: 'yes', appendfsync: 'no' } });
    const alone = { doorSleeps: expect.toBeOneOf([0, 1]), mainSleeps: 0 };
    expect(await costOf((i) => client.call('SET', i, 'v'))).toEqual({ ...alone, doorWrites: 1 });
    expect(await costOf((i) => client.call('GET', i))).toEqual({ ...alone, doorWrites: 0 });
  });

  it('wakes no thread for an entry of the slow log, which keeps its order and its names', async () => {
    const config = { 'slowlog-log-slower-than': '0', 'slowlog-max-len': '1000' };
    const { server, client, costOf } = await start({ shards: 2, config });
    const sender = await connect(server);
    // A worker executes JSON.DEBUG.
    const sent = Array.from({ length: repeats }, (_, i) =>
      i % 150 === 7 ? ['JSON.DEBUG', 'MEMORY', `key${i}`] : ['GET', `key\n${i}*`],
    );
    await sender.call('CLIENT', 'SETNAME', 'sender');
    expect(await costOf((i) => sender.call(...sent[i]!))).toMatchObject({ doorWrites: 0, mainSleeps: 0 });
    await sender.call('CLIENT', 'SETNAME', 'renamed');
    const entries = ((await client.call('SLOWLOG', 'GET', repeats + 1)) as unknown[][]).slice(1).toReversed();
    expect(entries.map((entry) => entry[3])).toEqual(sent);
    expect(entries.at(-1)![5]).toBe('sender');
  });

  it.each([['auto', true], ...longOnly<[string, boolean]>(['auto', false], ['epoll', false], ['epoll', true])])(
    "leaves a replica's socket to the main thread: driver %s, TLS %s",
    async (driver, isTls) => {
      const config = { 'socket-driver': driver, 'repl-diskless-sync-delay': '0' };
      const { server, client, costOf, info } = await start({ shards: 2, tls: true, config });
      for (const closer of ['replica', 'primary']) {
        const link = await connect(server, isTls ? 'tls' : 'tcp');
        // The answer is not read as RESP, since keepalive newlines may come before it.
        link.write('PSYNC ? -1\r\n');
        await until('the replica is online', async () => (await info()).includes('state=online'));
        const cost = await costOf(async (i) => {
          link.write(`REPLCONF ACK ${i + 1}\r\n`);
          await delay(1);
        });
        expect(cost).toMatchObject({ doorWrites: 0, doorSleeps: 0 });
        await until('all is acknowledged', async () => (await info()).includes(`,offset=${repeats},`));
        if (closer === 'replica') link.close();
        else await client.call('CLIENT', 'KILL', 'TYPE', 'replica');
        await until('the link is closed', () => link.closed);
        await until('the link is forgotten', async () =>
          /connected_clients:1\r.*connected_slaves:0/s.test(await info()),
        );
      }
    },
  );
});
