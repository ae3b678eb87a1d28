/**
 * Restarts a group's two data members as Kubernetes does with the chart, while a client writes through the witness.
 * No probe may reach its threshold, no acknowledged write be lost, and only a crash may need a full sync.
 */
import { deepStrictEqual, strictEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { ask, claimPorts, killMembers, restart, settled, startMember, usualTimeout } from '../group/members.ts';
import { ask as askHttp } from '../support/http-request.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { removeTempDir } from '../support/temp-dir.ts';
import { until, within } from '../support/until.ts';
import { BulkData } from './bulk-data.ts';
import { patienceMs } from './paths.ts';
import { timed } from './timed.ts';

const chart = readFileSync(new URL('../../deploy/helm/tessera/templates/stateful-set.yaml', import.meta.url), 'utf8');
/** The client writes up to 3 MB a second. */
const [written, writePauseMs] = ['x'.repeat(60_000), 20];

export async function rollGroup(bytes: number, shards: number): Promise<void> {
  const [ports, httpPorts] = [await claimPorts(3), await claimPorts(3)];
  const config = { ...usualTimeout, appendonly: 'yes', 'auto-aof-rewrite-percentage': '0', rdbcompression: 'no' };
  const servers = await Promise.all(
    ports.map((port, i) => {
      const own = { 'http-port': String(httpPorts[i]), witness: i === 2 ? 'yes' : 'no' };
      return startMember(port, ports, { ...config, ...own }, { shards });
    }),
  );
  const pods = servers.slice(0, 2).map((server, i) => new Pod(server, httpPorts[i]!));
  try {
    await roll(bytes, pods, servers[2]!);
  } catch (error) {
    for (const { server } of pods) console.log(await server.lastWords());
    throw error;
  } finally {
    await killMembers();
    for (const { dir } of servers) removeTempDir(dir);
  }
}

async function roll(bytes: number, pods: readonly Pod[], witness: Server): Promise<void> {
  const data = new BulkData('key:', bytes);
  const findRoles = async (): Promise<[primary: Pod, replica: Pod]> => {
    for (const pod of pods) await pod.until('in-sync');
    const [primary] = await settled([...pods.map(({ server }) => server), witness]);
    return pods[0]!.server === primary ? [pods[0]!, pods[1]!] : [pods[1]!, pods[0]!];
  };
  const [founder] = await findRoles();
  await timed('fill a group', bytes, () => data.fill(founder.server));
  const [primary, replica] = await findRoles();
  const stopWriting = await keepWriting(witness);
  strictEqual(await timed('restart of the replica', bytes, () => replica.replace('SIGTERM')), 0, 'full syncs');
  strictEqual(await timed('restart of the primary', bytes, () => primary.replace('SIGTERM')), 0, 'full syncs');
  const [, crashed] = await findRoles();
  strictEqual(
    await timed('crash of the replica, and full sync', bytes, () => crashed.replace('SIGKILL')),
    1,
    'full syncs',
  );
  await stopWriting();
  // The copy of the full sync has gone through both members' restarts.
  strictEqual(await ask((await findRoles())[0].server, 'GROUP', 'FAILOVER'), 'OK');
  await timed('  digest', bytes, () => data.check(crashed.server));
  deepStrictEqual(
    pods.flatMap(({ failedProbes }) => failedProbes),
    [],
  );
}

/** Resolves with a function that ends the writes, and rejects if one has failed or was lost. */
async function keepWriting(server: Server): Promise<() => Promise<void>> {
  const client = await connect(server);
  const stopping = new AbortController();
  const write = async (): Promise<void> => {
    let longestMs = 0;
    for (let count = 1; !stopping.signal.aborted; count++) {
      const startMs = performance.now();
      deepStrictEqual(
        await client.pipeline([
          ['SET', 'written', written],
          ['INCR', 'count'],
        ]),
        ['OK', count],
      );
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await delay(writePauseMs);
    }
    console.log(`    slowest write ${Math.round(longestMs)} ms`);
  };
  const done = write().finally(() => client.close());
  done.catch(() => undefined);
  return () => {
    stopping.abort();
    return done;
  };
}

class Pod {
  server: Server;
  readonly failedProbes: string[] = [];
  readonly #httpPort: number;
  #probing = new AbortController();

  constructor(server: Server, httpPort: number) {
    this.server = server;
    this.#httpPort = httpPort;
    void this.#probeAll(this.#probing.signal);
  }

  /** Resolves with the number of full syncs that the new process has needed, once it is in sync. */
  async replace(signal: 'SIGTERM' | 'SIGKILL'): Promise<number> {
    await this.until('may-stop');
    this.#probing.abort();
    process.kill(this.server.pid, signal);
    strictEqual(await within('the member stops', this.server.exited, patienceMs), signal === 'SIGTERM' ? 0 : signal);
    this.server = await restart(this.server, { awaitReady: false });
    this.#probing = new AbortController();
    void this.#probeAll(this.#probing.signal);
    await this.until('in-sync');
    return this.server.log.split('Full resync from').length - 1;
  }

  async until(route: string): Promise<void> {
    await until(`/health/${route}`, () => delay(200).then(() => this.#passes(route, patienceMs)), patienceMs);
  }

  async #probeAll(signal: AbortSignal): Promise<void> {
    await this.#probe('startup', signal);
    await Promise.all([this.#probe('liveness', signal), this.#probe('readiness', signal)]);
  }

  /** Failures of the readiness probe count once the pod has been ready. */
  async #probe(kind: 'startup' | 'liveness' | 'readiness', signal: AbortSignal): Promise<void> {
    const setting = (name: string): number => Number(new RegExp(`${kind}Probe:[^]*?${name}: (\\d+)`).exec(chart)![1]);
    for (let failureCount = kind === 'readiness' ? -Infinity : 0; !signal.aborted;) {
      const period = delay(1000 * setting('periodSeconds'), undefined, { ref: false });
      const passes = await this.#passes(kind === 'readiness' ? 'ready' : 'live', 1000 * setting('timeoutSeconds'));
      if (passes && kind === 'startup') return;
      failureCount = passes ? 0 : failureCount + 1;
      if (failureCount === setting('failureThreshold')) this.failedProbes.push(kind);
      await period;
    }
  }

  #passes(route: string, timeoutMs: number): Promise<boolean> {
    return within(route, askHttp(this.#httpPort, `/health/${route}`), timeoutMs).then(
      ({ status }) => status === 200,
      () => false,
    );
  }
}
