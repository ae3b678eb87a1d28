/**
 * Each client library writes at the primary while that hands over, is killed, is cut off, or restarts. The run prints
 * the table of bench/results/notes.md. Libraries that take one address get a load balancer without health checks, which
 * sends their first reconnect to the same member again.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cutOff, heal, lead } from '../group-clients/support.ts';
import { libraries, type Mode } from '../group-clients/writers/writers.ts';
import { ask, killMembers, nameOf, restart, settled, startMembers, usualTimeout, viewOf } from '../group/members.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';

const host = '127.0.0.1';
const resumeMsMax = 3000;
const rows = libraries.flatMap(({ name, modes, lostReplyMs = 0, find }) => {
  const program = find();
  return modes.map((mode) => ({ title: `${name}, ${mode}`, mode, lostReplyMs, program, cells: [] as string[] }));
});
/** The first is the primary before each event, and the last is a witness. */
let servers: Server[] = [];

class Writer {
  readonly key = `list:${crypto.randomUUID()}`;
  readonly acknowledged: { value: string; atMs: number }[] = [];
  readonly errors: string[] = [];
  /** The number of connections since the event began. */
  #connectionCount: number | undefined;
  #stop = async () => {};

  async start([command, ...args]: readonly string[], mode: Mode) {
    const balancer = createServer({ noDelay: true }, (client) => {
      const { port } = servers[this.#connectionCount === undefined ? 0 : this.#connectionCount++ % 3]!.address;
      const member = connect({ host, port, noDelay: true });
      client
        .on('error', () => {})
        .on('close', () => member.destroySoon())
        .pipe(member);
      member
        .on('error', () => {})
        .on('close', () => client.destroySoon())
        .pipe(client);
    });
    await once(balancer.listen(0, host), 'listening');
    const ports =
      mode === 'address' ? [(balancer.address() as AddressInfo).port] : servers.map(({ address }) => address.port);
    const child = spawn(command!, [...args, mode, ports.join(), this.key], { stdio: ['ignore', 'pipe', 'ignore'] });
    const closed = once(child, 'close');
    createInterface(child.stdout).on('line', (line) => {
      if (line.startsWith('ok ')) this.acknowledged.push({ value: line.slice(3), atMs: performance.now() });
      if (line.startsWith('error ')) this.errors.push(line);
    });
    this.#stop = async () => {
      child.kill('SIGKILL');
      await closed;
      balancer.close();
    };
  }

  stop() {
    return this.#stop();
  }

  beginEvent() {
    this.#connectionCount = this.errors.length = 0;
  }

  /** Returns the longest time without an acknowledged write. */
  gapBetween(fromMs: number, toMs: number) {
    const times = [fromMs, ...this.acknowledged.map(({ atMs }) => atMs).filter((ms) => ms > fromMs && ms < toMs), toMs];
    return Math.max(...times.slice(1).map((ms, i) => ms - times[i]!));
  }
}

beforeAll(async () => {
  const config = { ...usualTimeout, 'group-present-as-primary': 'yes', 'enable-debug-command': 'yes' };
  servers = await startMembers(config, { witness: 'yes' });
  servers.sort((one, other) => nameOf(one).localeCompare(nameOf(other)));
});

afterAll(async () => {
  await killMembers();
  const measured = rows.filter(({ program }) => program !== undefined);
  console.log(measured.map(({ title, cells }) => `| ${[title, ...cells].join(' | ')} |`).join('\n'));
});

const startAgain = async () => void (servers[0] = await restart(servers[0]!));

interface Event {
  readonly name: string;
  readonly begin: () => Promise<unknown>;
  readonly end?: () => Promise<unknown>;
  /** A handover's pause is CPU time, which the other libraries' processes would take. So each gets its own. */
  readonly isPlanned?: true;
}

/** Has these libraries write through an event. Returns each one's writer, with the times. */
async function play({ begin, end, isPlanned }: Event, chosen: typeof rows) {
  const writers = new Map(chosen.map((row) => [row, new Writer()]));
  let times;
  await lead(servers[0]!, servers);
  try {
    await Promise.all([...writers].map(([{ program, mode }, writer]) => writer.start(program!, mode)));
    for (const [{ title }, writer] of writers) await until(`${title} writes`, () => writer.acknowledged.length > 20);
    for (const writer of writers.values()) writer.beginEvent();
    const beganMs = performance.now();
    const elected = until('there is a new primary', async () => (await viewOf(servers[1]!)).state === 'leading');
    const [electedMs] = await Promise.all([elected.then(() => performance.now()), begin()]);
    await delay(isPlanned ? 1200 : 2 * resumeMsMax);
    times = { beganMs, electedMs, endedMs: performance.now() };
  } finally {
    await Promise.all([...writers.values()].map((writer) => writer.stop()));
  }
  await end?.();
  await settled(servers);
  return [...writers].map(([row, writer]) => ({ row, writer, ...times }));
}

describe.each<Event>([
  { name: 'a handover', begin: () => ask(servers[0]!, 'GROUP', 'FAILOVER'), isPlanned: true },
  { name: 'a kill', begin: () => servers[0]!.kill(), end: startAgain },
  { name: 'a partition', begin: () => cutOff(servers[0]!, servers), end: () => heal(servers) },
  { name: 'a restart', begin: () => servers[0]!.stop().then(startAgain) },
])('$name', (event) => {
  const results: Awaited<ReturnType<typeof play>> = [];

  beforeAll(async () => {
    const installed = rows.filter(({ program }) => program !== undefined);
    const rounds = Map.groupBy(installed, ({ program }) => event.isPlanned && program);
    for (const chosen of rounds.values()) results.push(...(await play(event, chosen)));
  });

  test.for(rows)('$title', async (row, { skip }) => {
    const result = results.find((each) => each.row === row) ?? skip('the library is not installed');
    const { writer, beganMs, electedMs, endedMs } = result;
    const { errors, acknowledged, key } = writer;
    row.cells.push(`${(writer.gapBetween(beganMs, endedMs) / 1000).toFixed(1)}${errors.length > 0 ? '*' : ''}`);
    const stored = new Set((await ask(servers[2]!, 'LRANGE', key, 0, -1)) as string[]);
    expect(acknowledged.filter(({ value }) => !stored.has(value))).toEqual([]);
    expect(event.isPlanned ? errors : []).toEqual([]);
    // A lost reply ends with an error.
    const fromMs = Math.max(electedMs, errors.length > 0 ? beganMs + row.lostReplyMs : 0);
    expect(writer.gapBetween(fromMs, endedMs)).toBeLessThan(Math.min(resumeMsMax, endedMs - fromMs));
  });
});
