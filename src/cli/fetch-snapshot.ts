/** Fetches a snapshot of a node over its client port, as a replica would, and writes it to a file or a stream. */
import { createHash } from 'node:crypto';
import { open, rm, stat } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { renameFile } from '../base/durable-file.ts';
import { withheldFact } from '../persistence/rdb/saved-settings.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { Payload } from '../protocol/payload.ts';
import { openSocket } from './connect.ts';
import type { Access, Address } from './connect.ts';
import { expectIdentity } from './identity.ts';
import { reasonOf } from './reason.ts';
import { writeOutput } from './standard-streams.ts';
import { CommandError } from './usage.ts';

export interface SnapshotRequest {
  readonly from: Address;
  readonly access: Access;
  readonly path: string;
  readonly signal: AbortSignal;
  /** Called with the size of each piece that has been written. */
  readonly onBytes?: (count: number) => void;
  /** Called with what a complete snapshot lacks. */
  readonly warn: (text: string) => void;
}

/** The longest silence before the command gives up. A node that is making a snapshot says something every few seconds. */
const silenceMsMax = 60_000;
const lineBytesMax = 4096;
/** The start of that auxiliary field, and the number of bytes within which a file has it. */
const withheldField = Buffer.from([0xfa, withheldFact.length, ...Buffer.from(withheldFact)]);
const headBytes = 256;

/** The node has answered with an error. */
export class Refusal extends CommandError {}

/** Resolves with the size and checksum of the file. An earlier file at `path` is only replaced when the new one is complete. */
export async function fetchSnapshot(request: SnapshotRequest): Promise<{ readonly bytes: number; readonly sha256: string }> {
  const { path, onBytes } = request;
  // A device or a named pipe would be replaced by a file.
  if ((await stat(path).catch(() => undefined))?.isFile() === false) throw new CommandError(`cannot write ${path}: it is no regular file`);
  const temporary = `${path}.part-${process.pid}`;
  const cannotWrite = (error: unknown): never => {
    throw new CommandError(`cannot write ${path}: ${reasonOf(error)}`, { cause: error });
  };
  const file = await open(temporary, 'w', 0o600).catch(cannotWrite);
  try {
    const hash = createHash('sha256');
    let bytes = 0;
    for await (const piece of snapshotPieces(request)) {
      await file.writeFile(piece).catch(cannotWrite);
      hash.update(piece);
      bytes += piece.length;
      onBytes?.(piece.length);
    }
    await file.sync().catch(cannotWrite);
    await renameFile(temporary, path);
    return { bytes, sha256: hash.digest('hex') };
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Does the same with standard output in the place of a file. */
export async function streamSnapshot(request: Omit<SnapshotRequest, 'path'>): ReturnType<typeof fetchSnapshot> {
  const hash = createHash('sha256');
  let bytes = 0;
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const piece of snapshotPieces(request)) {
      hash.update(piece);
      bytes += piece.length;
      yield piece;
    }
  }
  await writeOutput(counted(), request.signal);
  return { bytes, sha256: hash.digest('hex') };
}

async function* snapshotPieces({ from, access, signal, warn }: Omit<SnapshotRequest, 'path'>): AsyncGenerator<Buffer> {
  signal.throwIfAborted();
  const source = new Source(openSocket(from, access));
  const close = (): void => source.close();
  signal.addEventListener('abort', close);
  try {
    const { login } = access;
    if (login !== undefined) await source.ask('AUTH', ...(login.user === undefined ? [] : [login.user]), login.password);
    await expectIdentity(access.identity, (...words) => source.text(...words));
    for (const words of [['capa', 'eof'], ['rdb-only', '1']]) {
      await source.ask('REPLCONF', ...words).catch((error: unknown) => {
        // Servers that do not know one of these options go on without it.
        if (!(error instanceof Refusal)) throw error;
      });
    }
    const payload = new Payload(await source.ask('SYNC'));
    let head = Buffer.alloc(0);
    while (!payload.isWhole) {
      const { file } = payload.take(await source.chunk());
      if (head.length < headBytes) head = Buffer.concat([head, file.subarray(0, headBytes - head.length)]);
      yield file;
    }
    if (head.includes(withheldField)) warn(`the backup has no users and settings, since the user ${login?.user ?? 'default'} lacks +acl|list`);
  } finally {
    signal.removeEventListener('abort', close);
    close();
  }
}

/** Reads what a node sends: first lines, then the file. */
export class Source {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
    socket.setTimeout(silenceMsMax, () => socket.destroy(new Error(`nothing came within ${silenceMsMax / 1000} s`)));
  }

  /** Sends a command and resolves with the first line of the answer. Throws Refusal with the text of an error reply. */
  async ask(...words: readonly string[]): Promise<string> {
    this.#socket.write(encodeRequest(...words));
    for (;;) {
      const line = await this.line();
      if (line.startsWith('-')) throw new Refusal(reasonOf(new Error(line.slice(1))));
      // Empty lines are only signs of life.
      if (line !== '') return line;
    }
  }

  /** Does the same for a command whose reply is a bulk string, and resolves with that. */
  async text(...words: readonly string[]): Promise<string> {
    const length = Number(/^\$(\d+)$/.exec(await this.ask(...words))?.[1]);
    if (Number.isNaN(length)) throw new CommandError('what answers there is no server of this kind');
    let bytes = await this.chunk();
    while (bytes.length < length + 2) bytes = Buffer.concat([bytes, await this.chunk()]);
    this.#rest = bytes.subarray(length + 2);
    return bytes.toString('utf8', 0, length);
  }

  send(bytes: Buffer): void {
    this.#socket.write(bytes);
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

  async line(): Promise<string> {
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
