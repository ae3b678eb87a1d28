/** Why a group is slow: the latency of requests, and `tessera doctor` with planted incidents. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { type Diagnosis, examine } from '../../src/cli/doctor/examine.ts';
import { healthOf } from '../../src/health/health.ts';
import { requestLatencyOf } from '../../src/health/request-latency.ts';
import { askAll, httpPortOf, infoOf, startWatchedGroup } from '../group/watched-group.ts';
import { chromium, Page } from '../support/browser.ts';
import { runProgram } from '../support/cluster-command.ts';
import { ask as askHttp } from '../support/http-request.ts';
import type { Server } from '../support/server.ts';
import { faultEnvironment } from '../support/system-faults.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { patienceMs, until } from '../support/until.ts';
import { incidents, longScript, startLoad } from '../group/incidents.ts';
import { ask, killMembers, nameOf } from '../group/members.ts';

let members: Server[];
let [primary, replica, third] = [] as unknown as [Server, Server, Server];
let archiveDir: string;

beforeAll(async () => {
  mkdirSync((archiveDir = join(makeTempDir('doctor'), 'archive')));
  const files = { appendonly: 'yes', 'archive-url': `file://${archiveDir}`, 'archive-interval': '1' };
  members = await startWatchedGroup(files, { environment: faultEnvironment() });
  [primary, replica, third] = members as [Server, Server, Server];
});
afterAll(killMembers);

const examineAtAll = () =>
  Promise.all(members.map((member) => examine({ name: nameOf(member), address: member.address, access: {} }, 3)));
/** A busy machine is an incident of its own, so a diagnosis may be repeated. */
const soon = (check: () => Promise<void>) => vi.waitFor(check, { timeout: patienceMs });

/** Has the diagnoses of all members checked. */
async function diagnose(check: (diagnosis: Diagnosis) => void) {
  await soon(async () => (await examineAtAll()).forEach(check));
}

async function longWaitsAt(member: Server) {
  const { causes, replicas } = requestLatencyOf(await infoOf(member));
  return [...causes, ...replicas]
    .filter(({ slowUs }) => slowUs >= 1e6)
    .map((row) => ('cause' in row ? row.cause : row.address));
}

test('a wait for a replica shows in INFO, LATENCY, health and metrics, and leaves the probes green', async () => {
  await askAll(members, 'CONFIG', 'RESETSTAT');
  await delay(300);
  process.kill(replica.pid, 'SIGSTOP');
  const written = ask(third, 'INCR', 'n');
  await until('the write is executed', async () => (await infoOf(primary)).has('cmdstat_incr'));
  await delay(1100);
  process.kill(replica.pid, 'SIGCONT');
  await written;
  expect(await longWaitsAt(primary)).toEqual(['replicas', nameOf(replica)]);
  expect(healthOf({ info: String(await ask(primary, 'INFO')) }).problems[0]!.summary).toBe(
    `writes wait for the slow replica ${nameOf(replica)}`,
  );
  expect(await longWaitsAt(third)).toEqual(['forwarding']);
  expect(await ask(primary, 'LATENCY', 'DOCTOR')).toMatch(/wait-replicas: .* \d{4,} ms at worst/);
  expect(await ask(primary, 'LATENCY', 'HISTOGRAM', 'requests')).toContain('requests|replicas');
  const port = await httpPortOf(primary);
  const { body } = await askHttp(port, '/metrics');
  expect(body).toMatch(/^tessera_request_wait_seconds_sum\{cause="replicas"\} [1-9]/m);
  expect(body).toMatch(
    new RegExp(`^tessera_replica_confirmation_seconds_sum\\{replica="${nameOf(replica)}"\\} [1-9]`, 'm'),
  );
  for (const probe of ['live', 'ready', 'in-sync', 'may-stop'])
    expect((await askHttp(port, `/health/${probe}`)).status).toBe(200);
});

describe('under load', () => {
  const load = new AsyncDisposableStack();
  beforeAll(async () => {
    // Latency depends on the machine, so only incidents about it set a target. Recorded healthy loads have the default.
    await askAll(members, 'CONFIG', 'SET', 'latency-target', 0);
    await startLoad(members, load);
  });
  afterAll(() => load.disposeAsync());

  test('doctor finds nothing in a healthy group', async () => {
    await diagnose((found) => expect([found.problems, found.nodes.length, found.checked.length]).toEqual([[], 3, 30]));
    await soon(async () => {
      const outcome = await runProgram(['doctor', `redis://${nameOf(replica)}`, '--seconds', '3']);
      expect(outcome).toMatchObject({
        code: 0,
        output: expect.stringContaining('Watched 3 nodes for 3 seconds, and found nothing wrong.'),
      });
      expect(outcome.output).toMatch(/^Checked on each node[^]*^ {2}locks +the busiest shard/m);
    });
  });

  for (const [name, { code, isPossible = true, plant }] of Object.entries(incidents)) {
    test.runIf(isPossible)(`doctor at any member names ${name} first`, async () => {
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

  test.runIf(chromium !== undefined)('in a browser, the page of one replica names the other as slow', async () => {
    await using ends = new AsyncDisposableStack();
    const page = ends.adopt(await Page.open(`http://127.0.0.1:${await httpPortOf(third)}/`, 1280, 1900), (open) =>
      open.close(),
    );
    const shows = (id: string, text: RegExp) =>
      soon(async () => expect(await page.evaluate(`document.getElementById('${id}').innerText`)).toMatch(text));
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
