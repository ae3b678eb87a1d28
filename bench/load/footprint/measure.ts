/** Measures the resident memory of new servers with each of twelve data sets, once the data has rested. */
import { on, once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { wholeProcessSeconds } from '../../../src/benchmark/processor-time.ts';
import { encodeWords } from '../../../src/protocol/encode-request.ts';
import type { Server } from '../../../test/support/server.ts';
import { type Contestant, withClient, withServers } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import { geometricMean, grouped, type Report, round } from '../../support/report.ts';
import type { Effort } from '../../support/workloads.ts';
import { drawSets } from './chart.ts';
import { type Command, type DataSet, dataSetsOf, readPackageIndex } from './data-sets.ts';

/** What a server has used at some moment. */
interface Usage {
  readonly bytes: number;
  readonly seconds: number;
}

/** The last four are Tessera's figures as multiples of the better peer's. */
interface Row {
  readonly name: string;
  readonly keyCount: number;
  readonly residentBytes: readonly number[];
  readonly load: number;
  readonly read: number;
  readonly total: number;
  readonly growth: number;
}

const mb = 2 ** 20;
/** The default would make each set wait for five minutes. */
const idleSeconds = 5;
/** Memory has settled once it has not fallen by a megabyte for so long. */
const settledMs = 30_000;
const pipelineDepth = 200;
const endMark = 'the end of a pipeline';

/** `contestants` are Tessera and its peers. `setBytes` is the size of the keys and arguments that make each set. */
export async function measureFootprint(
  contestants: readonly Contestant[],
  setBytes: number,
  effort: Effort,
  report: Report,
): Promise<void> {
  const packages = readPackageIndex();
  if (packages.length === 0) return console.log("Nothing was measured: it needs apt's package lists (apt-get update).");
  if (contestants.length < 2) return console.log('Nothing was measured: it needs Redis or Valkey.');
  const all = dataSetsOf(packages);
  const sets = all.filter(({ name }) => name.includes(effort.only));
  if (sets.length === 0) throw new Error(`The data sets are ${all.map(({ name }) => `'${name}'`).join(', ')}.`);
  const rows: Row[] = [];
  for (const set of sets) {
    console.log(`${set.name} …`);
    rows.push(await withServers(contestants, {}, (servers) => measureSet(servers, set, setBytes, effort)));
  }
  report.section(`Data sets of ${round(setBytes / mb)} MB, with records of ${grouped(packages.length)} packages`);
  reportRows(contestants, rows, report);
}

async function measureSet(servers: readonly Server[], set: DataSet, setBytes: number, { hurry }: Effort): Promise<Row> {
  await withClient(servers[0]!, (client) => client.call('CONFIG', 'SET', 'value-compression-idle', idleSeconds));
  const usage = (): Usage[] =>
    servers.map((server) => ({ bytes: server.residentBytes(), seconds: wholeProcessSeconds(server.pid) }));
  let keyCount = 0;
  function* writes(): Iterable<Command> {
    for (let bytes = 0; bytes < setBytes; keyCount++) {
      const key = set.keyAt(keyCount);
      bytes += key.length;
      for (const [name, ...words] of set.writesAt(keyCount)) {
        for (const word of words) bytes += word.length;
        yield [name!, key, ...words];
      }
    }
  }
  function* reads(): Iterable<Command> {
    const [name, ...words] = set.read;
    for (let i = 0; i < keyCount; i++) yield [name!, set.keyAt(i), ...words];
  }

  await settle(servers, settledMs / hurry);
  const empty = usage();
  await sendToAll(servers, writes());
  await settle(servers, settledMs / hurry);
  const rested = usage();
  await sendToAll(servers, reads());
  const read = usage();
  for (const server of servers) await checkLoaded(server, keyCount);

  const ratio = (of: (server: number) => number): number =>
    of(0) / Math.min(...servers.slice(1).map((_, i) => of(i + 1)));
  return {
    name: set.name,
    keyCount,
    residentBytes: read.map(({ bytes }) => bytes),
    load: ratio((i) => rested[i]!.seconds - empty[i]!.seconds),
    read: ratio((i) => read[i]!.seconds - rested[i]!.seconds),
    total: ratio((i) => read[i]!.bytes),
    growth: ratio((i) => read[i]!.bytes - empty[i]!.bytes),
  };
}

async function settle(servers: readonly Server[], quietMs: number): Promise<void> {
  let [highest, fellMs] = [servers.map(() => 0), performance.now()];
  while (performance.now() - fellMs < quietMs) {
    const now = servers.map((server) => server.residentBytes());
    if (now.some((bytes, i) => bytes < highest[i]! - mb)) [highest, fellMs] = [now, performance.now()];
    else highest = now.map((bytes, i) => Math.max(bytes, highest[i]!));
    await delay(quietMs / 30);
  }
}

/** Encodes each pipeline once, and parses no reply, since the sets have millions of keys. */
async function sendToAll(servers: readonly Server[], commands: Iterable<Command>): Promise<void> {
  const sockets = servers.map(({ address }) => connect(address.port, address.host));
  const replies = sockets.map((socket) => on(socket, 'data', { close: ['close'] }));
  const exchange = async (pipeline: readonly Command[]): Promise<void> => {
    const bytes = Buffer.concat([...pipeline, ['ECHO', endMark]].map(encodeWords));
    for (const socket of sockets) socket.write(bytes);
    for (const chunks of replies) {
      for (let tail = ''; !tail.endsWith(`${endMark}\r\n`);) {
        const { done, value } = await chunks.next();
        if (done === true) throw new Error('a server has closed the connection');
        tail = tail.slice(-64) + (value[0] as Buffer).subarray(-64).toString('latin1');
      }
    }
  };
  try {
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    let pipeline: Command[] = [];
    for (const command of commands) {
      if (pipeline.push(command) < pipelineDepth) continue;
      await exchange(pipeline);
      pipeline = [];
    }
    await exchange(pipeline);
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}

async function checkLoaded(server: Server, keyCount: number): Promise<void> {
  await withClient(server, async (client) => {
    const errorCount = (await info(client, 'stats')).get('total_error_replies');
    const count = Number(await client.call('DBSIZE'));
    if (errorCount !== '0' || count !== keyCount)
      throw new Error(`a server has ${count} of ${keyCount} keys, after ${errorCount} errors`);
  });
}

function reportRows(contestants: readonly Contestant[], rows: readonly Row[], report: Report): void {
  report.remark(
    "The last four columns are Tessera's figures as multiples of the better peer's. Growth is the rise above the " +
      'empty server. [The method](../../docs/internals/benchmarks.md#memory-of-data-sets) describes the sets.',
  );
  report.table(
    ['set', 'keys', ...contestants.map(({ name }) => `MB: ${name}`), 'CPU time: load', 'read', 'process', 'growth'],
    rows.map(({ name, keyCount, residentBytes, load, read, total, growth }) => [
      name,
      grouped(keyCount),
      ...residentBytes.map((bytes) => grouped(bytes / mb)),
      ...[load, read, total, growth].map(round),
    ]),
  );
  const title = "Tessera's memory as a multiple of Redis's or Valkey's (less is better)";
  report.picture(
    title,
    drawSets(
      title,
      rows.toSorted((a, b) => a.growth - b.growth),
    ),
  );
  const totals = rows.map(({ total }) => total);
  report.figure('mean growth', round(geometricMean(rows.map(({ growth }) => growth))));
  report.figure('mean total', round(geometricMean(totals)));
  report.figure('least total', round(Math.min(...totals)));
  report.figure('most total', round(Math.max(...totals)));
}
