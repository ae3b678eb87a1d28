/**
 * Resets a running Tessera, and reads what clients can see of its state, so that the pool (server-pool.ts) can compare
 * it with that of the new server. A new directive or INFO field is compared unless this file excludes it.
 */
import { readdirSync } from 'node:fs';
import { options } from '../../src/config/options.ts';
import type { RespClient, Word } from './resp-client.ts';
import { ReplyError, type Reply } from './resp-reply.ts';

export type Settings = Readonly<Record<string, string>>;
export type ServerState = Readonly<Record<string, string>>;

const resets = [
  'CLIENT UNPAUSE',
  'CLIENT KILL TYPE normal',
  'CLIENT KILL TYPE pubsub',
  'ACL SETUSER default reset on nopass sanitize-payload ~* &* +@all',
  // No command reads these switches.
  'DEBUG SET-ACTIVE-EXPIRE 1',
  'DEBUG SET-ALL-COLD 0',
  'DEBUG PAUSE-WALKS 0',
  'DEBUG QUICKLIST-PACKED-THRESHOLD 0',
  'FLUSHALL SYNC',
  'SCRIPT FLUSH SYNC',
  'FUNCTION FLUSH SYNC',
  'HOTKEYS STOP',
  'HOTKEYS RESET',
  'DEBUG ARENA CHECK',
];
const statisticsResets = [
  'ACL LOG RESET',
  'LATENCY RESET',
  'COMMANDLOG RESET LARGE-REQUEST',
  'COMMANDLOG RESET LARGE-REPLY',
  'SLOWLOG RESET',
  'CONFIG RESETSTAT',
];
const questions = ['ACL LIST', 'ACL LOG', 'FUNCTION LIST', 'LATENCY LATEST', 'HOTKEYS GET'];

/** INFO fields that measure time, the process's memory and threads, or the traffic of the reset itself. */
const measurements = new RegExp(
  `^(${[
    'server_time_usec|uptime_.*|lru_clock|used_cpu_.*|eventloop_.*|instantaneous_.*|expire_cycle_cpu_milliseconds',
    'oldest_request|request(stat)?_.*|latency_percentiles_.*|lock_wait.*',
    'used_memory_(rss|peak|lua|vm).*|allocator_.*|rss_overhead_.*|mem_(fragmentation|process)_.*|mem_clients_normal',
    'maxmemory_(room|effective|fullness)',
    '(shard|worker|door|sockets|io_thread_)\\d*|main_thread|running_workers|client_recent_max_.*',
    'total_net_(in|out)put_bytes|(total|io_threaded)_(reads|writes)_processed',
    // Each loan has another port. FLUSHALL counts as a change, and only a snapshot clears that count.
    'tcp_port|listener0|rdb_changes_since_last_save',
  ].join('|')})$`,
);

/** Removes clients, users, data, scripts and functions, and restores `settings`. Throws at an error reply. */
export async function resetServer(client: RespClient, settings: Settings): Promise<void> {
  const current = await readSettings(client);
  await configure(
    client,
    Object.fromEntries(Object.entries(settings).filter(([name, value]) => current[name] !== value)),
  );
  for (const user of (await call(client, 'ACL', 'USERS')) as string[]) {
    if (user !== 'default') await call(client, 'ACL', 'DELUSER', user);
  }
  for (const line of resets) await call(client, ...line.split(' '));
}

export async function resetStatistics(client: RespClient): Promise<void> {
  for (const line of statisticsResets) await call(client, ...line.split(' '));
}

export async function configure(client: RespClient, settings: Settings): Promise<void> {
  const words = Object.entries(settings).flat();
  if (words.length > 0) await call(client, 'CONFIG', 'SET', ...words);
}

/** Returns all directives but `port`. */
export async function readSettings(client: RespClient): Promise<Settings> {
  // A pattern does not match hidden directives.
  const words = (await call(client, 'CONFIG', 'GET', ...Object.keys(options))) as string[];
  return Object.fromEntries(
    words.flatMap((name, i) => (i % 2 === 0 && name !== 'port' ? [[name, words[i + 1]!]] : [])),
  );
}

/** Resets the statistics, and returns the state of the server whose directory is `dir`. */
export async function readState(client: RespClient, dir: string): Promise<ServerState> {
  await resetStatistics(client);
  const state: Record<string, string> = { files: readdirSync(dir).join(' ') };
  for (const [, name, value] of String(await call(client, 'INFO', 'everything')).matchAll(/^([^#:\r\n]+):(.*)/gm)) {
    if (!measurements.test(name!)) state[name!] = name!.startsWith('cmdstat_') ? value!.split(',')[0]! : value!;
  }
  for (const line of questions) state[line] = JSON.stringify(await call(client, ...line.split(' ')));
  for (const [name, value] of Object.entries(await readSettings(client))) state[`CONFIG GET ${name}`] = value;
  return { ...state, clock: (await hasHostTime(client)) ? 'right' : 'moved or frozen' };
}

async function hasHostTime(client: RespClient): Promise<boolean> {
  const readMs = async (): Promise<number> => {
    const [seconds, microseconds] = (await call(client, 'TIME')) as string[];
    return Number(seconds) * 1000 + Number(microseconds) / 1000;
  };
  const [beforeMs, firstMs, secondMs, afterMs] = [Date.now(), await readMs(), await readMs(), Date.now()];
  // Both processes round the host's time to a millisecond.
  return firstMs >= beforeMs - 2 && firstMs < secondMs && secondMs <= afterMs + 2;
}

async function call(client: RespClient, ...words: Word[]): Promise<Reply> {
  const reply = await client.call(...words);
  if (reply instanceof ReplyError) throw new Error(`${words.join(' ')}: ${reply.text}`);
  return reply;
}
