/**
 * Loads commands that redis-server has logged. They may concern keys of several shards, so they go through the door like those of
 * a client. As in redis-server, nothing expires meanwhile and maxmemory does not hold. An error that the server which
 * logged the command would give too is logged, and loading goes on. Any other error stops the load.
 */
import { foreignChunkBytes } from '../../base/capacities.ts';
import type { Logger } from '../../base/logger.ts';
import { Setting } from '../../channel/control.ts';
import { quoteWord } from '../../base/words.ts';
import { lookup, lookupForClient, rows } from '../../commands/table/table.ts';
import { AofStream } from '../../persistence/aof-stream.ts';
import { diskFiles } from '../../persistence/files.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import type { FoundKey } from '../../persistence/rdb/found-key.ts';
import { LeftOut } from '../../persistence/rdb/left-out.ts';
import * as errors from '../../protocol/errors.ts';
import { hasFailedThereToo, isCausedByData } from '../../replication/replay-errors.ts';
import { InternalClient } from '../doors/internal-client.ts';
import type { Host } from '../host.ts';
import { loadInPlace } from './load-in-place.ts';
import { tellLeftOut, watchValues } from './odd-values.ts';
import { ParallelLoad } from './parallel-load.ts';

/** What is needed of the node to load data through the door. */
export interface LoadingHost extends Pick<Host,
  | 'config' | 'door' | 'doors' | 'hiddenDatabases' | 'logger' | 'noteDefect' | 'order' | 'persistence' | 'pool'
  | 'setting' | 'workers'
> {}

/** Failed commands beyond this number are only counted. */
const failuresShownMax = 20;
const damagedKind = 'a value that is damaged';

/** Executes the commands of `stream`. Throws PersistenceError. */
export async function loadThroughDoor(server: LoadingHost, stream: AofStream): Promise<void> {
  const client = new InternalClient(server.door, { isReplaying: true, keepsErrors: true });
  const requests = new Requests();
  const failures = new Failures(server.logger, stream.leftOut);
  const tellOddValues = watchValues(server);
  const endLoading = beginLoading(server);
  try {
    for (let isMore = true; isMore;) {
      isMore = stream.next();
      const largeKey = isMore ? stream.largeKey() : undefined;
      if (isMore && largeKey === undefined) {
        requests.add(stream);
        if (requests.byteCount < foreignChunkBytes) continue;
      }
      const { commands, bytes } = requests.take();
      const replies = await client.executeAll(bytes);
      for (const [i, reply] of replies.entries()) if (reply instanceof Error) failures.note(commands[i]!, reply.message);
      if (largeKey !== undefined) await storeLargeKey(server, stream, largeKey);
    }
    failures.end();
    tellOddValues(stream.path);
    tellLeftOut(server.logger, stream.path, stream.leftOut);
  } catch (error) {
    if (error instanceof PersistenceError) throw error;
    throw new PersistenceError(`The append only file ${stream.path} cannot be loaded: ${(error as Error).message}`, { cause: error });
  } finally {
    client.close();
    endLoading();
  }
}

/** A request would have to hold the whole value, so its shard reads it from the file. */
async function storeLargeKey(server: LoadingHost, { path, leftOut }: AofStream, found: FoundKey): Promise<void> {
  const { databaseCount } = server.pool.keyspaces[0]!;
  const load = new ParallelLoad(server, { origin: 'log', path, databaseCount, skipsUnreadable: leftOut.takesRest });
  await load.put(found);
  if (load.counts.damagedCount > 0) leftOut.noteKey(damagedKind);
}

/**
 * Replaces all data by that of a snapshot with commands between its keys, as Valkey sends it when it makes one without a fork. As with
 * Valkey, clients are told meanwhile that data is loading. Returns what the file says of its place in replication. Throws
 * PersistenceError, and then the old data is there as before.
 */
export async function loadWithCommands(server: LoadingHost, path: string): Promise<Readonly<Record<string, string>>> {
  const { config: { values }, door } = server;
  const stream = new AofStream(diskFiles, [path], { loadTruncated: false, leftOut: new LeftOut(values['skip-unreadable-keys']) });
  const wasLoading = door.loading;
  door.loading = true;
  try {
    await loadInPlace(server, () => loadThroughDoor(server, stream));
    return stream.facts;
  } finally {
    door.loading = wasLoading;
    stream.close();
  }
}

/** Stops expiry and lifts the limit on memory until the returned function is called. */
export function beginLoading(server: Pick<Host, 'pool' | 'setting'>): () => void {
  const { settings } = server.pool.control;
  const [keepsAllKeys, activeExpire] = [settings[Setting.keepsAllKeys]!, settings[Setting.activeExpire]!];
  server.setting(Setting.keepsAllKeys, 1);
  server.setting(Setting.activeExpire, 0);
  return () => {
    server.setting(Setting.keepsAllKeys, keepsAllKeys);
    server.setting(Setting.activeExpire, activeExpire);
  };
}

