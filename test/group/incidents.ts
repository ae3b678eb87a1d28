/** An application's load on a group, and twelve incidents that can be planted under it. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { certificates } from '../support/certificates.ts';
import { claimPort } from '../support/free-port.ts';
import { sized } from '../support/long-run.ts';
import type { Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { canInjectFaults, inject } from '../support/system-faults.ts';
import { until } from '../support/until.ts';
import { ask, nameOf } from './members.ts';

export interface Scene {
  readonly primary: Server;
  readonly replica: Server;
  readonly archiveDir: string;
  /** Takes what ends an incident. */
  readonly ends: AsyncDisposableStack;
}

interface Incident {
  readonly code: string;
  readonly isPossible?: boolean;
  /** Resolves with what the doctor's summary and evidence have to name. */
  readonly plant: (scene: Scene) => Promise<RegExp>;
}

/** Runs for ARGV[1] milliseconds. */
export const longScript = 'local last = os.clock() + ARGV[1] / 1000 while os.clock() < last do end';
const culprit = String.raw`127\.0\.0\.1:\d+ \(name culprit, user default\)`;

/** Sessions, a cache, a rate limiter and a queue with a worker that blocks, at every member. */
export async function startLoad(members: readonly Server[], ends: AsyncDisposableStack): Promise<void> {
  const random = new Random(1);
  const any = (prefix: string): string => `${prefix}:${random.below(1000)}`;
  for (const member of members) {
    await repeat(member, ends, sized(300, 50), () => [
      ['SET', any('session'), 'x'.repeat(200), 'EX', 600], ['GET', any('session')], ['MGET', any('cache'), any('cache')], ['LPUSH', 'jobs', 'job'],
      ['EVAL', "redis.call('INCR', KEYS[1]) redis.call('EXPIRE', KEYS[1], 60)", 1, any('rate')],
    ], 'shop');
    await repeat(member, ends, 0, () => [['BRPOP', 'jobs', 0.5]], 'worker');
  }
}

