/** Why a group is slow: the latency of requests, the one view at any member, and `tessera doctor` with planted incidents. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type Diagnosis, examine } from '../../src/cli/doctor/examine.ts';
import type { NodeActivity } from '../../src/health/activity.ts';
import { healthOf } from '../../src/health/health.ts';
import { fieldsOf } from '../../src/health/info-fields.ts';
import { requestLatencyOf } from '../../src/health/request-latency.ts';
import { chromium, Page } from '../support/browser.ts';
import { runProgram } from '../support/cluster-command.ts';
import { ask as askHttp } from '../support/http-request.ts';
import { firstFrame } from '../support/live-frames.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { faultEnvironment } from '../support/system-faults.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { patienceMs, until } from '../support/until.ts';
import { incidents, longScript, startLoad } from './incidents.ts';
import { ask, claimPorts, killMembers, nameOf, never, settled, startMember } from './members.ts';

let members: Server[];
let [primary, replica, third] = [] as unknown as [Server, Server, Server];
let archiveDir: string;

beforeAll(async () => {
  const [ports, httpPorts] = [await claimPorts(3), await claimPorts(3)];
  mkdirSync(archiveDir = join(makeTempDir('doctor'), 'archive'));
  const files = isLong ? { appendonly: 'yes', 'archive-url': `file://${archiveDir}`, 'archive-interval': '1' } : {};
  // The target leaves room for the pauses of a busy machine.
  const config = { ...never, ...files, 'latency-target': '400', 'latency-monitor-threshold': '400' };
  const environment = isLong ? faultEnvironment() : {};
  members = await settled(await Promise.all(ports.map((port, i) =>
    startMember(port, ports, { ...config, 'http-port': String(httpPorts[i]) }, { environment }))));
  [primary, replica, third] = members as [Server, Server, Server];
});
afterAll(killMembers);

const infoOf = async (server: Server) => fieldsOf(String(await ask(server, 'INFO', 'everything')));
const httpPortOf = async (server: Server) => Number((await ask(server, 'CONFIG', 'GET', 'http-port') as string[])[1]);
const resetStats = () => Promise.all(members.map((member) => ask(member, 'CONFIG', 'RESETSTAT')));
const examineAtAll = () => Promise.all(members.map((member) => examine({ name: nameOf(member), address: member.address, access: {} }, 3)));
/** A busy machine is an incident of its own, so a diagnosis may be repeated. */
const soon = (check: () => Promise<void>) => vi.waitFor(check, { timeout: patienceMs });

/** Has the diagnoses of all members checked. */
async function diagnose(check: (diagnosis: Diagnosis) => void) {
  await soon(async () => (await examineAtAll()).forEach(check));
}

async function longWaitsAt(member: Server) {
  const { causes, replicas } = requestLatencyOf(await infoOf(member));
  return [...causes, ...replicas].filter(({ slowUs }) => slowUs >= 1e6).map((row) => ('cause' in row ? row.cause : row.address));
}

test('traffic between members counts as no command', async () => {
  await resetStats();
  const client = await connect(replica);
  for (let i = 0; i < 30; i++) await client.call('SET', 'key', i);
  client.close();
  const counts = await Promise.all(members.map(async (member) => (await infoOf(member)).get('total_commands_processed')));
  // CONFIG RESETSTAT counts itself.
  expect(counts).toEqual(['31', '31', '1']);
  expect((await infoOf(replica)).get('total_forwarded_commands')).toBe('30');
});

test('a replica counts a command that it forwards once', async () => {
  await resetStats();
  const client = await connect(replica);
  const append = ['APPEND', 'key', 'x'];
  await client.pipeline([['PUBLISH', 'news', 'x'], append, ['MULTI'], append, ['EXEC'], ['STRLEN', 'key']]);
  await client.call('READONLY');
  await client.call('GET', 'key');
  client.close();
  const info = await infoOf(replica);
  expect(['publish', 'append', 'strlen'].map((name) => info.get(`cmdstat_${name}`)?.split(',')[0]))
    .toEqual(['calls=1', 'calls=2', 'calls=1']);
});

