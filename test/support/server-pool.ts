/**
 * Warm Tesseras that tests borrow. Each process of vitest has a pool, whose servers outlive its test files.
 *
 * They run as users' servers do: the launcher starts the shipped bundle, with `cores 16` and threads on demand, and
 * each door rehearses. Only the assertions and the head start (head-start.ts) are the tests' own.
 *
 * A returned server is reset, and kept only if its state equals the one that it had when new (server-reset.ts). Any
 * other is stopped. A kept server moves to another port, out of reach of its former clients, and sleeps under SIGSTOP.
 * A start costs as much CPU time as four by `startTessera`, so a server that is sure to be refused, such as a replica,
 * had better come from there.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultValues } from '../../src/config/options.ts';
import { atProcessExit, fileEndings } from './at-exit.ts';
import { claimPort } from './free-port.ts';
import { RespClient } from './resp-client.ts';
import { configure, readSettings, readState, resetServer, resetStatistics } from './server-reset.ts';
import type { ServerState, Settings } from './server-reset.ts';
import { Server } from './server.ts';
import { startRedis, startTessera, subjectIsRedis } from './start-server.ts';
import { removeTempDir } from './temp-dir.ts';
import { drawThreads } from './thread-mix.ts';
import { patienceMs, until } from './until.ts';

export interface BorrowOptions {
  /** Sixteen when absent. Name a number only if the test depends on it: each needs servers of its own. */
  readonly shards?: number;
  /** Directives that CONFIG SET accepts. */
  readonly config?: Settings;
}

interface Member {
  readonly server: Server;
  /** The numbers of shards and doors, which a running server cannot change. */
  readonly kind: string;
  readonly newSettings: Settings;
  readonly newState: ServerState;
  port: number;
}

const manyCoresShardCount = 16;
/** A server takes about 200 MB. */
const idleCountMax = 4;
/** A server that takes longer for a command of the reset is probably paused or busy. */
const resetTimeoutMs = 5000;
/** Killed clients and freed memory may show in INFO a little later. */
const settleTimeoutMs = 50;

const idle: Member[] = [];
const loans = new Set<Loan>();
fileEndings.push(endLoans);

/** Returns a Tessera that is as new, with an empty log. `stop` or the end of the test file gives it back. */
export async function borrowTessera({ shards, config = {} }: BorrowOptions = {}): Promise<Loan> {
  const doors = drawThreads()['io-threads']!;
  const shardCount = shards ?? (doors === '1' ? manyCoresShardCount : 2);
  const kind = `${shardCount} ${doors}`;
  const index = idle.findLastIndex((member) => member.kind === kind);
  const member = index < 0 ? await startMember(kind, shardCount, doors) : idle.splice(index, 1)[0]!;
  const { server, port } = member;
  process.kill(server.pid, 'SIGCONT');
  try {
    await withClient(port, async (client) => {
      await configure(client, config);
      // Once this line has come through the pipe, so have all lines of earlier loans.
      const mark = `lent on port ${port}`;
      await client.call('DEBUG', 'LOG', mark);
      await until('the log has the mark', () => server.log.includes(mark));
      await resetStatistics(client);
    });
  } catch (error) {
    await server.kill();
    throw error;
  }
  return new Loan(member);
}

/** As `startSubject`, but a Tessera is borrowed. */
export async function borrowSubject(options: BorrowOptions = {}): Promise<Server> {
  return await (subjectIsRedis() ? startRedis(options) : borrowTessera(options));
}

/** Takes back all servers that the test file still has. */
export async function endLoans(): Promise<void> {
  await Promise.all([...loans].map((loan) => loan.stop()));
}

/** One test's handle of a pooled server. After `stop` or `kill` it has no effect on the process. */
export class Loan extends Server {
  /** Why the pool did not keep the server. */
  refusal: string | undefined;
  readonly #member: Member;
  readonly #logStart: number;
  #logEnd: number | undefined;

  constructor(member: Member) {
    super({ owner: member.server, address: { ...member.server.address, port: member.port } });
    this.#member = member;
    this.#logStart = member.server.log.length;
    loans.add(this);
  }

