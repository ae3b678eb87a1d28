/**
 * Makes an RDB file of one point of an archive. Only a server can execute the stream, so one is started for that: a standby that goes no further
 * than the point. It listens on a socket in a private directory alone, and ends with this process (lifecycle/leash.ts).
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Share } from '../../archive/moment.ts';
import { Client } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import { parseInfo } from '../replies.ts';
import { CommandError } from '../usage.ts';
import type { Place } from './requests.ts';

const shardCountMax = 4;
const lookMs = 25;
const lastWordsMax = 1000;

/** Calls `use` with the path of the file, which is removed afterwards. Throws CommandError. */
export async function withPoint<T>(place: Place, share: Share, signal: AbortSignal, use: (path: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-restore-'));
  try {
    await writePoint(place, share, directory, signal);
    return await use(join(directory, 'dump.rdb'));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function writePoint(place: Place, { line, point: { term, atMs } }: Share, directory: string, signal: AbortSignal): Promise<void> {
  const moment = `${line.name} ${Math.max(atMs, line.sinceMsOf(term))} ${term.id}`;
  const socketPath = join(directory, 'socket');
  const directives = {
    'dir': directory, 'port': 0, 'unixsocket': socketPath, 'save': '', 'loglevel': 'warning', 'databases': term.databases, 'io-threads': 1,
    'shards': Math.min(shardCountMax, availableParallelism()), 'archive-standby': 'yes', 'archive-url': place.url, 'archive-endpoint': place.endpoint,
    'archive-region': place.region, 'archive-key-file': place.keyFile, 'archive-instance-metadata': place.usesInstanceMetadata ? 'yes' : 'no',
    // It is never promoted, so it needs none of the stream that it has executed.
    'archive-buffer-size': '1mb',
  };
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...Object.entries(directives).flatMap(([name, value]) => [`--${name}`, String(value)])], {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'], signal, killSignal: 'SIGKILL',
    env: { ...process.env, NOTIFY_SOCKET: undefined, TESSERA_LEASH: '3', TESSERA_LEASH_DIRECTORY: directory, TESSERA_ARCHIVE_MOMENT: moment },
  });
  let words = '';
  for (const output of [child.stdout!, child.stderr!]) output.on('data', (bytes: Buffer) => { words = `${words}${bytes}`.slice(-lastWordsMax); });
  const ended = new Promise<string>((resolve) => { child.on('error', (error) => resolve(reasonOf(error))).on('close', (code, by) => resolve(by ?? `code ${code}`)); });
  const ready = new Promise((resolve) => { child.stdio[3]!.on('error', () => undefined).on('data', resolve); });
  try {
    if (typeof await Promise.race([ready, ended]) === 'string') throw new Error('it has not started');
    await save(await Client.connect({ socketPath }, { silenceMsMax: 0 }));
  } catch (error) {
    if (error instanceof CommandError) throw error;
    const end = await Promise.race([ended, delay(1000, reasonOf(error))]);
    const advice = end === 'SIGKILL' ? ', probably for lack of memory' : `:\n${words.trim()}`;
    throw new CommandError(`the server that loads the archive has failed (${end})${advice}`, { cause: error });
  } finally {
    child.kill('SIGKILL');
    await ended;
  }
}

async function save(client: Client): Promise<void> {
  try {
    for (;; await delay(lookMs)) {
      const info = parseInfo(await client.text('INFO', 'archive'));
      if (info.get('archive_error')) throw new CommandError(info.get('archive_error'));
      if (info.get('archive_standby_time') === '0') continue;
      const errorCount = Number(info.get('archive_standby_errors'));
      if (errorCount > 0) throw new CommandError(`${errorCount} commands in the archive fail here, so the data would be wrong: use the release that wrote it, or a newer one`);
      return void await client.call('SAVE');
    }
  } finally {
    client.close();
  }
}
