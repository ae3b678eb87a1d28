/**
 * The snippets of docs/group-clients.md execute a write once whose reply is late or lost, and go on at a new primary.
 * A replica is stopped first, so the primary executes each library's INCR, but withholds the reply.
 * Only a planned stop meets libraries that write without a pause.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { atExit } from '../support/at-exit.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { until } from '../support/until.ts';
import { blocksOf, Reader } from './reader.ts';
import { glide, type Library, libraries as usual } from './snippet-programs.ts';

const hosts = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];
const backlog = 32;
const patienceMs = 60_000;

const cli = (host: string): string => `redis-cli -h ${host} -a PASSWORD --no-auth-warning`;

describe.runIf(hasRedis()).each([
  { fault: 'is slow', presents: 'yes', libraries: [...usual, glide] },
  { fault: 'loses the reply', presents: 'yes', libraries: [...usual, glide] },
  { fault: 'is stopped', presents: 'yes', libraries: [...usual, glide] },
  { fault: 'dies', presents: 'no', libraries: usual },
  { fault: 'dies', presents: 'yes', libraries: [glide] },
  { fault: 'hangs', presents: 'no', libraries: usual },
  { fault: 'hangs', presents: 'yes', libraries: [glide] },
  { fault: 'loses its host', presents: 'yes', libraries: [...usual, glide] },
])('with group-present-as-primary $presents, and a primary that $fault', ({ fault, presents, libraries }) => {
  const endings = new AsyncDisposableStack();
  const installed = libraries.filter((library) => library.isInstalled());
  const writers = new Map<Library, Writer>();
  let reader: Reader;
  /** The primary, the replica that is stopped, and the member behind the load balancer. */
  let members: [primary: string, stopped: string, other: string];

  class Writer {
    /** `ok` or `error` for each key. */
    readonly outcomes = new Map<string, string>();
    /** The outcomes of all increments of the library's own key. */
    readonly stream: string[] = [];
    readonly command: readonly string[];
    #streamKey: string | undefined;
    readonly #input;

    constructor(command: readonly string[]) {
      const child = spawn(command[0]!, command.slice(1), { stdio: ['pipe', 'pipe', 'ignore'] });
      atExit(() => child.kill('SIGKILL'));
      endings.defer(() => void child.kill('SIGKILL'));
      this.command = command;
      this.#input = child.stdin.on('error', () => {});
      createInterface(child.stdout).on('line', (line) => this.#note(...(line.split(' ') as [string, string])));
    }

    /** Keeps a second key in the program's input, so that it nearly always has a command in flight. */
    keepWriting(key: string): void {
      this.#streamKey = key;
      this.increment(key);
      this.increment(key);
    }

    endWriting(): void {
      this.#streamKey = undefined;
    }

    #note(key: string, outcome: string): void {
      // valkey-glide logs to its standard output.
      if (!['ok', 'error', 'forgotten'].includes(outcome)) return;
      this.outcomes.set(key, outcome);
      if (key !== 'before' && key !== 'after') this.stream.push(outcome);
      if (key === this.#streamKey) this.increment(key);
    }

    increment(key: string): void {
      this.#input.write(`${key}\n`);
    }

    async outcomeOf(key: string): Promise<string> {
      await until(`INCR ${key} ends`, () => this.outcomes.has(key), patienceMs);
      return this.outcomes.get(key)!;
    }

    /** Goes on as an application would, until an increment succeeds. */
    async succeed(key: string): Promise<void> {
      await until(
        `INCR ${key} succeeds`,
        async () => {
          this.outcomes.delete(key);
          this.increment(key);
          return (await this.outcomeOf(key)) === 'ok';
        },
        patienceMs,
      );
    }
  }

  /** Returns a library's snippet with the primary as its first Sentinel. */
  function snippetOf({ name }: Library): string {
    const text = reader.here(blocksOf('docs/group-clients.md', name)[0]!.text);
    return text.replaceAll(/127\.0\.0\.[234]/g, (host) => members[hosts.indexOf(host)]!);
  }

  async function startBalancer(): Promise<void> {
    const address = { host: members[2], port: Number(reader.here('6379')) };
    const balancer = createServer((client) => {
      const member = connect(address).on('error', () => client.destroy());
      client.on('error', () => member.destroy());
      client.pipe(member).pipe(client);
    });
    await once(balancer.listen(address.port, '127.0.0.1'), 'listening');
    endings.defer(() => void balancer.close());
  }

  async function pidOf(host: string): Promise<number> {
    return Number(/process_id:(\d+)/.exec(await reader.run(`${cli(host)} INFO server`))![1]);
  }

  /** The system ignores new connections to a stopped process whose backlog is full, as a lost host does. */
  function fillBacklog(host: string): void {
    for (let i = 0; i < 2 * backlog; i++) {
      const socket = connect({ host, port: Number(reader.here('6379')) }).on('error', () => {});
      endings.defer(() => void socket.destroy());
    }
  }

  async function stopWhileWriting(primaryPid: number): Promise<void> {
    for (const [{ name }, writer] of writers) writer.keepWriting(name);
    for (const [{ name }, writer] of writers) await writer.outcomeOf(name);
    process.kill(primaryPid, 'SIGTERM');
    await until('the primary has ended', () => !isAlive(primaryPid), patienceMs);
    for (const writer of writers.values()) writer.endWriting();
  }

  beforeAll(async () => {
    if (installed.length === 0) return;
    reader = endings.use(await Reader.withPorts());
    const [member] = blocksOf('docs/high-availability.md')[0]!.text.replaceAll(/ +#.*/g, '').split('\n');
    const timeout = `--group-timeout ${['is slow', 'loses the reply'].includes(fault) ? 15_000 : 2000}`;
    const options = `--group-present-as-primary ${presents} --tcp-backlog ${backlog} ${timeout}`;
    for (const host of hosts) await reader.run(`${member} ${options}`, host);
    const info = (host: string): string => `${cli(host)} INFO group`;
    await reader.waitFor(hosts.map(info).join('\n'), 'group_in_sync_members:3');
    const answer = await reader.run(`${cli(hosts[0]!)} SENTINEL GET-MASTER-ADDR-BY-NAME mymaster`);
    const primary = /127[\d.]+/.exec(answer)![0];
    members = [primary, ...hosts.filter((host) => host !== primary)] as typeof members;
    const [primaryPid, replicaPid] = [await pidOf(primary), await pidOf(members[1])];
    await startBalancer();
    for (const library of installed) writers.set(library, new Writer(library.command(snippetOf(library))));
    for (const writer of writers.values()) await writer.succeed('before');
    if (fault === 'is stopped') return await stopWhileWriting(primaryPid);

    process.kill(replicaPid, 'SIGSTOP');
    for (const [{ name }, writer] of writers) writer.increment(name);
    await reader.waitFor(`${cli(members[2])} INFO keyspace`, `keys=${installed.length + 1},`);
    // The libraries give up by their timeouts before the primary gives up the replica.
    if (fault === 'is slow') for (const [{ name }, writer] of writers) await writer.outcomeOf(name);
    else if (fault === 'loses the reply') await reader.run(`${cli(primary)} CLIENT KILL USER default TYPE normal`);
    else process.kill(primaryPid, fault === 'dies' ? 'SIGKILL' : 'SIGSTOP');
    if (fault === 'loses its host') fillBacklog(primary);
    process.kill(replicaPid, 'SIGCONT');
  });

  afterAll(() => endings.disposeAsync());

  test.for(libraries)('$name has repeated no write, and it and a new client go on', async (library, { skip }) => {
    if (!installed.includes(library)) skip('the library is not installed');
    const writer = writers.get(library)!;
    await writer.outcomeOf(library.name);
    await Promise.all([writer.succeed('after'), new Writer(writer.command).succeed('after')]);
    const count = Number(JSON.parse(await reader.run(`${cli(members[2])} GET ${library.name}`)));
    expect(writer.stream).not.toContain('forgotten');
    expect(count).toBeGreaterThanOrEqual(Math.max(1, writer.stream.filter((outcome) => outcome === 'ok').length));
    expect(count).toBeLessThanOrEqual(writer.stream.length);
  });
});