  override get log(): string {
    return this.#member.server.log.slice(this.#logStart, this.#logEnd);
  }

  /** Gives the server back. Throws if it has crashed, or if it is refused and does not stop in order. */
  override async stop(): Promise<void> {
    if (!loans.delete(this)) return;
    Server.inUse.delete(this);
    const { server } = this.#member;
    this.#logEnd = server.log.length;
    try {
      await renew(this.#member);
    } catch (error) {
      this.refusal = (error as Error).message;
      return await server.stop();
    }
    process.kill(server.pid, 'SIGSTOP');
    idle.push(this.#member);
    if (idle.length > idleCountMax) await idle.shift()!.server.kill();
  }

  override async kill(): Promise<void> {
    if (loans.delete(this)) await super.kill();
  }
}

async function startMember(kind: string, shards: number, doors: string): Promise<Member> {
  const dir = mkdtempSync(join(tmpdir(), 'tessera-pool-'));
  atProcessExit(() => removeTempDir(dir));
  // Runs and files that ask for several doors get them all at once.
  const threads = doors === '1' ? { hasManyCores: true } : { config: { 'io-threads': doors } };
  const server = await startTessera({
    ...threads,
    // A user leaves the shards to `cores`.
    ...(threads.hasManyCores && shards === manyCoresShardCount ? {} : { shards }),
    config: { ...threads.config, loglevel: 'debug' },
    environment: { TESSERA_SKIP_REHEARSAL: 'no' },
    dir,
    asOperatorsDo: true,
    outlivesFile: true,
  });
  const { port } = server.address;
  try {
    return await withClient(port, async (client) => {
      await checkRehearsals(server, Number(doors));
      await configure(client, { loglevel: defaultValues().loglevel });
      return { server, kind, port, newSettings: await readSettings(client), newState: await readState(client, dir) };
    });
  } catch (error) {
    await server.kill();
    throw error;
  } finally {
    Server.inUse.delete(server);
  }
}

/** Throws if a rehearsal has met an error or a broken assertion, which the server only logs. */
async function checkRehearsals(server: Server, doorCount: number): Promise<void> {
  const outcomes = (): string[] => server.log.match(/^.*"(Warmed up"|The warm-up has failed).*(?=\n)/gm) ?? [];
  await until('each door has ended its rehearsal', () => outcomes().length >= doorCount);
  const failure = outcomes().find((line) => !line.includes('"problems":[]'));
  if (failure !== undefined) throw new Error(`a rehearsal has gone wrong: ${failure}`);
}

/** Resets a server. Throws unless it is as new afterwards. */
async function renew(member: Member): Promise<void> {
  const { server, newSettings, newState } = member;
  const reset = async (client: RespClient): Promise<void> => {
    member.port = await claimPort();
    await configure(client, { port: String(member.port) });
    await resetServer(client, newSettings);
    let changes: string[] = [];
    const isAsNew = async (): Promise<boolean> => {
      const state = await readState(client, server.dir);
      const names = Object.keys({ ...state, ...newState }).filter((name) => state[name] !== newState[name]);
      changes = names.map((name) => `${name} is ${state[name]}, and was ${newState[name]}`);
      return changes.length === 0;
    };
    await until('the server is as new', isAsNew, settleTimeoutMs).catch(async () => {
      if (!(await isAsNew())) throw new Error(changes.join('; '));
    });
  };
  await withClient(member.port, reset, resetTimeoutMs);
  if (server.log.includes('internal error')) throw new Error('it has logged an internal error');
}

async function withClient<T>(
  port: number,
  action: (client: RespClient) => Promise<T>,
  replyTimeoutMs = patienceMs,
): Promise<T> {
  const client = await RespClient.connect({ host: '127.0.0.1', port }, { replyTimeoutMs });
  try {
    const result = await action(client);
    // The next client must not find this one in CLIENT LIST.
    client.socket.end();
    await client.readToEnd();
    return result;
  } finally {
    client.close();
  }
}
