/**
 * Types and options that came after redis-server 7.0, between a Tessera and the newer servers of this host: in full syncs, in the stream,
 * and after a link that broke, with each of the two as the primary.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { REFERENCE_VERSION, commandOf } from '../support/redis-binary.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startProgram, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const config = { 'repl-diskless-sync-delay': '0' };

interface Kind {
  readonly write: (name: string) => readonly Word[][];
  readonly read: (name: string) => readonly Word[][];
}

const fields: Kind = {
  write: (name) => [['HSET', name, 'a', 1, 'b', 2], ['HPEXPIREAT', name, 9_999_999_999_999, 'FIELDS', 1, 'a'], ['HSETEX', name, 'PXAT', 9_999_999_999_998, 'FIELDS', 1, 'c', 3]],
  read: (name) => [['HMGET', name, 'a', 'b', 'c'], ['HPEXPIRETIME', name, 'FIELDS', 3, 'a', 'b', 'c']],
};
const vectors: Kind = {
  write: (name) => [['VADD', name, 'VALUES', 3, 1, 2, 3, 'e', 'SETATTR', '{"a":1}'], ['VADD', name, 'VALUES', 3, 3, 2, 1, 'f'], ['VADD', name, 'VALUES', 3, 0, 2, 1, 'g'], ['VREM', name, 'g']],
  read: (name) => [['VCARD', name], ['VGETATTR', name, 'e'], ['VSIM', name, 'VALUES', 3, 1, 2, 2.5]],
};
const producers: Kind = {
  write: (name) => [['XADD', name, 'IDMP', 'p', 'i', '5-1', 'f', 'v'], ['XADD', name, '6-1', 'f', 'v'], ['XDELEX', name, 'IDS', 1, '6-1']],
  read: (name) => [['XRANGE', name, '-', '+'], ['XINFO', 'STREAM', name]],
};

describe.each([
  { program: 'redis-server 8.8', command: commandOf(REFERENCE_VERSION), kinds: { fields, vectors, producers } },
  { program: 'valkey-server 9.1', command: commandOf('9.1.2'), kinds: { fields } },
])('$program', ({ command, kinds }) => {
  const servers: Server[] = [];
  const clients: RespClient[] = [];
  const written: string[] = [];

  beforeAll(async () => {
    if (command === undefined) return;
    servers.push(await startTessera({ shards: 2, config, readyTimeoutMs: waitMs }), await startProgram(command, { config, readyTimeoutMs: waitMs }));
    for (const server of servers) clients.push(await connect(server, 'tcp', waitMs));
  }, timeoutMs);

  afterAll(async () => {
    for (const client of clients) client.close();
    for (const server of servers) await server.kill();
  });

  async function write(client: RespClient, part: string): Promise<void> {
    written.push(part);
    for (const [name, kind] of Object.entries(kinds)) await client.pipeline(kind.write(`${part} ${name}`));
  }

  async function dataOf(client: RespClient): Promise<string> {
    const questions = written.flatMap((part) => Object.entries(kinds).flatMap(([name, kind]) => kind.read(`${part} ${name}`)));
    return JSON.stringify(await client.pipeline(questions));
  }

  it.runIf(command !== undefined).each([['a replica', 0, 1], ['the primary', 1, 0]])('has the same data as %s', async (role, from, to) => {
    const [primary, replica] = [clients[from]!, clients[to]!];
    await primary.call('REPLICAOF', 'NO', 'ONE');
    await primary.call('FLUSHALL');
    written.length = 0;
    await write(primary, `${role}: synced`);
    await replica.call('REPLICAOF', '127.0.0.1', servers[from]!.address.port);
    const isSame = (): Promise<boolean> => dataOf(primary).then(async (data) => data === await dataOf(replica));
    await until('the data set has come', isSame, waitMs);
    await write(primary, `${role}: streamed`);
    await until('the stream has come', isSame, waitMs);
    await primary.call('CLIENT', 'KILL', 'TYPE', 'replica');
    await write(primary, `${role}: after a break`);
    await until('what was missed has come', isSame, waitMs);
    expect(await dataOf(primary)).toContain('9999999999999');
  }, timeoutMs);
});
