/** Has the load rise from nothing to saturation and fall again, and looks how doors follow. The commands cost the generator little, so it leaves the server a core. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCommand, RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withServers } from '../support/contestants.ts';
import { grouped, type Report, round } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';

const [clientCount, pipeline, valueBytes] = [12, 32, 8192];
const [restMs, risingMs, fullMs, afterMs] = [6000, 5000, 5000, 30_000];

export async function measureRamp(contestant: Contestant, { hurry }: Effort, report: Report): Promise<void> {
  report.section(`Load that rises and falls: ${contestant.name}`);
  const [steady] = await withServers([contestant], { 'io-threads': '2', 'io-threads-always-active': 'yes' }, async ([server]) => [await saturate(server!, hurry)]);
  await withServers([contestant], {}, async ([server]) => {
    await sleep(restMs / hurry);
    const restBytes = server!.residentBytes();
    const { perSecond, slowestMs, secondDoorMs } = await saturate(server!, hurry);
    const loadedBytes = server!.residentBytes();
    await sleep(afterMs / hurry);
    const megabytes = [restBytes, loadedBytes, server!.residentBytes()].map((bytes) => grouped(bytes / 2 ** 20));
    report.table(['', 'doors on demand', 'two doors that always run'], [
      ['ms until a second door runs', grouped(secondDoorMs), ''],
      ['requests a second', grouped(perSecond), grouped(steady!.perSecond)],
      ['slowest reply in ms', round(slowestMs), round(steady!.slowestMs)],
      [`MB at rest, under load, and ${afterMs / 1000} s later`, megabytes.join(', '), ''],
    ]);
  });
}

async function saturate(server: Server, hurry: number): Promise<{ perSecond: number; slowestMs: number; secondDoorMs: number }> {
  const admin = await RespClient.connect(server.address);
  const keys = Array.from({ length: pipeline }, (_, i) => `key:${i}`);
  await admin.pipeline(keys.map((key) => ['SET', key, '\0'.repeat(valueBytes)]));
  const requests = Buffer.concat(keys.map((key) => encodeCommand(['BITCOUNT', key])));
  let [count, slowestMs, secondDoorMs] = [0, 0, Number.NaN];
  const sockets = await Promise.all(Array.from({ length: clientCount }, async () => {
    const socket = connect(server.address.port, server.address.host).setNoDelay();
    await once(socket, 'connect');
    let [sentMs, bytes] = [performance.now(), 0];
    return socket.on('data', ({ length }: Buffer) => {
      if ((bytes += length) < pipeline * ':0\r\n'.length) return;
      count += pipeline;
      slowestMs = Math.max(slowestMs, performance.now() - sentMs);
      [sentMs, bytes] = [performance.now(), 0];
      socket.write(requests);
    });
  }));
  const startMs = performance.now();
  for (const socket of sockets) socket.write(requests);
  while (performance.now() - startMs < risingMs / hurry) {
    if (Number.isNaN(secondDoorMs) && !String(await admin.call('INFO', 'shards')).includes('running_doors:1\r')) secondDoorMs = performance.now() - startMs;
    await sleep(100);
  }
  const [countBefore, beforeMs] = [count, performance.now()];
  await sleep(fullMs / hurry);
  const perSecond = ((count - countBefore) * 1000) / (performance.now() - beforeMs);
  for (const socket of sockets) socket.destroy();
  admin.close();
  return { perSecond, slowestMs, secondDoorMs };
}