test.each([
  [[['GET', 'key']]], [[['SET', 'key', 'x'], ['APPEND', 'key', 'x']]], [[['MSET', ...'a1b2c3d4'], ['DEL', ...'abcd']]],
])('a replica counts MULTI and EXEC once around %j', async (commands) => {
  await resetStats();
  const client = await connect(replica);
  const mark = JSON.stringify(commands);
  await client.pipeline([['MULTI'], ...commands, ['EXEC'], ['SET', 'key', mark], ['READONLY']]);
  await until('the replica has applied it', async () => await client.call('GET', 'key') === mark);
  client.close();
  const info = await infoOf(replica);
  expect(['multi', 'exec'].map((name) => info.get(`cmdstat_${name}`)?.split(',')[0])).toEqual(['calls=1', 'calls=1']);
});

test('a wait for a replica shows in INFO, LATENCY, health and metrics, and leaves the probes green', async () => {
  await resetStats();
  await delay(300);
  process.kill(replica.pid, 'SIGSTOP');
  const written = ask(third, 'INCR', 'n');
  await until('the write is executed', async () => (await infoOf(primary)).has('cmdstat_incr'));
  await delay(1100);
  process.kill(replica.pid, 'SIGCONT');
  await written;
  expect(await longWaitsAt(primary)).toEqual(['replicas', nameOf(replica)]);
  expect(healthOf({ info: String(await ask(primary, 'INFO')) }).problems[0]!.summary).toBe(`writes wait for the slow replica ${nameOf(replica)}`);
  expect(await longWaitsAt(third)).toEqual(['forwarding']);
  expect(await ask(primary, 'LATENCY', 'DOCTOR')).toMatch(/wait-replicas: .* \d{4,} ms at worst/);
  expect(await ask(primary, 'LATENCY', 'HISTOGRAM', 'requests')).toContain('requests|replicas');
  const port = await httpPortOf(primary);
  const { body } = await askHttp(port, '/metrics');
  expect(body).toMatch(/^tessera_request_wait_seconds_sum\{cause="replicas"\} [1-9]/m);
  expect(body).toMatch(new RegExp(`^tessera_replica_confirmation_seconds_sum\\{replica="${nameOf(replica)}"\\} [1-9]`, 'm'));
  for (const probe of ['live', 'ready', 'in-sync', 'may-stop']) expect((await askHttp(port, `/health/${probe}`)).status).toBe(200);
});

test("any member shows slow commands with their real client, and only the key names that the viewer's rules allow", async () => {
  await ask(primary, 'ACL', 'SETUSER', 'shop', 'on', '>pass', '~*', '+@all');
  await ask(primary, 'ACL', 'SETUSER', 'tenant', 'on', '>pass', '~own:*', '+@all', '-client|list');
  const [client, tenant] = [await connect(replica), await connect(third)];
  await until('both are known', async () => await client.call('AUTH', 'shop', 'pass') === 'OK' && await tenant.call('AUTH', 'tenant', 'pass') === 'OK');
  await client.call('CLIENT', 'SETNAME', 'checkout');
  const caller = { address: /addr=(\S+)/.exec(String(await client.call('CLIENT', 'INFO')))![1], name: 'checkout', user: 'shop' };
  await ask(primary, 'CONFIG', 'SET', 'slowlog-log-slower-than', 0, 'commandlog-request-larger-than', 0);
  await tenant.call('GET', 'secret:3');
  const nodes = await until('both keys are hot', async () => {
    for (let i = 0; i < 5; i++) await client.pipeline([['GET', 'own:1'], ['GET', 'secret:1'], ['MGET', 'own:1', 'secret:2']]);
    const told = JSON.parse(String(await ask(third, 'ACTIVITY'))) as NodeActivity[];
    return told.some(({ hot }) => hot!.length >= 3) ? told : delay(300, undefined);
  });
  await ask(primary, 'CONFIG', 'SET', 'slowlog-log-slower-than', 10_000, 'commandlog-request-larger-than', 2 ** 20);
  expect(nodes.flatMap(({ denials }) => denials!).map(({ object }) => object)).toContain('secret:3');
  expect(nodes.flatMap(({ largeRequests }) => largeRequests!).map(({ key }) => key)).toContain('secret:1');
  expect(nodes.flatMap(({ slow }) => slow)).toContainEqual(expect.objectContaining({ words: ['GET', 'secret:1'], client: caller }));
  expect(nodes.flatMap(({ clients }) => clients!.notable).filter(({ name }) => name === 'checkout')).toMatchObject([caller]);
  expect(String(await ask(primary, 'SLOWLOG', 'GET'))).toContain(`secret:1,${caller.address},checkout`);

  const frame = await firstFrame(await httpPortOf(third), ({ members: loads }) => loads.length === 3, 'tenant:pass');
  for (const text of [String(await tenant.call('ACTIVITY')), JSON.stringify(frame)]) {
    expect(text).toContain('["GET","own:1"]');
    expect(text).not.toMatch(/secret:|notable/);
  }
  client.close();
  tenant.close();
});

