/**
 * `tessera backup …` writes a node's data to a file. It fetches the data over the node's client port. Exit codes: 0 done, 1
 * failed, 2 wrong arguments.
 */
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Socket } from 'node:net';
import { syncDirectory } from '../base/sync-directory.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { Payload } from '../protocol/payload.ts';
import { type BackupRequest, parseBackupArguments } from './arguments.ts';
import { formatAmount } from './amounts.ts';
import { openSocket } from './connect.ts';
import { reasonOf } from './reason.ts';
import { processTerminal } from './terminal.ts';
import { backupUsage, CommandError, UsageError } from './usage.ts';

/** The longest silence before the command gives up. A node that is making a snapshot says something every few seconds. */
const silenceMsMax = 60_000;
const lineBytesMax = 4096;

/** Runs the command. `argv` has the words after `tessera backup`. */
export async function runBackupCommand(argv: readonly string[]): Promise<void> {
  const terminal = processTerminal();
  try {
    const request = parseBackupArguments(argv, process.env);
    if (request.action === 'help') return terminal.say(backupUsage.trimEnd());
    terminal.say(`${request.path}: ${formatAmount(await fetchData(request))}`);
  } catch (error) {
    process.exitCode = error instanceof UsageError ? 2 : 1;
    const advice = error instanceof UsageError ? '\n"tessera backup --help" tells how.' : '';
    terminal.complain(`tessera backup: ${error instanceof CommandError || error instanceof UsageError ? error.message : reasonOf(error)}${advice}`);
  }
}

/** Fetches the data. Resolves with the size of the file. An earlier file at `path` is only replaced when the new one is complete. */
async function fetchData({ from, access, path }: BackupRequest): Promise<number> {
  const temporary = `${path}.part-${process.pid}`;
  const file = await open(temporary, 'w', 0o600);
  try {
    const source = new Source(openSocket(from, access));
    try {
      const { login } = access;
      if (login !== undefined) await source.ask('AUTH', ...(login.user === undefined ? [] : [login.user]), login.password);
      // Servers that do not know one of these options go on without it.
      for (const words of [['capa', 'eof'], ['rdb-only', '1']]) await source.ask('REPLCONF', ...words).catch(() => undefined);
      const payload = new Payload(await source.ask('SYNC'));
      while (!payload.isWhole) await file.writeFile(payload.take(await source.chunk()).file);
      await file.sync();
      await rename(temporary, path);
      syncDirectory(dirname(path));
      return payload.receivedBytes;
    } finally {
      source.close();
    }
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Reads what a node sends: first lines, then the file. */
class Source {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
    socket.setTimeout(silenceMsMax, () => socket.destroy(new Error(`nothing came within ${silenceMsMax / 1000} s`)));
  }

  /** Sends a command and resolves with the first line of the answer. Throws CommandError with the text of an error reply. */
  async ask(...words: readonly string[]): Promise<string> {
    this.#socket.write(encodeRequest(...words));
    for (;;) {
      const line = await this.#line();
      if (line.startsWith('-')) throw new CommandError(reasonOf(new Error(line.slice(1))));
      // Empty lines are only signs of life.
      if (line !== '') return line;
    }
  }

  async chunk(): Promise<Buffer> {
    const rest = this.#rest;
    this.#rest = Buffer.alloc(0);
    if (rest.length > 0) return rest;
    const { done, value } = await this.#chunks.next();
    if (done === true) throw new CommandError('the node closed the connection before all was there; its log says why');
    return value;
  }

  close(): void {
    this.#socket.destroy();
  }

  async #line(): Promise<string> {
    let bytes = await this.chunk();
    for (let end = bytes.indexOf('\n'); ; end = bytes.indexOf('\n')) {
      if (end >= 0) {
        this.#rest = bytes.subarray(end + 1);
        return bytes.toString('latin1', 0, end).trimEnd();
      }
      if (bytes.length > lineBytesMax) throw new CommandError('what answers there is no server of this kind');
      bytes = Buffer.concat([bytes, await this.chunk()]);
    }
  }
}