export const incidents: Readonly<Record<string, Incident>> = {
  'a slow replica': {
    code: 'slow-replica',
    async plant({ primary, replica, ends }) {
      await configure(primary, ends, 'latency-target', 400);
      loop(ends, 200, async () => {
        process.kill(replica.pid, 'SIGSTOP');
        await delay(800);
        process.kill(replica.pid, 'SIGCONT');
      });
      return new RegExp(`slow replica ${nameOf(replica)} `);
    },
  },
  'a slow disk': {
    code: 'slow-disk',
    isPossible: canInjectFaults,
    async plant({ primary, ends }) {
      await configure(primary, ends, 'latency-target', 400);
      await configure(primary, ends, 'appendfsync', 'always');
      ends.defer(inject(primary, 'syncs-slow'));
      return /waiting for the disk/;
    },
  },
  'a hot key': {
    code: 'hot-key',
    async plant({ primary, ends }) {
      await ask(primary, 'SET', 'flags', 'x'.repeat(100), 'EX', 600);
      await repeat(primary, ends, 10, paced(5000, () => ['GET', 'flags']));
      return /the key flags is hot/;
    },
  },
  'a large key read whole': {
    code: 'large-read',
    async plant({ primary, replica, ends }) {
      await ask(primary, 'HSET', 'catalog', ...times(3000, (i) => [i, 'x'.repeat(400)]).flat());
      ends.defer(async () => void await ask(primary, 'DEL', 'catalog'));
      await repeat(replica, ends, 200, () => [['HGETALL', 'catalog']]);
      return new RegExp(`catalog is read whole.*HGETALL.*${culprit}`);
    },
  },
  'KEYS in a loop': {
    code: 'keys-command',
    async plant({ replica, ends }) {
      await repeat(replica, ends, 50, () => [['KEYS', 'session:1*']]);
      return new RegExp(`KEYS ran \\d+ times.*${culprit}`);
    },
  },
  'a long script': {
    code: 'long-script',
    async plant({ replica, ends }) {
      await repeat(replica, ends, 500, () => [['EVAL', longScript, 0, 600]]);
      return new RegExp(`EVAL local last.*${culprit}`);
    },
  },
  'a subscriber that does not read': {
    code: 'client-not-reading',
    async plant({ primary, replica, ends }) {
      const socket = ends.adopt(connectTcp(replica.address), (open) => void open.destroy());
      socket.write('CLIENT SETNAME culprit\r\nSUBSCRIBE news\r\n');
      await until('it has subscribed', async () => await ask(primary, 'PUBLISH', 'news', '') === 1);
      for (let i = 0; i < 24; i++) await ask(primary, 'PUBLISH', 'news', 'x'.repeat(500_000));
      return new RegExp(`a subscriber.*${culprit}`);
    },
  },
  'a storm of connections': {
    code: 'connection-storm',
    async plant({ replica, ends }) {
      const due = paced(300, () => ask(replica, 'PING'));
      loop(ends, 50, () => Promise.all(due()));
      return /\d{3} came each second/;
    },
  },
  'eviction': {
    code: 'evicting',
    async plant({ primary, replica, ends }) {
      let count = 0;
      await configure(primary, ends, 'value-compression', 'no');
      await configure(primary, ends, 'maxmemory-policy', 'allkeys-lru');
      await configure(primary, ends, 'maxmemory', 200_000 + Number(/used_memory:(\d+)/.exec(String(await ask(primary, 'INFO', 'memory')))![1]));
      await repeat(replica, ends, 50, paced(400, () => ['SET', `page:${count++}`, 'x'.repeat(2000), 'EX', 600]));
      return /\d+ keys were evicted/;
    },
  },
  'a prefix that grows without expiry': {
    code: 'growing-prefix',
    async plant({ primary, replica, ends }) {
      let count = 0;
      // This larger prefix has no expiry either, and does not grow.
      await ask(primary, 'MSET', ...times(3000, (i) => [`user:${i}`, 'x'.repeat(200)]).flat());
      await repeat(replica, ends, sized(300, 100), paced(400, () => ['SET', `trace:${count++}`, 'x'.repeat(100)]));
      return /^trace:\* grows/;
    },
  },
  'a certificate about to end': {
    code: 'certificate-expiring',
    async plant({ replica, ends }) {
      const { certFile, keyFile } = certificates();
      await ask(replica, 'CONFIG', 'SET', 'tls-cert-file', certFile, 'tls-key-file', keyFile, 'tls-auth-clients', 'no');
      await configure(replica, ends, 'tls-port', await claimPort());
      return /tls-cert-file expires in 47 hours/;
    },
  },
  'an archive that fails': {
    code: 'archive-failing',
    async plant({ primary, archiveDir, ends }) {
      renameSync(archiveDir, `${archiveDir}.away`);
      writeFileSync(archiveDir, '');
      ends.defer(async () => {
        rmSync(archiveDir);
        renameSync(`${archiveDir}.away`, archiveDir);
        await until('the archive works', async () => !/archive_error:\S/.test(String(await ask(primary, 'INFO', 'archive'))));
      });
      return /the archive cannot be used/;
    },
  },
};

async function configure(server: Server, ends: AsyncDisposableStack, name: string, value: Word): Promise<void> {
  const [, before] = await ask(server, 'CONFIG', 'GET', name) as string[];
  await ask(server, 'CONFIG', 'SET', name, value);
  ends.defer(async () => void await ask(server, 'CONFIG', 'SET', name, before!));
}

export async function repeat(server: Server, ends: AsyncDisposableStack, pauseMs: number, commands: () => Word[][], name = 'culprit'): Promise<void> {
  const client = ends.adopt(await connect(server), (open) => open.close());
  await client.call('CLIENT', 'SETNAME', name);
  loop(ends, pauseMs, () => client.pipelineRaw(commands()));
}

export function loop(ends: AsyncDisposableStack, pauseMs: number, step: () => Promise<unknown>): void {
  const stop = new AbortController();
  const running = (async () => {
    while (!stop.signal.aborted) await step().then(() => delay(pauseMs));
  })();
  ends.defer(async () => {
    stop.abort();
    await running;
  });
}

/**
 * Returns a function that makes the items that have become due, and at most those of two seconds. Doctor's thresholds
 * are rates, and a fixed batch for each round trip would fall below them on a busy machine.
 */
function paced<Item>(perSecond: number, make: () => Item): () => Item[] {
  let lastMs = performance.now();
  return () => {
    const elapsedMs = performance.now() - lastMs;
    lastMs += elapsedMs;
    return times(Math.ceil((perSecond * Math.min(elapsedMs, 2000)) / 1000), make);
  };
}

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, i) => make(i));
}