describe('under load', () => {
  const load = new AsyncDisposableStack();
  beforeAll(async () => {
    // Latency depends on the machine, so only incidents about it set a target. Recorded healthy loads have the default.
    await Promise.all(members.map((member) => ask(member, 'CONFIG', 'SET', 'latency-target', 0)));
    await startLoad(members, load);
  });
  afterAll(() => load.disposeAsync());

  test('doctor finds nothing in a healthy group', async () => {
    await diagnose((found) => expect([found.problems, found.nodes.length, found.checked.length]).toEqual([[], 3, 30]));
    await soon(async () => {
      const outcome = await runProgram(['doctor', `redis://${nameOf(replica)}`, '--seconds', '3']);
      expect(outcome).toMatchObject({ code: 0, output: expect.stringContaining('Watched 3 nodes for 3 seconds, and found nothing wrong.') });
      expect(outcome.output).toMatch(/^Checked on each node[^]*^ {2}locks +the busiest shard/m);
    });
  });

  for (const [name, { code, isPossible = true, plant }] of Object.entries(incidents)) {
    test.runIf(isLong && isPossible)(`doctor at any member names ${name} first`, async () => {
      await using ends = new AsyncDisposableStack();
      const named = await plant({ primary, replica, archiveDir, ends });
      await diagnose(({ problems }) => {
        // On a busy machine a slow replica also lacks CPU time, which doctor lists before it as a cause.
        const first = problems.find((problem) => code !== 'slow-replica' || problem.code !== 'cpu-starved');
        expect(first).toMatchObject({ code, remedy: expect.stringMatching(/\w/) });
        expect(`${first!.summary} ${first!.evidence}`).toMatch(named);
      });
    });
  }

  test.runIf(isLong && chromium !== undefined)('in a browser, the page of one replica names the other as slow', async () => {
    await using ends = new AsyncDisposableStack();
    const page = ends.adopt(await Page.open(`http://127.0.0.1:${await httpPortOf(third)}/`, 1280, 1900), (open) => open.close());
    const shows = (id: string, text: RegExp) => soon(async () => expect(await page.evaluate(`document.getElementById('${id}').innerText`)).toMatch(text));
    await incidents['a slow replica']!.plant({ primary, replica, archiveDir, ends });
    await shows('state', new RegExp(`writes wait for the slow replica ${nameOf(replica)}`));
    await shows('waits', /forwarding\s+\d{2,}%[^]*On the primary[^]*replicas\s+\d{2,}%/i);
    await shows('tiles', /Mean latency\s+(\d{3}\sms|[\d.]+\ss)/i);
    await shows('group', /primary\s+leads\s+[\d.,]+\/s/);
    await ask(replica, 'EVAL', longScript, 0, 20);
    await shows('slow', /EVAL local[^]*user default/);
    await page.press('3');
    await shows('clients', new RegExp(`${nameOf(primary)}\\s+shop`));
    expect(page.complaints).toEqual([]);
  });
});