/** The name of a command and its place in the files. */
interface Command {
  readonly name: string;
  /** What RESTORE makes; other commands leave it out. */
  readonly key?: string;
  readonly path: string;
  readonly offset: number;
}

/** Collects commands of a log as a client would send them. */
class Requests {
  #commands: Command[] = [];
  #chunks: Buffer[] = [];
  #db = 0;
  byteCount = 0;

  add(stream: AofStream): void {
    const name = stream.argument(0);
    const { bytes, index, path, commandOffset: offset } = stream;
    const id = idOfLogged(bytes, index[0]!, index[1]!);
    if (id < 0) {
      throw new PersistenceError(
        `Unknown command '${name}' reading the append only file ${path} at byte ${offset}. `
        + 'On the server that wrote it, run BGREWRITEAOF, which leaves values in place of commands, then start again');
    }
    if (stream.db !== this.#db) {
      const db = String(stream.db);
      this.#push(Buffer.from(`*2\r\n$6\r\nSELECT\r\n$${db.length}\r\n${db}\r\n`));
      this.#commands.push({ name: 'SELECT', path, offset });
      this.#db = stream.db;
    }
    this.#commands.push(name === 'RESTORE' ? { name, path, offset, key: stream.argument(1) } : { name, path, offset });
    this.#push(requestOf(stream, id));
  }

  take(): { readonly commands: readonly Command[]; readonly bytes: Buffer } {
    const taken = { commands: this.#commands, bytes: Buffer.concat(this.#chunks) };
    this.#commands = [];
    this.#chunks = [];
    this.byteCount = 0;
    return taken;
  }

  #push(bytes: Buffer): void {
    this.#chunks.push(bytes);
    this.byteCount += bytes.length;
  }
}

/**
 * Returns the command's id. redis-server logs a client's command by the name that the client used (rename-command), and commands
 * that it makes itself by their original name.
 */
function idOfLogged(bytes: Uint8Array, offset: number, length: number): number {
  const id = lookupForClient(bytes, offset, length);
  return id < 0 ? lookup(bytes, offset, length) : id;
}

/** Returns the command as a request under its original name. */
function requestOf({ request, bytes, index, argc }: AofStream, id: number): Buffer {
  const [offset, length] = [index[0]!, index[1]!];
  if (lookup(bytes, offset, length) === id) return Buffer.from(request);
  const { name } = rows[id]!;
  const behindName = bytes.byteOffset + offset + length - request.byteOffset;
  return Buffer.concat([Buffer.from(`*${argc}\r\n$${name.length}\r\n${name}`), request.subarray(behindName)]);
}

/** Logs commands that have failed. Throws PersistenceError for failures by which data would be lost that the other server had. */
class Failures {
  readonly #logger: Logger;
  readonly #leftOut: LeftOut;
  #count = 0;

  constructor(logger: Logger, leftOut: LeftOut) {
    this.#logger = logger;
    this.#leftOut = leftOut;
  }

  note({ name, key, path, offset }: Command, reply: string): void {
    if (name === 'SELECT') throw new PersistenceError(`The append only file ${path} holds keys of a database that does not exist, at byte ${offset}: set databases to more`);
    if (reply.startsWith('OOM ')) throw new PersistenceError(`There is not enough memory for the data in the append only file ${path}`);
    if (reply === errors.badDumpFormat || reply === errors.badDumpPayload) {
      if (this.#leftOut.takesRest) return this.#leftOut.noteKey(damagedKind);
      throw new PersistenceError(`${path} cannot be loaded: before byte ${offset} it has a value of the key ${quoteWord(key ?? '')} that is damaged or not known here. `
        + 'On the server that wrote the file, delete that key and run BGREWRITEAOF, then start again with the new files. '
        + 'Or set skip-unreadable-keys to yes, and the rest is loaded without it');
    }
    const isOwn = !hasFailedThereToo(reply) && !isCausedByData(reply, name);
    if (isOwn && !this.#leftOut.takesRest) {
      throw new PersistenceError(
        `${path} cannot be loaded: its command ${name} at byte ${offset} cannot be applied here (${reply}). ` +
          'On the server that wrote it, run BGREWRITEAOF, which leaves values in place of commands, then start again',
      );
    }
    this.#count++;
    if (this.#count > failuresShownMax) return;
    const outcome = isOwn ? 'and is left out' : 'as it did when it was written';
    this.#logger.warning(`${name} in the append only file answers with an error, ${outcome}`, {
      reply, path, offset,
    });
  }

  end(): void {
    if (this.#count > failuresShownMax) this.#logger.warning(`${this.#count} commands of the append only file answered with an error`);
  }
}
