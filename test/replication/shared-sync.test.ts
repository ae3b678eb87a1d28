/** Replicas that need all of the data at the same time get one snapshot; here they are connections that read what they are sent. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const keyCount = 2000;
const value = 'x'.repeat(1000);
const longDelay = '3600';
/** The time that a sync may take to begin at once on a busy machine. It is less than repl-ping-replica-period. */
const atOnceMs = 5000;

let server: Server;
let client: RespClient;
const replicas: Replica[] = [];

class Replica {
  readonly client: RespClient;
  received = Buffer.alloc(0);

  constructor(connected: RespClient) {
    this.client = connected;
    connected.socket.on('data', (bytes: Buffer) => { this.received = Buffer.concat([this.received, bytes]); });
    replicas.push(this);
  }

  /** Connects a replica that asks for all of the data. */
  static async connect(...capabilities: readonly string[]): Promise<Replica> {
    const connected = await connect(server, 'tcp', waitMs);
    for (const name of capabilities) await connected.call('REPLCONF', 'capa', name);
    const replica = new Replica(connected);
    connected.write('PSYNC ? -1\r\n');
    return replica;
  }

  get hasBegun(): boolean {
    return this.received.includes('FULLRESYNC');
  }

  /** Waits for the data set, and returns its place in the stream and its file. */
  async dataSet(): Promise<{ offset: number; file: string }> {
    const pattern = /FULLRESYNC [\da-f]{40} (\d+)\r\n\n*\$(?:EOF:(.{40})|(\d+))\r\n/;
    return await until('the data set is there', () => {
      const text = this.received.toString('latin1');
      const match = pattern.exec(text);
      if (match === null) return undefined;
      const start = match.index + match[0].length;
      const end = match[2] === undefined ? start + Number(match[3]) : text.indexOf(match[2], start);
      return end < start || text.length < end ? undefined : { offset: Number(match[1]), file: text.slice(start, end) };
    }, waitMs);
  }
}

beforeAll(async () => {
  server = await startTessera({ shards: 2, readyTimeoutMs: waitMs, config: { 'repl-diskless-sync-delay': longDelay, rdbcompression: 'no' } });
  client = await connect(server, 'tcp', waitMs);
  await client.pipeline(Array.from({ length: keyCount }, (_, i) => ['SET', `key:${i}`, value]));
}, timeoutMs);

afterAll(async () => {
  client.close();
  await server.kill();
});

afterEach(async () => {
  for (const replica of replicas.splice(0)) replica.client.close();
  await until('they are gone', async () => String(await client.call('INFO', 'replication')).includes('connected_slaves:0'), waitMs);
});

async function wait(...words: readonly string[]): Promise<void> {
  expect(await client.call('CONFIG', 'SET', ...words)).toBe('OK');
}

async function hasPlainValue(capability: string): Promise<boolean> {
  const [one] = await Promise.all([Replica.connect('eof', 'uncompressed'), Replica.connect('eof', capability)]);
  return (await one.dataSet()).file.includes(value);
}

describe('replicas that need all of the data', () => {
  it('wait for each other until there are as many as are wanted, and get the same bytes', async () => {
    await wait('repl-diskless-sync-max-replicas', '3');
    const first = await Replica.connect('eof', 'psync2');
    const second = await Replica.connect('eof', 'psync2');
    // Replicas that wait are sent a sign of life every second.
    await until('it waits', () => first.received.includes('\n'), waitMs);
    expect([first, second].map(({ hasBegun }) => hasBegun)).toEqual([false, false]);
    const third = await Replica.connect('eof', 'psync2');
    const [one, ...others] = await Promise.all([first, second, third].map((replica) => replica.dataSet()));
    expect(one!.file.length).toBeGreaterThan(keyCount);
    for (const other of others) expect(other).toEqual(one);
  }, timeoutMs);

  it('do not lose it when one of them goes, and each has what follows', async () => {
    await wait('repl-diskless-sync-max-replicas', '2');
    const leaving = await Replica.connect('eof', 'psync2');
    const staying = await Replica.connect('eof', 'psync2');
    await until('it has begun', () => leaving.hasBegun, waitMs);
    leaving.client.close();
    const { offset } = await staying.dataSet();
    staying.received = Buffer.alloc(0);
    staying.client.write(`REPLCONF ACK ${offset}\r\n`);
    await until('it is online', async () => String(await client.call('INFO', 'replication')).includes('state=online'), waitMs);
    await client.call('SET', 'late', '1');
    // The command is sent on when the replica's answer comes, and not with the next sign of life.
    await until('what follows is there', () => staying.received.includes('late'), atOnceMs);
    expect(staying.received.toString()).toContain('SET\r\n$4\r\nlate');
  }, timeoutMs);

  it('get a file of the same moment where they have to know its length', async () => {
    await wait('repl-diskless-sync-max-replicas', '2');
    const [one, other] = await Promise.all([Replica.connect(), Replica.connect()].map(async (connecting) => (await connecting).dataSet()));
    expect(one!.file).toMatch(/^REDIS0010/);
    expect(other).toEqual(one);
  }, timeoutMs);

  it('get its beginning compressed, even if they take it uncompressed', async () => {
    await wait('repl-diskless-sync-max-replicas', '2', 'rdbcompression', 'yes');
    expect([await hasPlainValue('uncompressed'), await hasPlainValue('psync2')]).toEqual([false, false]);
    await wait('rdbcompression', 'no');
    expect(await hasPlainValue('psync2')).toBe(true);
  }, timeoutMs);

  it('wait for so many seconds at most', async () => {
    await wait('repl-diskless-sync-max-replicas', '0', 'repl-diskless-sync-delay', '1');
    const replica = await Replica.connect('eof', 'psync2');
    expect((await replica.dataSet()).file).toMatch(/^REDIS0010/);
    await wait('repl-diskless-sync-delay', longDelay);
  }, timeoutMs);
});
