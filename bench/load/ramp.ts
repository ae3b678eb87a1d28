/** Has the load rise from nothing to saturation and fall again, and looks how doors follow. Long pipelines cost the generator little, so it leaves the server a core. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCommand, RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withServers } from '../support/contestants.ts';
import { grouped, type Report, round } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';

const [clientCount, pipeline] = [8, 128];
/** Clients pause between their pipelines: so long at first, and not at all once the load has risen. */
const firstPauseMs = 200;
const [restMs, risingMs, settlingMs, fullMs, afterMs] = [6000, 5000, 5000, 5000, 60_000];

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
      ['ms from the full load until a second door runs', grouped(secondDoorMs), ''],
      ['requests a second', grouped(perSecond), grouped(steady!.perSecond)],
      ['slowest reply in ms', round(slowestMs), round(steady!.slowestMs)],
      [`MB at rest, under load, and ${afterMs / 1000} s later`, megabytes.join(', '), ''],
    ]);
  });
}

async function saturate(server: Server, hurry: number): Promise<{ perSecond: number; slowestMs: number; secondDoorMs: number }> {
  const admin = await RespClient.connect(server.address);
  const requests = Buffer.concat(Array.from({ length: pipeline }, (_, i) => encodeCommand(['SET', `key:${i}`, 'value'])));
  let [count, slowestMs, secondDoorMs] = [0, 0, Number.NaN];
  const fullFromMs = performance.now() + risingMs / hurry;
  const sockets = await Promise.all(Array.from({ length: clientCount }, async (_, i) => {
    const socket = connect(server.address.port, server.address.host).setNoDelay();
    await once(socket, 'connect');
    let [sentMs, bytes] = [performance.now(), 0];
    const send = (): void => {
      [sentMs, bytes] = [performance.now(), 0];
      socket.write(requests);
    };
    setTimeout(send, (firstPauseMs * i) / clientCount);
    return socket.on('data', ({ length }: Buffer) => {
      if ((bytes += length) < pipeline * '+OK\r\n'.length) return;
      count += pipeline;
      slowestMs = Math.max(slowestMs, performance.now() - sentMs);
      const pauseMs = (firstPauseMs * (fullFromMs - performance.now())) / risingMs;
      if (pauseMs > 0) setTimeout(send, pauseMs);
      else send();
    });
  }));
  while (performance.now() - fullFromMs < settlingMs / hurry) {
    if (Number.isNaN(secondDoorMs) && !String(await admin.call('INFO', 'shards')).includes('running_doors:1\r')) secondDoorMs = performance.now() - fullFromMs;
    await sleep(100);
  }
  const [countBefore, beforeMs] = [count, performance.now()];
  await sleep(fullMs / hurry);
  const perSecond = ((count - countBefore) * 1000) / (performance.now() - beforeMs);
  for (const socket of sockets) socket.destroy();
  admin.close();
  return { perSecond, slowestMs, secondDoorMs };
}
